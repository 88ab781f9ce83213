#!/bin/sh
# Starts, stops or shows the nodes of an inventory: manage_kafka.sh start|stop|status    HOSTS names another than the file hosts beside this one.
self=$(readlink -f "$0")
if [ -e "$HOSTS" ]; then
  if [ -e "${self%/*}/$HOSTS" ] && [ ! "$HOSTS" -ef "${self%/*}/$HOSTS" ]; then
    echo "${self##*/}: $HOSTS exists in both $PWD and ${self%/*}. Set HOSTS to an absolute path." >&2; exit 2
  fi
  HOSTS=$(realpath -s "$HOSTS")
fi
cd "${self%/*}" || exit 1
service=/usr/local/lib/barnabas-service/barnabas-service
home=/opt/barnabas
[ $# -le 1 ] || { echo "${self##*/} acts on all hosts and takes one argument. For one node, run barnabas-service on its host." >&2; exit 2; }
case $1 in
  start) command="pgrep -f '[b]arnabas kafka-server-start' > /dev/null || LOG_DIR=/var/log/barnabas $home/bin/kafka-server-start.sh -daemon /etc/barnabas.properties" ;;
  # The others go on leading until all are asked: a cluster that stops as a whole stops at once.
  stop) command="$home/bin/kafka-server-stop.sh || true" ;;
  status) command="timeout 5 $home/bin/kafka-broker-api-versions.sh --bootstrap-server {{ ansible_host }}:9092 > /dev/null 2>&1 && echo runs || echo 'does not run'" ;;
  *) sed -n '2s/^# //p' "$self" >&2; exit 2 ;;
esac
if [ -z "$HOSTS" ] && grep -qsx INSTALLER=script /etc/default/barnabas-service; then exec $service "$1"; fi
# The commands above are for hosts that were installed without the service.
command="if [ -x $service ]; then $service $1 || [ \$? = 3 ]; else $command; fi"
export ANSIBLE_HOST_PATTERN_MISMATCH=error
exec ansible kafka -i "${HOSTS:-hosts}" --become --one-line -m ansible.builtin.shell -a "$command"
