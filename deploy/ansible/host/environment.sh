# shellcheck shell=bash disable=SC2154
# Reads the service's environment from the unit's overrides. Sourced by common.sh.

# override_values KEY: prints the key's values in the unit's overrides. An empty value resets the list.
override_values() {
  local file
  for file in "$unit".d/*.conf; do
    [ ! -f "$file" ] || { config=$file config_lines; echo; }
  done | sed -nE "s/\s+$//; s/^\s*$1\s*=\s*//p" | tac | sed '/^$/,$d' | tac
}

# Prints NAME=VALUE lines. Returns 1 if the service has credentials, specifiers or escapes that only systemd can resolve.
service_environment() {
  local values file status=0
  [ -z "$(override_values '((Load|Set|Import)Credential\w*|(Pass|Unset)Environment)')" ] || status=1
  values=$(override_values Environment)
  [[ $values != *[%\\]* ]] || status=1
  xargs -r printf '%s\n' <<< "$values" 2> /dev/null || status=1
  while read -r file; do
    [[ $file != -* || $file == *[%*?]* || -e ${file#-} ]] || continue
    file=${file#-}
    # The check runs as root, so it must not take variables such as LD_PRELOAD from another user.
    if [ -z "$(find -L "$file" -maxdepth 0 -type f -user root ! -perm /022 2> /dev/null)" ]; then status=1; continue; fi
    values=$(sed -nE "s/\s+$//; s/^\s*(\w+)\s*=\s*/\1=/; T; s/^(\w+=)([\"'])(.*)\2$/\1\3/; p" "$file")
    if grep -qE "[\\]|^\w+=[\"']" <<< "$values"; then status=1; fi
    echo "$values"
  done < <(override_values EnvironmentFile)
  return $status
}

# jvm_option_paths NAME_PATTERN: prints the absolute paths that -DNAME=PATH options in the service's environment name.
jvm_option_paths() { service_environment | grep -oE -- "-D($1)==?(file:)?/[^ \"']+" | sed -E 's|^[^/]*/+|/|' || true; }

jaas_files() { jvm_option_paths 'java\.security\.auth\.login\.config'; }

# Other options, such as Java agents, have no effect on the node.
environment_paths() { jaas_files; jvm_option_paths 'java\.security\.krb5\.conf|javax\.net\.ssl\.trustStore'; }

# Prints the settings outside the configuration file that need a restart to take effect. The node reloads key stores while it runs.
external_settings() {
  local file
  service_environment | grep . || true
  while read -r file; do
    [ ! -f "$file" ] || cat "$file"
  done < <(jaas_files; provider_files)
}

# Prints the files behind ${provider:FILE:KEY} and ${provider:DIRECTORY:FILE}.
provider_files() {
  local path key
  while IFS=: read -r _ path key; do
    if [ -d "$path" ]; then echo "$path/$key"; else echo "$path"; fi
  done < <(config_lines | grep -oE '[$][{][^:}]+:/[^:}]+:[^}]+')
}
