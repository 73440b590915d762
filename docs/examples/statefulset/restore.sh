#!/usr/bin/env bash
# Restores the StatefulSet in etcd.yaml, in kubectl's current namespace. See README.md.
#
#   restore.sh /backups/FILE [--force] [--yes]
set -euo pipefail

# Adjust these, and the two pod specifications below, to your StatefulSet.
statefulset=etcd
replicas=3
image=etcd-drill:devel

fail() {
  echo "Error: $*" >&2
  exit 1
}

usage='Usage: restore.sh /backups/FILE [--force] [--yes]'
backup=${1:-} force=false confirmed=false
[[ $backup =~ ^/backups/[[:alnum:]._:+@/-]+$ ]] || fail "$usage" # the name is inserted into YAML
for flag in "${@:2}"; do
  case $flag in
  --force) force=true ;;
  --yes) confirmed=true ;;
  *) fail "$usage" ;;
  esac
done

# With OrderedReady, the first pod waits for quorum while the others wait for the first pod.
policy=$(kubectl get statefulset "$statefulset" --output 'jsonpath={.spec.podManagementPolicy}')
[[ $policy == Parallel ]] || fail "StatefulSet $statefulset needs podManagementPolicy: Parallel. README.md explains how to change it."

echo "1. Verifying the backup and creating a plan"
planner=$(kubectl create --output name --filename - <<YAML
apiVersion: v1
kind: Pod
metadata:
  generateName: $statefulset-restore-plan-
spec:
  restartPolicy: Never
  enableServiceLinks: false
  securityContext: {runAsUser: 0}
  containers:
    - name: plan
      image: $image
      args: [restore, "$backup", --dry-run, --force=$force]
      volumeMounts:
        - {name: backups, mountPath: /backups, readOnly: true}
  volumes:
    - {name: backups, persistentVolumeClaim: {claimName: etcd-backups}}
YAML
)
trap 'kubectl delete "$planner" --wait=false >/dev/null' EXIT
deadline=$((SECONDS + 600))
until phase=$(kubectl get "$planner" --output 'jsonpath={.status.phase}') && [[ $phase == Succeeded || $phase == Failed ]]; do
  ((SECONDS < deadline)) || fail "$planner did not finish within 10 minutes. Run kubectl get events to see why. Nothing was changed."
  sleep 1
done
output=$(kubectl logs "$planner")
echo "$output"
[[ $phase == Succeeded ]] || fail "There is no plan. Nothing was changed."
plan=$(sed -n 's/^etcd-drill restore .* --plan \([0-9a-f-]*\).*/\1/p' <<<"$output")

if ! $confirmed; then
  read -r -p "Stop all pods of StatefulSet $statefulset and restore them? [y/N] " answer || true
  [[ $answer == [yY]* ]] || fail "Not confirmed. Nothing was changed."
fi

echo "2. Stopping all members"
kubectl scale statefulset "$statefulset" --replicas 0
for ((i = 0; i < replicas; i++)); do
  kubectl wait --for delete --timeout 10m "pod/$statefulset-$i"
done

echo "3. Restoring every member in an init container"
kubectl patch statefulset "$statefulset" --patch-file /dev/stdin <<YAML
spec:
  replicas: $replicas
  template:
    spec:
      initContainers:
        - name: restore
          image: $image
          args: [restore, "$backup", --plan=$plan, --yes, --force=$force]
          env:
            - {name: ETCD_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: ETCD_DATA_DIR, value: /data/etcd}
            - {name: ETCD_WAL_DIR, value: /data/etcd/member/wal}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: backups, mountPath: /backups, readOnly: true}
YAML
for ((i = 0; i < replicas; i++)); do
  kubectl wait --for create --timeout 10m "pod/$statefulset-$i"
  kubectl wait --for condition=Ready --timeout 30m "pod/$statefulset-$i" ||
    fail "$statefulset-$i is not ready. Run kubectl logs $statefulset-$i --all-containers, fix the cause, and run this script again."
  kubectl logs "$statefulset-$i" --container restore
done

echo "4. Removing the init container, which restarts one member at a time"
kubectl patch statefulset "$statefulset" --patch-file /dev/stdin <<'YAML'
spec:
  template:
    spec:
      initContainers:
        - {name: restore, $patch: delete}
YAML
kubectl rollout status statefulset "$statefulset" --timeout 30m
