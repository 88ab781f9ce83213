#!/bin/bash
# Makes an unpacked release the host's Barnabas service: setup.sh RELEASE_DIRECTORY [STAGED_CONFIGURATION].
# Run check.sh first. It neither stops nor starts the node.
# Reads the node's configuration and the variables below. Prints "changed: ..." for each change and "not done: ..." for each skipped step.
set -euo pipefail
umask 022
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/common.sh"
release=${1:?} staged=${2-}
: "${INSTALLER:?}" "${INSTALL_DIR:?}" "${SERVER_LOGS:?}" "${SERVICE_USER:?}" "${OPEN_FILES:?}" "${START_TIMEOUT:?}" "${ADDRESS=}" "${COMMAND_CONFIG=}"
mapfile -t data < <(config=${staged:-$config} installer directories)

write_file() {
  local text
  text=$generated$'\n'$(cat)
  if [ -f "$1" ] && [ "$(< "$1")" = "$text" ]; then return; fi
  mkdir -p "${1%/*}"
  printf '%s\n' "$text" > "$1.new"
  mv "$1.new" "$1"
  echo "changed: $1"
}

set_link() {
  [ "$(readlink "$2")" != "$1" ] || return 0
  ln -sfnT "$1" "$2"
  echo "changed: $2"
}

create_user() {
  ! getent passwd "$SERVICE_USER" > /dev/null || return 0
  getent group "$SERVICE_USER" > /dev/null || groupadd --system "$SERVICE_USER"
  useradd --system --gid "$SERVICE_USER" --home-dir "$SERVER_LOGS" --no-create-home --shell /usr/sbin/nologin "$SERVICE_USER"
  echo "changed: user $SERVICE_USER"
}

# Existing directories change their owner only while the node is stopped: see prepare in barnabas-service.
create_directories() {
  local path group
  group=$(id -g "$SERVICE_USER")
  for path in "${data[@]}" "$SERVER_LOGS"; do
    [ ! -d "$path" ] || continue
    install -d -m 750 -o "$SERVICE_USER" -g "$group" "$path"
    echo "changed: $path"
  done
  for path in "${data[@]}"; do
    restrict_new_directory "$path"
    [ -z "$(find "$path/." -maxdepth 0 -perm -o=x)" ] || echo "not done: The mode of $path lets all local users read the records. Run: chmod o= '$path'"
  done
}

# A running node keeps its settings until its own restart, so that a crash or reboot cannot start it with unproven ones.
install_staged_config() {
  [ -n "$staged" ] || return 0
  if [ -e "$config" ] && is_running && [ "$(config=$staged installer settings)" != "$(installer settings)" ]; then return; fi
  if ! cmp -s "$staged" "$config"; then
    replace_config "$staged"
    echo "changed: $config"
  fi
  rm "$staged"
}

restrict_config() {
  local group
  group=$(id -g "$SERVICE_USER")
  [ "$(stat -L -c '%u:%g %a' "$config")" != "0:$group 640" ] || return 0
  chown "0:$group" "$config"
  chmod 640 "$config"
  echo "changed: permissions of $config"
}

check_access() {
  check_reachable "${data[@]}" "$SERVER_LOGS"
  config=${staged:-$config} check_named_files
  check_runnable "$release"
}

activate_release() {
  local levels=config/log4j2.yaml
  touch "$release/.unpacked"
  if [ -d "$release/logs" ] && [ ! -h "$release/logs" ]; then mv --backup=numbered -T "$release/logs" "$release/logs.old"; fi
  set_link "$SERVER_LOGS" "$release/logs"
  if [ -h "$INSTALL_DIR" ] && [ ! "$release" -ef "$INSTALL_DIR" ]; then echo "changed: release from $(readlink "$INSTALL_DIR") to $release"; fi
  if [ -f "$INSTALL_DIR/$levels" ] && ! cmp -s "$INSTALL_DIR/$levels" "$release/$levels"; then
    echo "not done: The log levels in $(readlink "$INSTALL_DIR")/$levels, including the audit log's, were not copied to the new release."
  fi
  set_link "$release" "$INSTALL_DIR"
}

