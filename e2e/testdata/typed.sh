#!/bin/bash
# Types what etcd-drill runbook prints. The folder above the data directory of a member is its machine.
#
# typed.sh kubeadm makes this machine a node of kubeadm for m1, in a mount namespace of its own. /var/lib/etcd is a disk, and etcd runs in a
# container that mounts nothing but this and the certificates.
set -eu

ready() {
  until ETCDCTL_ENDPOINTS=$DRILL_ENDPOINTS etcdctl --cacert "$DRILL_CACERT" --cert "$DRILL_CERT" --key "$DRILL_KEY" endpoint health; do
    sleep 0.2
  done
}

start_units() {
  for m in $DRILL_MEMBERS; do
    dir=DRILL_${m}_DATA_DIR flags=DRILL_${m}_FLAGS
    # shellcheck disable=SC2086 # several words
    nohup etcd ${!flags} --data-dir="${!dir}" --initial-cluster-state=existing >"${!dir}.log" 2>&1 &
  done
  ready
}

become_node() {
  mount -t tmpfs none /etc
  mkdir -p /etc/kubernetes/manifests /etc/kubernetes/pki/etcd
  touch /etc/kubernetes/manifests/{etcd,kube-apiserver}.yaml
  cp "$DRILL_CACERT" /etc/kubernetes/pki/etcd/ca.crt
  cp "$DRILL_CERT" /etc/kubernetes/pki/etcd/server.crt
  cp "$DRILL_KEY" /etc/kubernetes/pki/etcd/server.key
  mount -t tmpfs none /var/lib
  mkdir /var/lib/etcd
  mount -t tmpfs none /var/lib/etcd
  cp -a "$DRILL_m1_DATA_DIR/." /var/lib/etcd
}

start_pod() {
  certificates=$(dirname "$(dirname "$DRILL_CACERT")")
  container=$PWD/container
  mkdir "$container"
  mount -t tmpfs none "$container"
  mkdir -p "$container/var/lib/etcd" "$container$certificates"
  cp -L "$(command -v etcd)" "$container/etcd"
  mount --bind /var/lib/etcd "$container/var/lib/etcd"
  mount --bind "$certificates" "$container$certificates"
  # shellcheck disable=SC2086 # several words
  nohup chroot "$container" /etcd $DRILL_m1_FLAGS --data-dir=/var/lib/etcd --initial-cluster-state=existing >etcd.log 2>&1 &
  ready
}

case ${1:-} in
kubeadm) exec unshare --mount "$0" node ;;
node) become_node ;;
*)
  ln -s "$DRILL_CACERT" CA
  ln -s "$DRILL_CERT" CERT
  ln -s "$DRILL_KEY" KEY
  set -- --data-dir "${DRILL_m1_DATA_DIR##*/}"
  ;;
esac
[ "$1" != node ] || set -- --for kubeadm
unset ETCDCTL_CACERT ETCDCTL_CERT ETCDCTL_KEY # etcdctl refuses them beside flags
[ "$1" != --for ] || export ETCDCTL_ENDPOINTS=$DRILL_ENDPOINTS # a real node listens at the default address

"$PROGRAM" runbook "$DRILL_BACKUP" "$@" >steps
while read -r line; do
  echo "$line"
  case $line in
  "#"*" Start etcd on all machines "*) start_units ;;
  *"  # on "*)
    dir=DRILL_${line##* }_DATA_DIR
    (cd "${!dir%/*}" && eval "$line")
    ;;
  *=URL) eval "${line%URL}${DRILL_ENDPOINTS%%,*}" ;;
  *) eval "$line" ;;
  esac
  case $line in
  "mv "*" /etc/kubernetes/manifests/ "*) start_pod ;;
  esac
done <steps
