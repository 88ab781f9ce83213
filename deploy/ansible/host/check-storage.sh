# shellcheck shell=bash disable=SC2154
# The checks of the data directories. The caller sets data, id (the cluster ID) and installed (the previous configuration).

# Runs a function on the previous configuration instead of the new one.
previous() { config=$installed "$@"; }

check_node_id() {
  local stored
  stored=$(sed -n 's/^node.id=//p' "${data[0]}/meta.properties")
  [ -n "$stored" ] || fail "${data[0]} was written in ZooKeeper mode, which Barnabas cannot open. Copy the cluster with barnabas mirror."
  [[ $(node_id) != *\$\{* ]] || fail "The node ID must be a number, because the service scripts cannot resolve config providers."
  [ "$stored" = "$(node_id)" ] || fail "This host has the data of node $stored. Its node_id must not change."
}

# The node treats a subdirectory such as disk-2 as an unknown partition, and renames it.
check_nested_directories() {
  local parent path
  for parent in "${data[@]}"; do
    for path in "${data[@]}" "$SERVER_LOGS"; do
      [[ ! $(realpath -m "$path")/ =~ ^"$(realpath -m "$parent")"/[^/]+-[0-9]+/ ]] ||
        fail "$path is inside the data directory $parent, where it would be mistaken for a partition. Choose a directory outside it."
    done
  done
}

# The node rejects an unformatted directory only at its next start, after it has been stopped.
check_added_directories() {
  local path quorum_option=''
  [ -n "$(config_list controller.quorum.voters)" ] || quorum_option=' --no-initial-controllers'
  for path in "${data[@]}"; do
    if [ -e "$path/meta.properties" ] || { exists "$path" && ! ls "$path" &> /dev/null; }; then continue; fi
    check_empty_directories
    fail "$path is not formatted. If its disk is not mounted, mount it. If it is new, run:" \
      "kafka-storage.sh format --ignore-formatted --cluster-id=$id --config $config$quorum_option"
  done
}

check_removed_directories() {
  local old path
  while read -r old; do
    [ -e "$old/meta.properties" ] || continue
    for path in "${data[@]}"; do [ ! "$old" -ef "$path" ] || continue 2; done
    fail "The node has data in $old, which the new configuration does not list. Correct log.dirs (the playbook's variable data)." \
      "To abandon that directory, stop the node and rename its meta.properties, or unmount its disk."
  done < <(previous data_directories)
}

# The node rejects this change only at its next start, when all hosts already have the new configuration.
check_metadata_directory() {
  local old
  old=$(previous data_directories | sed -n 1p)
  [ -d "$old/__cluster_metadata-0" ] && [ ! "$old" -ef "${data[0]}" ] || return 0
  fail "The node's metadata log is in $old, but the new configuration expects it in ${data[0]}." \
    "List $old first in log.dirs (the playbook's variable data), or set metadata.log.dir to it." \
    "To change its disk, stop the node, copy the whole directory, and mount the new disk at the same path." \
    "Do not move only __cluster_metadata-0: a dynamic quorum identifies the node by its directory ID."
}

# The configuration file may have been edited since the node's last start.
check_recorded_directories() {
  local installed=$started_config
  [ -s "$installed" ] || return 0
  check_removed_directories
  check_metadata_directory
}

configured_mount_points() {
  local target
  [ ! -e /etc/fstab ] || while read -r target; do printf '%b\n' "$target"; done < <(findmnt --fstab --raw --noheadings --output TARGET)
  grep -hs '^Where\s*=' /etc/systemd/system/*.mount | sed 's/^[^=]*=\s*//'
}

# check_mounts DIRECTORY...: an unmounted disk looks empty, and mounting it later would hide the records that were written in the meantime.
check_mounts() {
  local path target
  for path; do
    [ ! -e "$path/meta.properties" ] || continue
    while read -r target; do
      if [[ $target == /?* ]] && { is_within "$path" "$target" || is_within "$target" "$path"; } && ! mountpoint -q "$target"; then
        fail "$target is a configured mount point for the data directory $path, but it is not mounted. Mount it, or remove its entry or mount unit."
      fi
    done < <(configured_mount_points)
  done
}

# The service user becomes the owner of everything in a data directory, and the node renames subdirectories that look like unknown partitions.
check_empty_directories() {
  local path file logs
  logs=$(realpath -m "$SERVER_LOGS")
  for path in "${data[@]}"; do
    path=$(realpath -m "$path")
    [ ! -e "$path/meta.properties" ] || continue
    file=${path%/*}/meta.properties
    [ ! -e "$file" ] || fail "$path is inside the data directory ${path%/*}. Use that directory, or one outside it."
    [ -d "$path" ] || continue
    file=$(find "$path" -maxdepth 3 -name meta.properties -print -quit)
    [ -z "$file" ] || fail "$path contains the data directory ${file%/*}. Use that directory, or one outside $path."
    # An interrupted format leaves a checkpoint and temporary files.
    file=$(find "$path" -mindepth 1 \( -name lost+found -o -name '.*' -o -path "$logs" \) -prune -o \
      ! -type d ! -name 'bootstrap.checkpoint*' ! -name '*-0000000000.checkpoint*' ! -name 'meta.properties.tmp' -print -quit)
    [ -z "$file" ] || fail "$path is not formatted, but contains other files, such as $file. Choose an empty directory."
  done
}

# Finds a broker that was started with another configuration path. Changing the owner of its files would take its log directory offline.
check_directories_unused() {
  local path lock descriptor
  while read -r path; do
    lock=$(realpath -m "$path")/.lock
    # find fails if a process exits during the search. In a container, the same path can be another file.
    descriptor=$(find /proc/[0-9]*/fd -lname "$lock" -exec test {} -ef "$lock" \; -print -quit 2> /dev/null || true)
    [ -z "$descriptor" ] || fail "Process $(cut -d / -f 3 <<< "$descriptor") is using $path. Stop it first."
  done < <(data_directories)
}
