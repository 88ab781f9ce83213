# shellcheck shell=bash
# Paths and functions that the scripts on a host share.
# shellcheck disable=SC2034
{
  config=/etc/barnabas.properties
  settings=/etc/default/barnabas-service
  unit=/etc/systemd/system/barnabas.service
  scripts=/usr/local/lib/barnabas-service
  # The fingerprint of the installation at the node's last start.
  started=/var/lib/barnabas-service.started
}
PATH=$PATH:/usr/sbin:/sbin

fail() { echo "${0##*/}: $*" >&2; exit 1; }

has_systemd() { [ -d /run/systemd/system ]; }

as_service_user() { setpriv --reuid "$SERVICE_USER" --regid "$(id -g "$SERVICE_USER")" --init-groups "$@"; }

# Prints the node's configuration without comments, with one line per setting.
config_lines() { tr -d '\r' < "$config" | sed -e '1s/^\xef\xbb\xbf//' -e '/^\s*[#!]/d' -e ':a' -e '/\\$/{N;s/\\\n\s*//;ba' -e '}'; }

# config_list KEY: prints the items of the key's last value, one per line.
config_list() { config_lines | sed -nE "s/^\s*${1//./\\.}(\s*[=:]|\s)//p" | tail -n 1 | tr , '\n' | sed -E 's/^\s+|\s+$//g; /^$/d'; }

# Prints the node's data directories. The first one holds the metadata log.
data_directories() {
  config_list metadata.log.dir
  config_list log.dirs | grep . || config_list log.dir
}
