#!/bin/bash
# Checks a release and a configuration before they replace those of a working node: check.sh RELEASE_DIRECTORY CONFIGURATION. Changes nothing.
# Reads the variables of setup.sh. Prints the state of the metadata directory: "formatted CLUSTER_ID", "emptied" if the node has run before, or "new".
set -euo pipefail
# shellcheck source-path=SCRIPTDIR
. "$(dirname "$0")/common.sh"
release=${1:?} config=${2:?}

check_host() {
  command -v setpriv > /dev/null || fail "setpriv is missing. Install util-linux."
  [ ! -e /usr/lib/barnabas/bin/barnabas ] || fail "The Debian package barnabas uses the same service name and data directory. Upgrade it or remove it."
  if exists "$unit" && ! grep -qxF "$generated" "$unit"; then fail "$unit is masked or was not written by this installer. Move it away first."; fi
  [ -h "$INSTALL_DIR" ] || [ ! -e "$INSTALL_DIR" ] || fail "$INSTALL_DIR must become a link to the active release. Move it away first."
  [[ $OPEN_FILES$START_TIMEOUT =~ ^[0-9]+$ ]] || fail "The open-file limit and the start timeout must be numbers."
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
    installer paths
    installer environment-files
    [ ! -f "${COMMAND_CONFIG-}" ] || { echo "$COMMAND_CONFIG"; config=$COMMAND_CONFIG installer paths; }
    # Dynamic settings can name these.
    find "$INSTALL_DIR/" -regextype posix-extended -regex '.*\.(jks|p12|pfx|pem|keytab|keystore|truststore)'
  )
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

cd /
check_host
if getent passwd "$SERVICE_USER" > /dev/null; then check_named_files; fi
check_release_change
state=$(installer check)
if [ "$config" != "$installed" ] && [ -e "$installed" ]; then check_client_settings; fi
echo "$state"
