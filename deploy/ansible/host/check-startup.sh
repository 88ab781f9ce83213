# shellcheck shell=bash disable=SC2154
# Runs the release's own startup validation in the service's environment. Sourced by check.sh, which sets the variables.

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

# with_environment VARIABLES COMMAND...: the service does not inherit the caller's variables. Standard input keeps secrets out of the process list.
with_environment() {
  # shellcheck disable=SC2016
  env -i PATH="$PATH" bash -c 'while IFS= read -r; do [[ $REPLY != ?*=* ]] || export "$REPLY"; done; exec "$@"' - "${@:2}" <<< "$1"
}

check_startup() {
  local variables output problem='This release has no --check.' is_complete=true start=("$release/bin/barnabas" kafka-server-start)
  variables=$(service_environment) || is_complete=false
  if [[ $("${start[@]}" --help 2>&1) == *--check* ]]; then
    if output=$(with_environment "$variables" "${start[@]}" "$config" --check 2>&1); then return; fi
    ! $is_complete || fail "The configuration was rejected: $output"
    problem="Only systemd can resolve the overrides in $unit.d. Without them, the check reports: ${output//$'\n'/ }"
  fi
  # The exit code is also 1 for a valid configuration whose directories are not formatted.
  output=$("$release/bin/kafka-storage.sh" info --config "$config" 2>&1) || grep -q '^Found ' <<< "$output" || fail "The configuration was rejected: $output"
  echo "not done: The security settings and listener addresses were not validated. $problem" >&2
}
