#!/bin/sh
# Topics of the cluster of an inventory: manage_topics.sh create [NAME [PARTITIONS [REPLICAS]]] | list | describe [NAME]    HOSTS names the inventory.
self=$(readlink -f "$0")
[ -z "$HOSTS" ] || [ ! -e "$HOSTS" ] || [ -e "${self%/*}/$HOSTS" ] || HOSTS=$(realpath "$HOSTS")
cd "${self%/*}" || exit 1
service=/usr/local/lib/barnabas-service/barnabas-service
# The arguments become part of a shell command.
case $2$3$4 in *[\'{]*) echo "${self##*/}: an argument contains a quote or a brace" >&2; exit 2 ;; esac
case $1-$# in
  # With two replicas, the cluster's min.insync.replicas=2 would reject acks=all writes during every restart.
  create-1) action='for topic in sensor-data test-topic replicated-topic sensor-stream sensor-filtered sensor-alerts critical-alerts; do
    $topics --create --if-not-exists --topic $topic --partitions 3 --replication-factor $replicas --config min.insync.replicas=1 || exit; done' ;;
  create-[234]) action="\$topics --create --topic '$2' --partitions '${3:-3}' ${4:+--replication-factor '$4'}" ;;
  list-1) action='$topics --list' ;;
  describe-1) action='$topics --describe' ;;
  describe-2) action="\$topics --describe --topic '$2'" ;;
  *) sed -n '2s/^# //p' "$self" >&2; exit 2 ;;
esac
if [ -z "$HOSTS" ] && grep -qsx INSTALLER=script /etc/default/barnabas-service; then exec env topics="$service topics" replicas=1 sh -c "$action"; fi
prelude="replicas={{ [groups['kafka'] | length, 2] | min }}; topics='$service topics'
[ -x $service ] || topics='/opt/barnabas/bin/kafka-topics.sh --bootstrap-server {{ ansible_host }}:9092'"
# Any node answers for all; the first line of Ansible's output is its own.
answer=$(ansible 'kafka[0]' -i "${HOSTS:-hosts}" -m ansible.builtin.shell -a "$prelude; $action")
status=$?
printf '%s\n' "$answer" | tail -n +2
exit $status
