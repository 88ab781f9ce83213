# shellcheck shell=bash disable=SC2154
# Runs the release's own startup validation in the service's environment. The caller sets release and config.

# with_environment VARIABLES COMMAND...: the service does not inherit the caller's variables. Standard input keeps secrets out of the process list.
with_environment() {
  # shellcheck disable=SC2016
  env -i PATH="$PATH" bash -c 'while IFS= read -r; do [[ $REPLY != ?*=* ]] || export "$REPLY"; done; exec "$@"' - "${@:2}" <<< "$1"
}

# check_startup [OPTION...]: the options are those of kafka-server-start.
# shellcheck disable=SC2120
check_startup() {
  local variables output problem='This release has no --check.' is_complete=true start=("$release/bin/barnabas" kafka-server-start)
  variables=$(service_environment) || is_complete=false
  if [[ $("${start[@]}" --help 2>&1) == *--check* ]]; then
    if output=$(with_environment "$variables" "${start[@]}" "$config" --check "$@" 2>&1); then return; fi
    ! $is_complete || fail "The configuration was rejected: $output"
    problem="Only systemd can resolve the overrides in $unit.d. Without them, the check reports: ${output//$'\n'/ }"
  fi
  # The exit code is also 1 for a valid configuration whose directories are not formatted.
  output=$("$release/bin/kafka-storage.sh" info --config "$config" 2>&1) || grep -q '^Found ' <<< "$output" || fail "The configuration was rejected: $output"
  echo "not done: The security settings and listener addresses were not validated. $problem" >&2
}
