#!/bin/bash
# Installs and starts a single Barnabas node on this machine, without Ansible.
set -euo pipefail
umask 022
here=$(dirname "$(readlink -f "$0")")
# shellcheck source-path=SCRIPTDIR
. "$here/host/common.sh"
header='# Created by install_kafka.sh. Edit this file, then run the script again.'

usage() {
  cat << TEXT
usage: install_kafka.sh [OPTION...] [ARCHIVE]
Installs and starts a single node. Run it again to upgrade, or to apply changes to $config.
  ARCHIVE                 barnabas-VERSION-linux-x64.tar.gz. Defaults to the release that contains this script, or the newest archive in artifacts/.
  --host NAME             The address to listen on and to advertise (localhost).
  --port PORT             The client port (9092). The controller uses the next port.
  --data DIRECTORY        The data directory (/var/lib/barnabas).
  --logs DIRECTORY        The directory of server.log (/var/log/barnabas).
  --user NAME             The service user (barnabas).
  --command-config FILE   Client properties for a secured listener.
  --adopt-data            Starts the node on the data of an earlier installation. First check the settings in $config.
  --no-python             Does not install Python's confluent_kafka.
TEXT
}

parse_arguments() {
  while [ $# -gt 0 ]; do
    case $1 in
      --*=*) set -- "${1%%=*}" "${1#*=}" "${@:2}"; continue ;;
      --host | --port | --data | --logs | --user | --command-config) [ -n "${2-}" ] || fail "$1 needs a value." ;;&
      --host) host=$2; shift ;;
      --port) port=$2; shift ;;
      --data) data=$(realpath -ms "$2"); shift ;;
      --logs) SERVER_LOGS=$(realpath -ms "$2"); shift ;;
      --user) SERVICE_USER=$2; shift ;;
      --command-config) COMMAND_CONFIG=$(realpath -es "$2"); shift ;;
      --adopt-data) ADOPT_DATA=yes ;;
      --no-python) python=false ;;
      -h | --help) usage; exit 0 ;;
      -*) echo "Unknown option $1" >&2; usage >&2; exit 2 ;;
      *) [ -z "$archive" ] || fail "Specify only one archive."; archive=$1 ;;
    esac
    shift
  done
  [[ ${port:-9092} =~ ^[1-9][0-9]{3,4}$ && ${port:-9092} -ge 1024 && ${port:-9092} -lt 65535 ]] || fail "--port must be between 1024 and 65534."
  [[ $host != 0.0.0.0 && $host =~ ^([A-Za-z0-9._-]*|\[[0-9a-fA-F:]+\])$ ]] || fail "--host must be a name or address that clients can connect to."
}

# The service user must read the log levels of a release that was unpacked with a strict umask. The other files may contain passwords.
share_log_levels() {
  local directory=$release/config
  [ -f "$directory/log4j2.yaml" ] && [ ! -h "$directory" ] || return 0
  [ -n "$(find "$directory" -maxdepth 0 -perm -o=x)" ] || chmod -R go= "$directory"
  chmod a+x "$directory"
  find "$directory" -maxdepth 1 -type f \( -name '*log4j2.yaml' -o -name '*log4j*.properties' \) -exec chmod a+r {} +
}

# Sets release. The checksum in its name distinguishes builds of the same version.
unpack() {
  local root=${here%/*/*}
  if [ -z "$archive" ] && [ -e "$root/.unpacked" ]; then
    release=$root
  elif [ -z "$archive" ] && [ -x "$root/libexec/barnabas" ]; then
    release=$INSTALL_DIR-${root##*/}-$(sha1sum < "$root/libexec/barnabas" | cut -c 1-12)
    [ ! -e "$release/.unpacked" ] || return 0
    mkdir -p "$release"
    tar -C "$root" --exclude=./data --exclude=./logs -c . | tar -C "$release" --no-same-owner -x
    chmod -R go-w "$release"
    chmod a+rx "$release"
    chmod -R a+rX "$release"/{bin,libexec}
    share_log_levels
  else
    [ -n "$archive" ] || archive=$(printf '%s\n' "$root"/artifacts/barnabas-*-linux-x64.tar.gz | sort -V | tail -n 1)
    [ -f "$archive" ] || fail "$archive does not exist. Specify an archive, or build one with tools/package.sh."
    release=$INSTALL_DIR-$(basename "$archive" .tar.gz)-$(sha1sum < "$archive" | cut -c 1-12)
    [ ! -e "$release/.unpacked" ] || return 0
    mkdir -p "$release"
    tar -C "$release" --no-same-owner --strip-components=1 -xz < "$archive"
  fi
}

