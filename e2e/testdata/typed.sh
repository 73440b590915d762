#!/bin/bash
# Runs the script that etcd-drill runbook prints, twice for each member. The parent of a member's data directory represents its host.
#
# "typed.sh kubeadm" turns a private mount namespace into a kubeadm node for m1. /var/lib/etcd is a mount point, and etcd runs in a
# container that mounts only that directory and the certificates.
#
# etcd-drill: allow-host-commands
set -eu

# These paths exist only in the private namespace. Spelled out, they would be taken for those of this machine's own member.
lib=/var/lib kubernetes=/etc/kubernetes
data=$lib/etcd manifests=$kubernetes/manifests

run_on_every_host() {
  for m in $DRILL_MEMBERS; do
    dir=DRILL_${m}_DATA_DIR
    (cd "${!dir%/*}" && ETCD_DRILL_MEMBER=$m bash "$script")
  done
}

plain() {
  "$PROGRAM" runbook "$DRILL_BACKUP" --data-dir "${DRILL_m1_DATA_DIR##*/}" >"$script"
  run_on_every_host
  for m in $DRILL_MEMBERS; do
    dir=DRILL_${m}_DATA_DIR flags=DRILL_${m}_FLAGS
    # shellcheck disable=SC2086 # several words
    nohup etcd ${!flags} --data-dir="${!dir}" --initial-cluster-state=existing >"${!dir}.log" 2>&1 &
  done
  until ETCDCTL_ENDPOINTS=$DRILL_ENDPOINTS etcdctl endpoint health; do
    sleep 0.2
  done
  run_on_every_host
}

become_node() {
  mount -t tmpfs none /etc
  mkdir -p "$manifests" /etc/kubernetes/pki/etcd
  echo "    - --advertise-client-urls=$DRILL_ENDPOINTS" >"$manifests/etcd.yaml"
  cp "$DRILL_CACERT" /etc/kubernetes/pki/etcd/ca.crt
  cp "$DRILL_CERT" /etc/kubernetes/pki/etcd/server.crt
  cp "$DRILL_KEY" /etc/kubernetes/pki/etcd/server.key
  mount -t tmpfs none /var/lib
  mkdir "$data" bin
  mount -t tmpfs none "$data"
  cp -a "$DRILL_m1_DATA_DIR/." "$data"
  printf '#!/bin/sh\n' >bin/crictl
  printf '#!/bin/sh\ntouch %q\n' "$PWD/kubelet-restarted" >bin/systemctl
  chmod +x bin/*
  PATH=$PWD/bin:$PATH
}

kubelet() {
  until [ -e kubelet-restarted ] && [ -e "$manifests/etcd.yaml" ]; do
    sleep 0.2
  done
  certificates=$(dirname "$(dirname "$DRILL_CACERT")")
  container=$PWD/container
  mkdir "$container"
  mount -t tmpfs none "$container"
  mkdir -p "$container$data" "$container$certificates"
  cp -L "$(command -v etcd)" "$container/etcd"
  mount --bind "$data" "$container$data"
  mount --bind "$certificates" "$container$certificates"
  # shellcheck disable=SC2086 # several words
  exec chroot "$container" /etcd $DRILL_m1_FLAGS --data-dir="$data"
}

script=$PWD/restore.sh
case ${1:-} in
kubeadm) exec unshare --mount "$0" node ;;
node)
  become_node
  "$PROGRAM" runbook "$DRILL_BACKUP" --for kubeadm >"$script"
  kubelet >etcd.log 2>&1 &
  bash "$script" | grep 'The restored cluster has quorum'
  bash "$script"
  ;;
*) plain ;;
esac
