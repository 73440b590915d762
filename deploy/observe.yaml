# Observes a test etcd in pods while your operator recovers it. WRITES TO THAT ETCD, a few keys below etcd-drill/. Change the address, which is that
# of a Service, and the Secret, which has a client certificate: that of root if authentication is enabled.
#
#   kubectl apply -f observe.yaml
#   until kubectl logs job/etcd-drill-observe | grep ^ready; do sleep 2; done    # then save the backup, and break the cluster
#   kubectl wait --for=condition=complete --timeout=1h job/etcd-drill-observe
#   kubectl logs job/etcd-drill-observe
apiVersion: batch/v1
kind: Job
metadata:
  name: etcd-drill-observe
spec:
  backoffLimit: 0
  template:
    spec:
      restartPolicy: Never
      automountServiceAccountToken: false
      containers:
        - name: observe
          image: etcd-drill:devel
          args:
            - observe
            - https://etcd-client:2379
            - --write-to-it
            - --cacert=/tls/ca.crt
            - --cert=/tls/tls.crt
            - --key=/tls/tls.key
            - --timeout=50m
          volumeMounts:
            - {name: tls, mountPath: /tls, readOnly: true}
      volumes:
        - name: tls
          secret: {secretName: etcd-client-tls}
