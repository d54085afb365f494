# shellcheck shell=bash disable=SC2034 # the launcher's files share their variables
# Runs the slow steps before the JVM starts, so that a signal or a kill at any moment does no harm.

job=''

# Process 1 receives only the signals that it handles.
trap 'end_on_signal 129' HUP
trap 'end_on_signal 130' INT
trap 'end_on_signal 143' TERM

end_on_signal() {
  if [ -n "$job" ]; then kill -- "-$job" 2>/dev/null || true; fi
  exit "$1"
}

# run_exclusively LOCK_FILE COMMAND...: waits for the lock, then runs the command in a subshell.
# The kernel releases the lock when its holders end, so none is ever stale.
# Sets job_status instead of failing: `set -e` has no effect inside a function whose status is tested.
run_exclusively() {
  local lock_file=$1
  job_status=0
  shift
  # Bash delays a trap until a foreground command ends. A job also gets its own process group.
  set -m
  { take_lock; "$@"; } 9>>"$lock_file" </dev/null &
  job=$!
  set +m
  wait "$job" || job_status=$?
  job=''
}

# Locks descriptor 9. macOS has no flock command. Without any lock, concurrent launchers repeat work.
take_lock() {
  if command -v flock >/dev/null; then
    flock 9 || true
  elif command -v perl >/dev/null; then
    perl -e 'flock STDIN, 2' <&9 || true
  fi
}
