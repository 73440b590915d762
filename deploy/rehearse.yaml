# Looks for bugs in etcd for 10 minutes in each of four pods. Every pod runs its shard of the rehearsals, with the members as processes in
# the pod, so it needs no permissions. To test your own build, add it to the image and pass --etcd=DIRECTORY.
# A finding's evidence is lost when its pod exits. To keep it, mount a volume that user 65532 can write to, and pass --out=PATH/$(INDEX).
#
#   kubectl apply -n etcd-drill -f rehearse.yaml
#   kubectl logs -n etcd-drill -l job-name=etcd-drill-rehearse --tail=-1 --prefix
apiVersion: batch/v1
kind: Job
metadata:
  name: etcd-drill-rehearse
spec:
  completionMode: Indexed
  completions: 4
  parallelism: 4
  activeDeadlineSeconds: 1800
  backoffLimitPerIndex: 0
  maxFailedIndexes: 4
  template:
    spec:
      automountServiceAccountToken: false
      restartPolicy: Never
      containers:
        - name: rehearse
          image: etcd-drill:devel
          args: [rehearse, --runtime=process, --duration=10m, --keep-going, --quiet, --shard=$(INDEX)/4] # 4 is the number of completions
          env:
            - name: ETCD_VERIFY # enables etcd's own assertions
              value: all
            - name: INDEX
              valueFrom: {fieldRef: {fieldPath: "metadata.annotations['batch.kubernetes.io/job-completion-index']"}}
          resources:
            requests: {cpu: "2", memory: 2Gi}
