#!/bin/bash
# Starts or checks the controller that replaces ZooKeeper.
# shellcheck source-path=SCRIPTDIR source=functions
. /opt/barnabas/container/functions

address=localhost:${ZOOKEEPER_CLIENT_PORT:-${ZOO_PORT_NUMBER:-${ZOO_PORT:-2181}}}
case $* in
  status) zookeeper_status "$address" || { echo "The controller at $address is not serving." >&2; exit 1; } ;;
  start-foreground) BARNABAS_ROLE=zookeeper exec /opt/barnabas/container/launch ;;
  *) echo 'usage: zkServer.sh status | start-foreground' >&2; exit 2 ;;
esac
