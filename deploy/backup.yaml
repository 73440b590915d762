# Saves and verifies a backup of a kubeadm cluster's etcd every hour, in /var/backups/etcd on a control-plane node. To keep all backups on
# one node, add its kubernetes.io/hostname label to the nodeSelector. The image has no shell, so --upload needs an image of your own.
#
#   kubectl apply -f backup.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: etcd-backup
  namespace: kube-system
spec:
  schedule: "7 * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 0
      activeDeadlineSeconds: 3000
      template:
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          hostNetwork: true
          nodeSelector: {node-role.kubernetes.io/control-plane: ""}
          tolerations: [{key: node-role.kubernetes.io/control-plane, effect: NoSchedule}]
          containers:
            - name: backup
              image: etcd-drill:devel
              args:
                - backup
                - /backups
                - https://127.0.0.1:2379
                - --cacert=/pki/ca.crt
                - --cert=/pki/healthcheck-client.crt
                - --key=/pki/healthcheck-client.key
                - --keep-last=24
                - --keep-daily=7
              securityContext:
                runAsUser: 0 # the certificates belong to root
                allowPrivilegeEscalation: false
              volumeMounts:
                - {name: backups, mountPath: /backups}
                - {name: pki, mountPath: /pki, readOnly: true}
          volumes:
            - name: backups
              hostPath: {path: /var/backups/etcd, type: DirectoryOrCreate}
            - name: pki
              hostPath: {path: /etc/kubernetes/pki/etcd, type: Directory}