check_existing_config() {
  if [[ -n $host && $(installer listeners) != *"://$host:"* ]] || { [ -n "$port" ] && ! grep -q ":$port$" <(installer listeners); } ||
    [[ -n $data && $(installer log-dirs) != "$data" ]]; then
    fail "--host, --port and --data apply only to the first installation. Edit $config instead."
  fi
}

create_config() {
  local controller=localhost:$((${port:-9092} + 1))
  install -m 640 /dev/null "$config"
  cat > "$config" << TEXT
$header
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@$controller
listeners=PLAINTEXT://${host:-localhost}:${port:-9092},CONTROLLER://$controller
controller.listener.names=CONTROLLER
log.dirs=${data:-/var/lib/barnabas}
TEXT
}

# The installer formats explicitly, so that an unmounted disk is never mistaken for a new one.
copy_config() {
  install -m 640 /dev/null "$config"
  { echo "# Copied from $1. Edit this file, then run install_kafka.sh again."
    sed -E '/^#.*(kafka_install|install_kafka)/d; s/^\s*(barnabas\.format\.empty\.directories).*/\1=false/' "$1"; } > "$config"
  echo "Copied the settings of the earlier installation from $1 to $config."
}

initialize_config() {
  local file found=()
  for file in "${earlier_configs[@]}"; do
    if [ -e "$file" ] && [ -n "$(config=$file installer cluster-id)" ]; then found+=("$file"); fi
  done
  case ${#found[@]} in
    0) create_config ;;
    1) copy_config "${found[0]}" ;;
    *) fail "Both ${found[0]} and ${found[1]} have settings for existing data. Move the outdated file away." ;;
  esac
}

format_new_node() {
  local id
  id=$("$scripts/barnabas-service" cluster-id)
  [ -z "$id" ] || return 0
  if [ -e "$started" ] || ! grep -qF "$header" "$config"; then
    fail "The data directory is not formatted. If its disk is not mounted, mount it. If other directories have data, see docs/recovery.md." \
      "If all are new, run: kafka-storage.sh format --config $config --cluster-id=\$(kafka-storage.sh random-uuid)"
  fi
  "$INSTALL_DIR/bin/kafka-storage.sh" format --config "$config" --cluster-id="$("$INSTALL_DIR/bin/kafka-storage.sh" random-uuid)"
}

export INSTALLER=script INSTALL_DIR=/opt/barnabas SERVER_LOGS=/var/log/barnabas SERVICE_USER=barnabas OPEN_FILES=1048576 START_TIMEOUT=900
export ADDRESS='' COMMAND_CONFIG='' ADOPT_DATA=''
archive='' host='' port='' data='' python=true
# shellcheck source=/dev/null
[ ! -e "$settings" ] || . "$settings"
parse_arguments "$@"
[ $EUID = 0 ] || fail "Run this script as root."
! is_playbook_config || fail "Ansible manages this host. Run kafka_install.yml instead."
requested_archive=$archive
unpack
if [ -z "$requested_archive" ] && is_earlier_release "$release" && [ -h "$INSTALL_DIR" ] && [ -e "$INSTALL_DIR" ] && [ ! "$release" -ef "$INSTALL_DIR" ]; then
  release=$(readlink -f "$INSTALL_DIR")
  echo "Keeping the active release, $release. To return to an earlier one, pass its archive."
fi
if [ -e "$config" ]; then
  check_existing_config
else
  # If the checks reject the options, the next run must be able to change them.
  trap 'rm -f "$config"' EXIT
  initialize_config
  if [ -n "$(installer cluster-id)" ] && [ ! -e /usr/lib/barnabas/bin/barnabas ]; then
    # The user has not seen the new file yet, so neither --adopt-data nor an earlier installation on this host approves it.
    ADOPT_DATA=''
    echo unconfirmed > "$started_cluster"
    trap - EXIT
    check_existing_config
  fi
fi
bash "$release/deploy/ansible/host/check.sh" "$release" "$config" > /dev/null
bash "$release/deploy/ansible/host/setup.sh" "$release"
trap - EXIT
format_new_node
if [ "$("$scripts/barnabas-service" state)" = outdated ]; then
  "$scripts/barnabas-service" restart-now
else
  "$scripts/barnabas-service" start
  "$scripts/barnabas-service" wait
  "$scripts/barnabas-service" check-offline
fi
"$scripts/barnabas-service" check-min-isr
if $python; then bash "$here/install_python_client.sh"; fi
echo "Barnabas is running. Listeners: $(installer listeners | paste -sd ' '). Log: $SERVER_LOGS/server.log"
