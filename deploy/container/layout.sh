#!/usr/bin/env bash
# Installs Barnabas, and the paths of other Kafka images, into a Debian root file system that has the packages in packages.txt.
# Both the Dockerfile and image.sh run it. It needs no privileges: it prints the directories that the caller must assign to 1000:0, relative to ROOT.
# usage: layout.sh DISTRIBUTION ROOT
set -euo pipefail
umask 022
here=$(dirname "$(readlink -f "$0")")
distribution=$(readlink -f "${1:?usage: layout.sh DISTRIBUTION ROOT}")
cd "${2:?usage: layout.sh DISTRIBUTION ROOT}"
home=opt/barnabas
scripts=$home/container

# A new named volume copies the owner and mode of its mount point. These are writable for any user ID.
data_directories=(
  var/{lib,log}/{barnabas,kafka,zookeeper} var/lib/kafka/{data,logs} var/lib/zookeeper/{data,log} var/lib/{kafka-logs,kraft-combined-logs}
  tmp/{kafka-logs,kraft-combined-logs,kraft-broker-logs,kraft-controller-logs,zookeeper} bitnami bitnami/{kafka,zookeeper}{,/data}
  kafka{,/data,/logs,/kafka-logs} opt/kafka/{data,logs,kafka-logs} opt/bitnami/kafka/{data,logs} opt/zookeeper{,-3.4.6,-3.4.13}/data
  data datalog logs kafka-{data,logs} var/kafka{,-logs} home/appuser
)
# Startup scripts edit these. They are writable for the image's user and for group 0.
config_directories=(
  etc/{kafka,kafka-connect,kafka-rest,schema-registry,zookeeper,confluent} opt/{,bitnami/}kafka bitnami/kafka/config mnt/shared/config
  usr/share/{java,confluent-hub-components}
)

link() { # link TARGET NAME...
  local name
  for name in "${@:2}"; do
    [ -d "${name%/*}" ] || mkdir -p "${name%/*}"
    ln -sfn "/$1" "$name"
  done
}

# Creates a file instead of a link, because users edit, source and mount over these paths. It has no exit statement, so appended lines run.
vendor_script() { # vendor_script COMMAND NAME...
  local name
  for name in "${@:2}"; do
    install -D /dev/null "$name"
    printf '#!/bin/bash\n%s\n' "$1" > "$name"
  done
}

set_up_system() {
  local applet
  # Dash removes variables such as KAFKA_LISTENER_NAME_A_SCRAM-SHA-256_SASL_JAAS_CONFIG from the environment, and scripts for cp-kafka expect Bash.
  ln -sf bash usr/bin/sh
  link usr/bin/nc.openbsd usr/bin/{nc,netcat,ncat}
  for applet in ash awk clear cmp diff gunzip gzip ifconfig ip killall less more netstat nslookup pidof ping route tar telnet unzip vi wget which xxd zcat; do
    [ -e "usr/bin/$applet" ] || [ -h "usr/bin/$applet" ] || ln -s busybox "usr/bin/$applet"
  done
  printf '%s:x:1000:1000::/home/appuser:/bin/bash\n' barnabas appuser >> etc/passwd
  printf '%s:x:1000:\n' barnabas appuser >> etc/group
  mkdir -p "${data_directories[@]}" "${config_directories[@]}" etc/{kafka,kafka-connect,zookeeper}/secrets etc/kafka-connect/jars usr/share/java/kafka
  # The working directory is cp-kafka's. In the other images it is /, and health checks use paths such as ./opt/kafka/bin.
  ln -s /{bin,bitnami,etc,opt,tmp,usr,var} home/appuser/
}

