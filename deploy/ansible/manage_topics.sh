#!/bin/sh
# Topics of the cluster of an inventory: manage_topics.sh create [NAME [PARTITIONS [REPLICAS]]] | list | describe [NAME]    HOSTS names the inventory.
self=$(readlink -f "$0")
if [ -e "$HOSTS" ]; then
  if [ -e "${self%/*}/$HOSTS" ] && [ ! "$HOSTS" -ef "${self%/*}/$HOSTS" ]; then
    echo "${self##*/}: $HOSTS exists in both $PWD and ${self%/*}. Set HOSTS to an absolute path." >&2; exit 2
  fi
  HOSTS=$(realpath -s "$HOSTS")
fi
cd "${self%/*}" || exit 1
service=/usr/local/lib/barnabas-service/barnabas-service
# The arguments become part of a shell command.
case $2$3$4 in *[\'{]*) echo "${self##*/}: an argument contains a quote or a brace" >&2; exit 2 ;; esac
case $1-$# in
  create-1) action='for topic in sensor-data test-topic replicated-topic sensor-stream sensor-filtered sensor-alerts critical-alerts; do
    $topics --create --if-not-exists --topic $topic --partitions 3 || exit; done' ;;
  create-[234]) action="\$topics --create --topic '$2' --partitions '${3:-3}' ${4:+--replication-factor '$4'}" ;;
  list-1) action='$topics --list' ;;
  describe-1) action='$topics --describe' ;;
  describe-2) action="\$topics --describe --topic '$2'" ;;
  *) sed -n '2s/^# //p' "$self" >&2; exit 2 ;;
esac
if [ -z "$HOSTS" ] && grep -qsx INSTALLER=script /etc/default/barnabas-service; then exec env topics="$service topics" sh -c "$action"; fi
prelude="topics='$service topics'
[ -x $service ] || topics='/opt/barnabas/bin/kafka-topics.sh --bootstrap-server {{ ansible_host }}:9092'
[ ! -x $service ] || $service status > /dev/null || { [ \$? = 3 ] && exit 99 || exit 98; }"
run() { output=$(ansible "$host" -i "${HOSTS:-hosts}" -m ansible.builtin.shell -a "$prelude; exec 2>&1; $action" "$@"); status=$?; }
exited_with() { printf '%s\n' "$output" | grep -qF "$host | FAILED | rc=$1 "; }
# Uses the first host whose node serves. Ansible exits with code 4 if a host is unreachable.
hosts=$(ANSIBLE_BECOME_ASK_PASS=false ansible kafka -i "${HOSTS:-hosts}" --list-hosts | tail -n +2)
[ -n "$hosts" ] || { echo "${self##*/}: ${HOSTS:-hosts} has no hosts in the group kafka" >&2; exit 1; }
for host in $hosts; do
  run
  # sudo may need a password, so it is used only if the SSH user cannot read the command config.
  if exited_with 98; then run --become; fi
  if [ $status != 4 ] && ! exited_with 99; then
    # The tool's output follows Ansible's status line. An error of Ansible itself has no such line.
    case $output in *' | rc='*) printf '%s\n' "${output#* | rc=}" | tail -n +2 ;; *) printf '%s\n' "$output" ;; esac
    exit $status
  fi
  printf '%s: skipped %s, which is unreachable or not serving\n' "${self##*/}" "$host" >&2
  [ $status != 4 ] || printf '%s\n' "$output" | grep '"msg"' >&2
done
exit 1