link_tools() {
  local tool link tools=("$INSTALL_DIR"/bin/*) missing=() taken=()
  exists /opt/kafka || { mkdir -p /opt; set_link "$INSTALL_DIR" /opt/kafka; }
  if [ ! /opt/kafka -ef "$INSTALL_DIR" ]; then
    echo "not done: /opt/kafka already exists and was left unchanged. The server log is $SERVER_LOGS/server.log."
    if [ -d /opt/kafka/bin ]; then
      echo "not done: The tools in $INSTALL_DIR/bin are not on the PATH, because they would hide those in /opt/kafka/bin."
      tools=("$INSTALL_DIR/bin/barnabas")
    fi
  fi
  for tool in "${tools[@]}" "$scripts/barnabas-service"; do
    link=/usr/local/bin/${tool##*/}
    if [ -d "$tool" ] || [ "$link" -ef "$tool" ]; then continue; fi
    if exists "$link"; then taken+=("${tool##*/}"); else missing+=("$tool"); fi
  done
  [ ${#taken[@]} = 0 ] || echo "not done: These existing commands in /usr/local/bin were not replaced: ${taken[*]}"
  [ ${#missing[@]} != 0 ] || return 0
  mkdir -p /usr/local/bin
  ln -s -t /usr/local/bin "${missing[@]}"
  echo "changed: commands in /usr/local/bin"
}

install_service() {
  local name paths
  for name in INSTALLER INSTALL_DIR SERVER_LOGS SERVICE_USER OPEN_FILES START_TIMEOUT ADDRESS COMMAND_CONFIG; do
    printf '%s=%q\n' "$name" "${!name}"
  done | write_file "$settings"
  write_file /etc/security/limits.d/barnabas.conf <<< "$SERVICE_USER - nofile $OPEN_FILES"
  paths=$(printf '"%s" ' "${data[@]}")\"$SERVER_LOGS\"
  write_file "$unit" << UNIT
[Unit]
Description=Barnabas, a Kafka-compatible broker
Wants=network-online.target
After=network-online.target
RequiresMountsFor=$paths
StartLimitIntervalSec=0

[Service]
# The start succeeds once the node serves, or has waited 10 seconds for its quorum or its log recovery.
Type=notify
NotifyAccess=all
User=$SERVICE_USER
Environment="LOG_DIR=$SERVER_LOGS"
ExecStartPre=+$scripts/barnabas-service prepare
ExecStart="$INSTALL_DIR/bin/barnabas" kafka-server-start $config
Restart=on-failure
RestartSec=5
SuccessExitStatus=143
TimeoutStartSec=5min
# A controlled shutdown transfers partition leadership and flushes the logs.
TimeoutStopSec=5min
LimitNOFILE=$OPEN_FILES
NoNewPrivileges=yes
ProtectSystem=full
# The prefix "-" lets the node start after a directory was retired.
ReadWritePaths=$(printf '"-%s" ' "${data[@]}")"$SERVER_LOGS"

[Install]
WantedBy=multi-user.target
UNIT
  # Equivalent to systemctl enable, which a host without systemd does not have.
  mkdir -p /etc/systemd/system/multi-user.target.wants
  set_link "$unit" /etc/systemd/system/multi-user.target.wants/barnabas.service
  if has_systemd; then
    systemctl daemon-reload
  else
    echo "not done: systemd is not running, so nothing restarts the node after a crash or reboot. Start it with: barnabas-service start"
    (ulimit -n "$OPEN_FILES") 2> /dev/null || echo "not done: This host limits the node to $(ulimit -Hn) open files instead of $OPEN_FILES."
  fi
}

cd /
create_user
create_directories
check_access
install_staged_config
restrict_config
activate_release
install -C -D -t "$scripts" "$release"/deploy/ansible/host/*
link_tools
install_service
installer cluster-id > "$started_cluster"
