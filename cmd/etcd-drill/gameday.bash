PS1='gameday \w \$ '
HISTFILE= HISTTIMEFORMAT='%s '
export ETCDCTL_ENDPOINTS=$DRILL_ENDPOINTS
etcdctl() { # etcdctl rejects --endpoints while the variable is set
  case " $* " in
  *" --endpoints"*) env -u ETCDCTL_ENDPOINTS etcdctl "$@" ;;
  *) command etcdctl "$@" ;;
  esac
}
PROMPT_COMMAND='history 1 >>"$DRILL_COMMANDS"'
echo "This shell is not a sandbox: commands run on this machine with your permissions."
echo "Do not use systemctl or /var/lib/etcd. They do not belong to the test cluster."
echo "Commands in this shell are recorded for the report. Members:"
for m in $DRILL_MEMBERS; do
  data=DRILL_${m}_DATA_DIR client=DRILL_${m}_CLIENT_URL peer=DRILL_${m}_PEER_URL pid=DRILL_${m}_PID
  echo "  $m  clients ${!client}  peers ${!peer}  ${!pid:+PID ${!pid}}"
  echo "      data \$$data = ${!data}"
done
echo "Backup: \$DRILL_BACKUP. etcdctl is configured with the endpoints of all members."
echo "To start a member: etcd --data-dir \$DRILL_m1_DATA_DIR \$DRILL_m1_FLAGS >m1.log 2>&1 &"
