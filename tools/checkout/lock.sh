# shellcheck shell=sh
# Sourced by the build scripts. A lock is a directory that contains its owner's process ID.

# try_lock DIRECTORY: fails if a running process holds the lock.
try_lock() {
  if owner=$(cat "$1/pid" 2> /dev/null) && [ -n "$owner" ] && ! kill -0 "$owner" 2> /dev/null; then rm -rf "$1"; fi
  mkdir "$1" 2> /dev/null && echo $$ > "$1/pid"
}

lock() { until try_lock "$1"; do sleep 0.2; done; }
