# shellcheck shell=bash disable=SC2154
# Restores the configuration that a node was running with if it fails to restart. Sourced by barnabas-service.
# The release is never rolled back, because the new one may already have written to the data directories.
previous_snapshot=$snapshot.previous
start_marker=STARTED_BY=barnabas-service

save_snapshot() { mkdir "$snapshot" && cp "$config" "$snapshot/config" && cp "$settings" "$snapshot/settings" && cp "$started" "$snapshot/fingerprint"; }

# A node that was started by hand has no snapshot. An older snapshot could shorten the retention or turn off the ACLs.
is_running_with_snapshot() {
  local pid
  pid=$(node_pids)
  [ -n "$pid" ] && cmp -s "$started" "$snapshot/fingerprint" || return 1
  grep -qszxF "$start_marker" "/proc/${pid%%$'\n'*}/environ" || { has_systemd && systemctl --quiet is-active barnabas.service; }
}

# The command config may have changed together with the listeners.
# shellcheck source=/dev/null
serves_after_rollback() { (. "$previous_snapshot/settings"; serves) || serves; }

# Otherwise, status and the next installer run would use the client settings of the rejected listeners.
restore_client_settings() {
  local keys='^(ADDRESS|COMMAND_CONFIG)='
  ! serves || return 0
  { grep -vE "$keys" "$settings"; grep -E "$keys" "$previous_snapshot/settings"; } | install -m 644 /dev/stdin "$settings.new"
  mv "$settings.new" "$settings"
  cp "$settings" "$snapshot/settings"
}

# check_restart CONFIGURATION
check_restart() {
  local data config=$1
  mapfile -t data < <(installer directories)
  installer check-restart
  config=$installed is_running || [ "$config" != "$installed" ] || return 0
  check_confirmed
  check_reachable "${data[@]}"
  { prepare_logs && as_service_user tee -a "$SERVER_LOGS/kafkaServer.out" < /dev/null; } || fail "The user $SERVICE_USER cannot write to $SERVER_LOGS."
  [ "$config" != "$installed" ] || as_service_user test -r "$config" || fail "The user $SERVICE_USER cannot read $config. Run the installer again."
  check_runnable "$INSTALL_DIR"
  check_named_files
}

# Ctrl+C or a lost SSH session must not leave the node stopped. Writing to a closed terminal would fail.
stop_and_start() {
  trap 'exit 130' INT
  (trap '' HUP INT; stop; start unchecked) > /dev/null
  trap - INT
  printf '%s\n' stopped started
}

# restart_or_roll_back NEW_CONFIGURATION: the argument is empty if the file was edited in place.
# A node that runs without responding is left alone: it may be recovering its logs, or accepting records under the new settings.
restart_or_roll_back() {
  check_restart "${1:-$config}"
  rm -rf "$previous_snapshot"
  if is_running_with_snapshot; then cp -a "$snapshot" "$previous_snapshot"; fi
  [ -z "$1" ] || replace_config "$1"
  stop_and_start
  if serves_or_exits serves; then rm -rf "$previous_snapshot"; return; fi
  installer check-rollback "$previous_snapshot/config"
  # Cancels systemd's automatic restart.
  stop
  install -m 600 "$config" "$config.rejected"
  replace_config "$previous_snapshot/config"
  echo "Restored the previous configuration. The rejected one is in $config.rejected." >&2
  start unchecked
  serves_or_exits serves_after_rollback || fail "The node has also exited with the previous configuration."
  restore_client_settings
  rm -r "$previous_snapshot"
  fail "The node failed to start with the new configuration; the cause is above. It is running with the previous one again."
}
