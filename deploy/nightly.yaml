# Checks the newest backup every night, in the namespace of role.yaml. The Job fails if the backup is missing, corrupt or too old, or if
# the restore takes too long. The etcd-drill-reports volume holds the metrics file and the history page, .drill/history.html.
# Nothing scrapes that volume by default; see "Alerts" in docs/kubernetes-runtime.md.
#
#   kubectl apply -n etcd-drill -f nightly.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: etcd-drill-reports
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests:
      storage: 10Gi # the reports, and a copy of the backup while it is checked
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-drill
spec:
  schedule: "0 3 * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 3600
      template:
        spec:
          serviceAccountName: etcd-drill
          restartPolicy: Never
          terminationGracePeriodSeconds: 180 # after SIGTERM, etcd-drill needs up to 2.5 minutes to clean up and store the result
          initContainers:
            - name: clean # removes resources left by earlier pods, and evidence older than 30 days
              image: &image etcd-drill:devel
              args: [clean, --runtime=kube, --namespace=$(NAMESPACE), --older-than=720h]
              env: &env
                - name: NAMESPACE
                  valueFrom: {fieldRef: {fieldPath: metadata.namespace}}
                - name: ETCD_DRILL_IMAGE
                  value: *image
                - name: TMPDIR
                  value: /tmp
              securityContext: &user
                runAsUser: 0 # backups often belong to root
              volumeMounts: &mounts
                - {name: reports, mountPath: /drill}
                - {name: backups, mountPath: /backups, readOnly: true}
                - {name: tmp, mountPath: /tmp}
          containers:
            - name: check
              image: *image
              args: [check, /backups, --runtime=kube, --namespace=$(NAMESPACE), --rpo=25h, --rto=5m, --metrics=/drill/etcd_drill.prom]
              # To run your own check, add it to the image and pass --verify=/my-check. See docs/check.md.
              env: *env
              securityContext: *user
              volumeMounts: *mounts
          volumes:
            - name: reports
              persistentVolumeClaim: {claimName: etcd-drill-reports}
            - name: backups # where your backups are
              persistentVolumeClaim: {claimName: backups}
            - name: tmp
              emptyDir: {}
