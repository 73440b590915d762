#!/bin/sh
# MISTAKE: a restore with the old cluster's token while host c is down. When c restarts, it joins the restored cluster with its old data.
# All members report healthy, but they have different keys.
. "$(dirname "$0")/cluster.sh"
trap 'stop a b c' EXIT

start a b c
put a /before
on a snapshot save snapshot.db
for i in $(seq 10); do put a "/undone/$i"; done # writes that the restore should undo

stop a b c
restore snapshot.db a b 2>restore.log
start a b
put a /after
start c
for i in $(seq 10); do put c "/new/$i"; done

for m in a b c; do
  on $m endpoint health 2>&1
  echo "$m has $(on $m get /undone/ --prefix --keys-only --consistency s | grep -c .) keys that were undone"
done
