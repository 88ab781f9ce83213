# shellcheck shell=bash
# Sourced by test.sh --release: runs the stages, which are the scripts in tests/release, one after another. Each counts as one test.

run_release() { # [STAGE...]
  local stage stages=("$@")
  [ $# -gt 0 ] || for stage in tests/release/*.sh; do stages+=("$(basename "$stage" .sh)"); done
  # The limit leaves room for the longest range below the largest 32-bit integer.
  export BARNABAS_FIRST_SEED=${BARNABAS_FIRST_SEED:-$((RANDOM * 32768 + RANDOM))}
  echo "To repeat this run, set BARNABAS_FIRST_SEED=$BARNABAS_FIRST_SEED."
  for stage in "${stages[@]}"; do
    step "$stage"
    "tests/release/$stage.sh" < /dev/null
    report_check "$stage" $(($? != 0)) /dev/null
  done
  finish
}

check_stages() { # [STAGE...]
  local stage script
  for stage in "$@"; do
    [ ! -x "tests/release/$stage.sh" ] || continue
    echo "There is no stage $stage. The stages are:" >&2
    for script in tests/release/*.sh; do printf '  %-10s %s\n' "$(basename "$script" .sh)" "$(sed -n '2s/^# //p' "$script")" >&2; done
    exit 2
  done
}