install_barnabas() {
  mkdir -p $home/libexec
  cp -R "$distribution"/{bin,config,etc,share,LICENSE,NOTICE,licenses} $home/
  # The Native AOT binary needs none of the assemblies. A distribution with the .NET runtime needs them all.
  if [ -e "$distribution/libexec/libcoreclr.so" ]; then cp -R "$distribution"/libexec/. $home/libexec/
  else cp -R "$distribution"/libexec/{barnabas,libe_sqlite3.so,console} $home/libexec/; fi
  rm -r $home/bin/windows
  # Other containers reach the controller under the container's name.
  sed -i '/^# With localhost/d; /^advertised\.host\.name=/d' $home/config/zookeeper.properties
  install -D -t $scripts "$here"/scripts/*
  install -m 644 "$here"/openssl.cnf $scripts/
  sed -i "1a . /$scripts/launcher-hooks" $home/bin/barnabas
  chmod -R a+rX $home
  cat >> $home/NOTICE <<'NOTICE'

The container image also contains Debian packages, including glibc (LGPL-2.1-or-later), Bash and GNU coreutils (GPL-3.0-or-later) and BusyBox (GPL-2.0-only).
/var/lib/dpkg/status lists every package and its version. Their licences are in /usr/share/doc/*/copyright and /usr/share/common-licenses.
The source code of each version is available from https://snapshot.debian.org/.
NOTICE
}

install_tools() {
  local directory launchers=("$home"/bin/*)
  link $scripts/zkCli.sh {usr,opt/zookeeper{,-3.4.6,-3.4.13},opt/bitnami/zookeeper}/bin/zkCli.sh
  link $scripts/zkServer.sh {usr,opt/zookeeper{,-3.4.6,-3.4.13},opt/bitnami/zookeeper}/bin/zkServer.sh
  link $scripts/cub usr/local/bin/{cub,ub}
  link $scripts/confluent-hub usr/bin/confluent-hub
  for directory in usr/bin opt/{,bitnami/}kafka/bin; do
    mkdir -p "$directory"
    ln -s "${launchers[@]/#//}" "$directory/"
  done
  for directory in etc/kafka opt/{,bitnami/}kafka/config; do cp -R $home/config/. "$directory/"; done
  cp $home/config/schema-registry.properties etc/schema-registry/
  cp $home/config/kafka-rest.properties etc/kafka-rest/
  # The installation directory of the last wurstmeister/kafka release.
  link opt/kafka opt/kafka_2.13-2.8.1
}

install_vendor_scripts() {
  local directory bitnami=opt/bitnami/scripts library=". /$scripts/functions" launch="exec /$scripts/launch \"\$@\""
  for directory in etc/{kafka,confluent}/docker; do
    vendor_script "$library" "$directory"/{bash-config,configureDefaults}
    vendor_script "exec /$scripts/launch" "$directory/launch"
  done
  vendor_script "$library"$'\nset -e\n. /etc/kafka/docker/configureDefaults\n. /etc/kafka/docker/configure\n. /etc/kafka/docker/launch' etc/kafka/docker/run
  vendor_script "$library" etc/kafka/docker/configure
  vendor_script $'set -e\nbash -e /etc/confluent/docker/configure\nbash -e /etc/confluent/docker/ensure\nexec /etc/confluent/docker/launch' \
    etc/confluent/docker/run
  vendor_script ". /$scripts/ignore-formatted" etc/confluent/docker/ensure
  vendor_script "$library; . /$scripts/ignore-formatted"$'\ngenerate_config /etc/kafka/kafka.properties' etc/confluent/docker/configure
  vendor_script "$library"$'\ngenerate_config /opt/bitnami/kafka/config/server.properties' $bitnami/kafka/setup.sh
  vendor_script "$launch" $bitnami/kafka/run.sh run.sh usr/bin/start-kafka.sh
  vendor_script "BARNABAS_ROLE=zookeeper $launch" $bitnami/zookeeper/run.sh usr/bin/start-zk.sh
  vendor_script "exec /$scripts/entrypoint \"\$@\"" $bitnami/{kafka,zookeeper}/entrypoint.sh entrypoint.sh __cacert_entrypoint.sh
  vendor_script "exec cub connect-ready \"\${CONNECT_REST_HOST_NAME:-localhost}\" \"\${CONNECT_REST_PORT:-8083}\" 0" etc/confluent/docker/healthcheck.sh
  vendor_script 'exec zkServer.sh status' $bitnami/zookeeper/healthcheck.sh
}

set_up_system
install_barnabas
install_tools
install_vendor_scripts
chmod -R g+w "${config_directories[@]}"
chmod 777 "${data_directories[@]}"
printf '%s\n' "${data_directories[@]}" "${config_directories[@]}"
