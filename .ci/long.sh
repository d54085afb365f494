# shellcheck shell=bash disable=SC2034,SC2154 # the files of ./dev share their variables
# The long run, whose parts are the test classes. ./dev sources this file, in the root of the checkout.

# One line for each run of a part: class, result, commit and seconds. The last line of a class counts.
long_results=target/long/results.tsv
# While reports may be unrecorded, this file has the commit that they are from, and the file that gets them.
long_running=target/long/running
# The ids of the run's two processes. The second has a group of its own, and survives a SIGKILL of the first.
long_processes=target/long/processes

require_no_long_run() {
  local id
  [ -e $long_processes ] || return 0
  while read -r id; do
    [[ $id == "$$" || $(ps -o args= -p "$id") != *dev*long* ]] || give_up "a long run is still active. Wait for it, or end it with: kill -- -$id"
  done <$long_processes
}

# The commit, with a checksum of any uncommitted changes.
current_commit() {
  local commit changes
  commit=$(git rev-parse --short=8 HEAD 2>/dev/null) || { echo "unknown-$$"; return; }
  changes=$(git diff HEAD && git ls-files --others --exclude-standard | git hash-object --stdin-paths)
  echo "$commit${changes:++$(cksum <<<"$changes" | cut -d ' ' -f 1)}"
}

# Maven writes a report after each class, so this also records a run that was killed.
record_long_results() {
  local commit results
  [ -e $long_running ] || return 0
  read -r commit results <$long_running
  # shellcheck disable=SC2016,SC2038 # a program for awk, and names of classes
  find ./*/target/long*-reports -name 'TEST-*.xml' 2>/dev/null | xargs awk -v commit="$commit" '
    FNR == 1 { class = FILENAME; sub(/.*TEST-/, "", class); is_outer = class !~ /[$]/; sub(/([$].*)?[.]xml$/, "", class) }
    is_outer && /^<testsuite / { time = $0; sub(/.* time="/, "", time); sub(/".*/, "", time); gsub(/,/, "", time) }
    is_outer && /^<\/testsuite>/ { seconds[class] = time }
    /^ *<(failure|error)[ >]/ { has_failed[class] = 1 }
    /^ *<skipped/ { has_skipped[class] = 1 }
    END { for (class in seconds)
      printf "%s\t%s\t%s\t%d\n", class, (class in has_failed) ? "failed" : (class in has_skipped) ? "skipped" : "passed", commit, seconds[class] }
  ' /dev/null | sort >>"$results"
  rm $long_running
}

# long_states FILES: prints each test file with its last result and that result's commit.
long_states() {
  awk -v results=$long_results '
    FILENAME == results { state[$1] = $2 " " $3; next }
    NF { class = $1; sub(/.*\/java\//, "", class); sub(/[.]java$/, "", class); gsub(/\//, ".", class)
         print $1, (class in state) ? state[class] : "unfinished" }
  ' $long_results - <<<"$1"
}

# run_long_lane FILES: a failure stops neither the other classes nor the other modules.
run_long_lane() {
  [ -n "$1" ] || return 0
  local classes
  classes=$(classes_in "$1")
  run_tests_quietly -Pbench -pl "$(modules_of "$1")" -am "${in_full[@]}" -Dmaven.test.failure.ignore \
    -Dtest="$classes,!*IT" -Dit.test="$classes,!*Test" "${@:2}" && print_failed_logs
}

# run_long FILES KEPT: runs these test files, except those that have passed at a commit that matches the pattern KEPT.
run_long() {
  local left simulated commit status=0
  mkdir -p target/long
  require_no_long_run
  echo $$ >$long_processes
  touch $long_results
  record_long_results
  left=$(long_states "$1" | while read -r file result commit; do
    # shellcheck disable=SC2053 # a pattern
    [[ $result == passed && $commit == $2 ]] || echo "$file"
  done)
  if [ -n "$left" ]; then
    say "$(grep -c . <<<"$left") of $(grep -c . <<<"$1") test classes are to run"
    install_tools_for "$left"
    maven -q -Pbench -pl "$(modules_of "$left")" -am package -DskipTests
    rm -rf ./*/target/long*-reports
    commit=$(current_commit)
    echo "$commit $long_results" >$long_running
    # A class whose JVM ends leaves no report, and its earlier result must not count.
    classes_in "$left" | tr /, '.\n' | awk -v commit="$commit" '{ sub(/[.]java$/, ""); print $0 "\tunfinished\t" commit "\t0" }' >>$long_results
    simulated=$(xargs grep -l '^@Tag("simulated")' <<<"$left" || true)
    in_idle_time 19 ./dev --built long-simulated "$simulated" "$untimed" -Dtest.fork.timeout.seconds=21600
    echo "${idle_groups[0]}" >>$long_processes
    reports='.*/target/long(-it)?-reports'
    # The long classes run clusters under load. Three at once starve the clients beyond their timeouts.
    run_long_lane "$(xargs grep -L '^@Tag("simulated")' <<<"$left")" -DforkCount=2 -Dtest.run=long -Dit.run=long-it || status=$?
    await_idle_work || status=$?
    record_long_results
  fi
  say "the test classes by result and commit, from $long_results:"
  long_states "$1" | cut -d ' ' -f 2- | sort | uniq -c >&2
  if long_states "$1" | grep -E ' (failed|unfinished)' >&2; then
    say "after a fix, ./dev test long --resume runs only these"
    return 1
  fi
  return $status
}
