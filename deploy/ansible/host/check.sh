#!/bin/bash
# Checks a release and a configuration before they replace those of a working node: check.sh RELEASE_DIRECTORY CONFIGURATION. Changes nothing.
# Reads the variables of setup.sh. Prints the state of the metadata directory: "formatted CLUSTER_ID", "emptied" if the node has run before, or "new".
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/common.sh"
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/check-storage.sh"
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/check-startup.sh"
release=${1:?} installed=$config config=${2:?}
mapfile -t data < <(data_directories)

config_keys() { config_lines | sed -nE 's/^\s*([^=:[:space:]]+).*/\1/p' | sort -u; }

has_authorizer() { [ -n "$(config_list authorizer.class.name)" ]; }

# An empty authorizer.class.name is valid, and turns off the ACLs as if it were omitted.
effective_keys() { if has_authorizer; then config_keys; else config_keys | grep -vxF authorizer.class.name; fi; }

omitted_keys() { comm -23 <(previous effective_keys) <(effective_keys); }

check_host() {
  local path
  command -v setpriv > /dev/null || fail "setpriv is missing. Install util-linux."
  [ ! -e /usr/lib/barnabas/bin/barnabas ] || fail "The Debian package barnabas uses the same service name and data directory. Upgrade it or remove it."
  if exists "$unit" && ! grep -qxF "$generated" "$unit"; then fail "$unit is masked or was not written by this installer. Move it away first."; fi
  [ -h "$INSTALL_DIR" ] || [ ! -e "$INSTALL_DIR" ] || fail "$INSTALL_DIR must become a link to the active release. Move it away first."
  [[ $OPEN_FILES$START_TIMEOUT =~ ^[0-9]+$ ]] || fail "The open-file limit and the start timeout must be numbers."
  [ ${#data[@]} -gt 0 ] || fail "The configuration does not set log.dirs."
  for path in "${data[@]}" "$SERVER_LOGS" "$INSTALL_DIR"; do
    [[ $path == /* && $path != *[\"\'\\%\$]* ]] || fail "'$path' must be an absolute path without quotes, backslashes, % or \$."
  done
  for path in "${data[@]}" "$SERVER_LOGS"; do
    case $(realpath -m "$path") in
      / | /etc | /home | /opt | /root | /run | /tmp | /usr | /usr/local | /var | /var/lib | /var/log | /var/tmp)
        fail "The service user must not own $path. Choose a subdirectory." ;;
    esac
    [[ $path/ != "$INSTALL_DIR"/* ]] || fail "$path is inside the release, so an upgrade would leave it behind. Move it out of $INSTALL_DIR."
    if [[ $path/ == /opt/kafka/* ]] && [ /opt/kafka -ef "$INSTALL_DIR" ]; then fail "$path is inside the release. Choose a directory outside /opt/kafka."; fi
  done
}

check_files() {
  local path
  while read -r path; do
    [ -e "$path" ] || fail "The configuration names $path, which does not exist."
  done < <(config_lines | sed -nE 's/^[^=]*ssl\.(key|trust)store\.location\s*=\s*(\/[^\\$]*)$/\2/p')
  if getent passwd "$SERVICE_USER" > /dev/null; then check_named_files; fi
}

# The links move to the new release, which lacks the files that the user added to the active one.
check_release_change() {
  local path link
  [ -e "$INSTALL_DIR" ] && [ ! "$release" -ef "$INSTALL_DIR" ] || return 0
  [ -z "${IS_DEFAULT_ARCHIVE-}" ] || ! is_earlier_release "$release" ||
    fail "The default archive would replace $(readlink "$INSTALL_DIR") with the earlier $release. Set the variable archive."
  while read -r path; do
    for link in "$INSTALL_DIR" /opt/kafka; do
      if [[ $path == "$link"/* && $link -ef $INSTALL_DIR && -e $path ]] && ! diff -rq "$path" "$release/${path#"$link"/}" &> /dev/null; then
        fail "$path is inside the active release, so the upgrade would leave it behind. Move it out of $link, and change any setting that names it."
      fi
    done
  done < <(
    named_paths
    environment_paths
    override_values EnvironmentFile | sed 's/^-//'
    [ ! -f "${COMMAND_CONFIG-}" ] || { echo "$COMMAND_CONFIG"; config=$COMMAND_CONFIG named_paths; }
    # Dynamic settings can name these.
    find "$INSTALL_DIR/" -regextype posix-extended -regex '.*\.(jks|p12|pfx|pem|keytab|keystore|truststore)'
  )
}

# Debian maps a host's own name to 127.0.1.1, where no other node could connect to it.
check_address() {
  local host=${ADDRESS%:*}
  [ "$(config_list controller.quorum.voters | wc -l)" -gt 1 ] && config_list listeners | grep -qF "://$host:" || return 0
  [[ ! $(getent hosts "$host") =~ ^(127\.|::1\ ) ]] || fail "$host is a loopback address on this host. Correct /etc/hosts, or set ansible_host."
}

# Running the playbook without the usual --extra-vars must not turn off ACLs or shorten the retention.
check_omitted_properties() {
  local keys
  keys=$(omitted_keys | paste -sd ' ')
  [ -n "${HAS_PROPERTIES-}" ] || [ -z "$keys" ] || fail "The variable properties is not set, but $installed has these additional settings: $keys." \
    "Set the variable as in earlier runs. To remove the settings, set it to {}."
}

is_dropped() { [[ ,${DROP_PROPERTIES-}, == *,"$1",* ]]; }

# Prints "ROLE local" for each PLAINTEXT listener, and also "ROLE remote" if other hosts can reach it.
unauthenticated_access() {
  local listener role
  { config_list listeners | grep . || echo PLAINTEXT://:9092; } | while read -r listener; do
    [ "$(describe_listener "${listener%%:*}" | tail -n 1)" = PLAINTEXT ] || continue
    role=broker
    if grep -qixF "${listener%%:*}" <(config_list controller.listener.names); then role=controller; fi
    echo "$role local"
    [[ $listener =~ ://(localhost:|127\.|\[::1\]) ]] || echo "$role remote"
  done | sort -u
}

# The defaults of these settings delete data or grant access. Ansible replaces the whole variable properties, so it is easy to omit one.
check_protected_properties() {
  local key keys=()
  for key in $(omitted_keys); do
    case $key in
      log.retention.ms | log.retention.minutes | log.retention.hours | log.cleanup.policy | log.cleaner.enable | log.cleaner.delete.retention.ms | \
        log.cleaner.min.compaction.lag.ms | log.message.timestamp.type | offsets.retention.minutes | delete.topic.enable | authorizer.class.name | \
        *ssl.client.auth)
        is_dropped "$key" || keys+=("$key=$(previous config_list "$key" | paste -sd ,)") ;;
    esac
  done
  if ! is_dropped listeners && [ -n "$(comm -13 <(previous unauthenticated_access) <(unauthenticated_access))" ]; then
    keys+=("listeners=$(previous config_list listeners | paste -sd ,) (the new listeners allow more unauthenticated access)")
  fi
  [ ${#keys[@]} = 0 ] || fail "The new configuration omits settings of $installed that protect the data: ${keys[*]}." \
    "Add them to the variable properties. To remove them, list their names in -e drop_properties=NAME,NAME."
}

# No file proves which settings foreign data last ran with: a purge and a reinstallation leave old data next to the package's defaults.
check_adoption() {
  local remedy="Put them in the variable properties, then run the playbook with -e adopt_data=true."
  check_directories_unused
  [ -z "${ADOPT_DATA-}" ] || return 0
  $is_staged || remedy="Check them in $config, then run the script again with --adopt-data."
  fail "${data[0]} has the data of an earlier installation, which needs its retention and security settings." \
    "The defaults delete records after seven days and turn off the ACLs. $remedy"
}

voter_ids() { config_list controller.quorum.voters | sed 's/@.*//' | sort; }

has_dynamic_quorum() { grep -qs '"data_version":1' "${data[0]}/__cluster_metadata-0/quorum-state"; }

# After a conversion, quorum-state keeps its version until the next election. This function can read the whole metadata log.
has_converted_quorum() {
  local files
  files=$(find "${data[0]}/" -maxdepth 2 -path '*/__cluster_metadata-0/*' \( -name '*.log' -o -name '*.checkpoint' \) | paste -sd ,)
  [ -n "$files" ] && grep -q '"kRaftVersion":[1-9]' <("$release/bin/kafka-dump-log.sh" --cluster-metadata-decoder --files "$files")
}

# A dynamic quorum stores its voters' addresses, and needs a leader to update them.
check_voter_addresses() {
  local moved
  [ -n "$id" ] && ! is_dropped controller.quorum.voters || return 0
  moved=$({ previous config_list controller.quorum.voters; config_list controller.quorum.voters; } | sort -u | sed 's/@.*//' | sort | uniq -d | paste -sd ' ')
  [[ $moved == *' '* ]] && { has_dynamic_quorum || has_converted_quorum; } || return 0
  fail "The controller addresses of the nodes $moved would change at once, so the dynamic quorum could not elect a leader." \
    "Stop and change one host per run. If the addresses that the quorum has stored will still work, add -e drop_properties=controller.quorum.voters."
}

# If more than one voter changes, the old and the new voters can each elect a leader. A dynamic quorum ignores the setting.
check_voters() {
  ! has_dynamic_quorum || return 0
  [ "$(comm -3 <(previous voter_ids) <(voter_ids) | wc -l)" -le 1 ] ||
    fail "The cluster's voters are the nodes $(previous voter_ids | paste -sd ' '), but the inventory lists $(voter_ids | paste -sd ' ')." \
      "Add one host per run, with -e replace_disk=HOST. To run the playbook on some of the hosts, use --limit."
  check_removed_voters
}

# A host that leaves the inventory keeps its old voters. Two such hosts could elect a second leader.
check_removed_voters() {
  local voter endpoint host
  while read -r voter; do
    ! grep -qxF "${voter%%@*}" <(voter_ids) || continue
    endpoint=${voter#*@}
    host=${endpoint%:*}
    # shellcheck disable=SC2016
    if timeout 3 bash -c ': < "/dev/tcp/$1/$2"' - "${host//[][]/}" "${endpoint##*:}" 2> /dev/null; then
      fail "Node ${voter%%@*} is a running voter, but the inventory does not list it. To remove it, run barnabas cluster decommission ${voter%%@*} first." \
        "To run the playbook on some of the hosts, use --limit."
    fi
  done < <(previous config_list controller.quorum.voters)
}

# describe_listener NAME: prints its address and its security protocol.
describe_listener() {
  config_list listeners | sed -n "s|^$1://||Ip"
  config_list listener.security.protocol.map | sed -n "s|^$1\s*:\s*||Ip" | grep . ||
    case $1 in SSL | SASL_SSL | SASL_PLAINTEXT) echo "$1" ;; *) echo PLAINTEXT ;; esac
}

inter_broker_listener() { { config_list inter.broker.listener.name; config_list security.inter.broker.protocol; echo PLAINTEXT; } | sed -n 1p; }

# Prints the names of the listeners to which the node connects on other nodes.
peer_listeners() { inter_broker_listener; config_list controller.listener.names | sed -n 1p; }

# A restarted node could not reach the others, and the rolling restart would stop halfway.
check_listeners_in_use() {
  local name
  previous is_running || return 0
  for name in $(previous peer_listeners); do
    [ "$(previous describe_listener "$name")" = "$(describe_listener "$name")" ] ||
      fail "The address or security protocol of the listener $name cannot change in a rolling restart. Run manage_kafka.sh stop first."
  done
  [ "$(previous voter_ids | wc -l)" -gt 1 ] || return 0
  for name in $(peer_listeners); do
    [ "$(previous describe_listener "$name")" = "$(describe_listener "$name")" ] ||
      fail "The nodes cannot switch to the listener $name before all of them have opened it. Add it in one run, and switch to it in the next."
  done
}

# Prints the principal with which the node fetches from other brokers, or nothing if the configuration does not contain it.
inter_broker_principal() {
  local name key
  [ -z "$(config_list principal.builder.class)" ] || return 0
  name=$(inter_broker_listener)
  key=listener.name.$name.$(config_list sasl.mechanism.inter.broker.protocol).sasl.jaas.config
  case $(describe_listener "$name" | tail -n 1) in
    PLAINTEXT) echo User:ANONYMOUS ;;
    SASL_*) config_list "${key,,}" | sed -nE 's/.*(\s|\\n)username\s*=\s*["\x27]?([A-Za-z0-9._@-]+)["\x27; ].*/User:\2/p' ;;
  esac
}

allows_everyone() { grep -qix true <(config_list allow.everyone.if.no.acl.found); }

# Prints the inter-broker principal if its replication depends on the ACLs.
restricted_principal() {
  local principal users
  has_authorizer && [ "$(voter_ids | wc -l)" -gt 1 ] || return 0
  principal=$(inter_broker_principal)
  users=$(config_list super.users | paste -sd , | sed -E 's/\\n|\\//g; s/\s*(^|;|$)\s*/\1/g')
  [[ $users == *\$\{* || ";$users;" == *";$principal;"* ]] || echo "$principal"
}

# The first restarted node catches up normally. It rejects its followers only later, when it has become a leader.
check_replication_access() {
  local principal
  principal=$(restricted_principal)
  [ -n "$principal" ] && ! is_dropped super.users || return 0
  if [ -e "$installed" ] && previous has_authorizer; then
    # allow.everyone.if.no.acl.found does not apply once the cluster resource has any ACL.
    if [ "$principal" = "$(previous restricted_principal)" ] && { allows_everyone || ! previous allows_everyone; }; then return; fi
  elif allows_everyone; then
    return
  fi
  fail "The brokers replicate as $principal, which super.users does not list. Add it." \
    "If it is allowed ClusterAction on the cluster anyway, add -e drop_properties=super.users instead."
}

# The rolling restart uses the new client settings on nodes that still run with their previous configuration.
check_client_settings() {
  local output
  [ -e "$settings" ] || return 0
  # shellcheck source=/dev/null
  [ "$(. "$settings"; echo "$ADDRESS $COMMAND_CONFIG")" != "$ADDRESS $COMMAND_CONFIG" ] && "$scripts/barnabas-service" status > /dev/null || return 0
  output=$(timeout 30 "$release/bin/kafka-topics.sh" --bootstrap-server "$ADDRESS" ${COMMAND_CONFIG:+--command-config "$COMMAND_CONFIG"} --list 2>&1) ||
    fail "The running node does not accept the new client_port or command_config. Add the listener or the user in one run, and use it in the next." \
      "${output##*$'\n'}"
}

# check_changes FILE: compares the new configuration with a previous one.
check_changes() {
  local installed=$1
  check_removed_directories
  check_metadata_directory
  check_voter_addresses
  check_listeners_in_use
  [ -z "$id" ] || check_voters
  [ -n "$id" ] || [ -e "$started" ] || return 0
  # The user of install_kafka.sh edits the file itself, so an omission is deliberate.
  if $is_staged; then protected_configs+=("$installed"); fi
}

cd /
is_staged=true own_id='' protected_configs=()
[ "$config" != "$installed" ] || is_staged=false
check_host
check_nested_directories
check_mounts "${data[@]}"
check_files
check_release_change
check_address
id=$(cluster_id)
[ -z "$id" ] || check_node_id
if $is_staged && [ -e "$installed" ]; then check_changes "$installed"; fi
check_recorded_directories
if previous is_managed; then
  own_id=$(previous cluster_id)
else
  for earlier in "${earlier_configs[@]}"; do
    [ -e "$earlier" ] || continue
    mapfile -t earlier_data < <(config=$earlier data_directories)
    check_mounts "${earlier_data[@]}"
    check_changes "$earlier"
    $is_staged || [ ! "$earlier" -nt "$config" ] || fail "$earlier has changed since $config was written. Delete $config to copy the current settings."
  done
fi
if [ -n "$id" ]; then
  check_added_directories
  check_startup
else
  check_empty_directories
  # The installer formats later. Until then, the node would reject the metadata directory, especially next to formatted ones.
  check_startup --override barnabas.format.empty.directories=true --override "log.dirs=${data[0]}" --override cordoned.log.dirs=
fi
for earlier in "${protected_configs[@]}"; do installed=$earlier check_protected_properties; done
if $is_staged && [ -e "$installed" ]; then check_omitted_properties; check_client_settings; fi
if $is_staged; then check_replication_access; fi
[ ! -s "$started_cluster" ] || own_id=$(< "$started_cluster")
if [ -n "$id" ]; then
  if [ "$id" != "$own_id" ] || [ ! -e "$installed" ]; then check_adoption; fi
  previous is_running || check_directories_unused
  echo "formatted $id"
elif [ -e "$started" ]; then
  echo emptied
else
  echo new
fi
