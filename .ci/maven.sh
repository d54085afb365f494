# shellcheck shell=bash
# Runs Maven and reads its test reports. ./dev sources this file, in the root of the checkout.

# A command that executes its arguments, or none.
maven_wrapper=()

maven() {
  # Maven ends before the optimizing compiler pays off, and the tests need the other core.
  MAVEN_OPTS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms512m ${MAVEN_OPTS:-}" \
    ${maven_wrapper[@]+"${maven_wrapper[@]}"} mvn -B -ntp --ignore-transitive-repositories "$@"
}

# What a run of tests asks of Maven, and a pattern for the directories of its reports.
goals=(verify -Dsurefire.failIfNoSpecifiedTests=false -Dfailsafe.failIfNoSpecifiedTests=false)
reports='.*/target/(surefire|failsafe)-reports'

# use_last_build NAME: a run has only unit tests, and writes only to directories with this name.
use_last_build() {
  # Maven finds the classes of a module only after the phase compile, even if that does nothing.
  goals=(compile surefire:test -Dmaven.main.skip -Dmaven.resources.skip -Dsurefire.failIfNoSpecifiedTests=false "-Dtest.run=$1")
  reports=".*/target/$1-reports"
}

# report_files PATTERN: the files of the reports that have such a name.
report_files() { find ./*/target/*-reports -type f -name "$1" 2>/dev/null | grep -E "$reports/" || true; }

# note_skipped LINES: for the list at the end of the outermost ./dev.
note_skipped() { [ -z "$1" ] || { mkdir -p target; echo "$1" >>"$DEV_SKIPPED"; }; }

# Lists what was skipped, each with its reason. A skip fails the run if CI=true.
report_skipped() {
  [ -e "$DEV_SKIPPED" ] || return 0
  say "skipped:"
  sort -u "$DEV_SKIPPED" | sed 's/^/  /' >&2
  rm "$DEV_SKIPPED"
  [ -z "${missing:-}" ] || say "install what is missing with: sudo apt-get install$missing (Debian's package names)"
  [ "${CI:-}" != true ] || { say "a skip is a failure when CI=true"; exit 1; }
}

# The skipped tests in the reports, each with its reason.
skipped_tests() {
  # shellcheck disable=SC2016 # a program for awk
  report_files 'TEST-*.xml' | xargs awk '
    /<testcase / { test = $0; sub(/.*<testcase name="/, "", test); name = test; sub(/".*/, "", name)
                   sub(/.*classname="[a-z.]*/, "", test); sub(/".*/, "", test) }
    /<skipped/ { is_skipped = 1; why = "no reason given" }
    is_skipped && sub(/.*Assumption failed: /, "") { why = $0; sub(/".*/, "", why) }
    is_skipped && /<\/testcase>/ { print test (name == "" ? "" : "." name) ": " why; is_skipped = 0 }
  ' /dev/null | sort
}

# Runs the tests that these Maven arguments select, and notes what was skipped.
run_tests() {
  local status=0
  report_files '*' | xargs rm -f
  [ "${goals[0]}" != verify ] || rm -rf it/target/shared-kafka
  maven "${goals[@]}" "$@" || status=$?
  note_skipped "$(skipped_tests)"
  [ $status != 0 ] || [ -n "$(report_files 'TEST-*.xml' | xargs grep -l '<testcase ' /dev/null)" ] || give_up "no test matches this selection"
  return $status
}

# run_named CLASSES ARGUMENT...: Surefire and Failsafe would each run any class that is named.
run_named() {
  install_tools_for "$(test_files '' "$1")"
  run_tests -Dtest="$1,!*IT,!*Trial" -Dit.test="$1,!*Test" -DexcludedGroups= "${@:2}"
}

# For unit tests: Maven packages nothing, and compiles only the edited files, not their callers.
compile_only_edits() {
  local list sources
  goals=(test -Dmaven.compiler.useIncrementalCompilation=false -Dsurefire.failIfNoSpecifiedTests=false)
  # With an empty list of its inputs, the next ordinary build compiles the whole module, and those that use it.
  for list in */target/maven-status/maven-compiler-plugin/*/*/inputFiles.lst; do
    case $list in */testCompile/*) sources=${list%%/*}/src/test/java ;; *) sources=${list%%/*}/src/main/java ;; esac
    [ -z "$(find "$sources" -newer "$list" 2>/dev/null)" ] || : >"$list"
  done
}

# test_files [MODULE [NAMES]]: the sources of the test classes. NAMES are patterns, as Surefire takes them.
test_files() {
  local patterns
  patterns=$(tr , '\n' <<<"${2:-*}" | sed 's/#.*//; s/[.]java$//; s/^$/*/; s/[*]/.*/g; s|.*|/&[.]java$|')
  # shellcheck disable=SC2086 # without a module, a pattern
  find ${1:-*}/src/test/java -name '*Test.java' -o -name '*IT.java' | grep "$patterns" | sort || true
}

# Each takes test files, and prints a list for Maven.
modules_of() { cut -d / -f 1 <<<"$1" | sort -u | paste -sd, -; }
classes_in() { cut -d / -f 5- <<<"$1" | paste -sd, -; }

# Lists the unit tests of a module. Maven would otherwise also test the modules that it needs.
classes_of() { classes_in "$(test_files "$1" '*Test')"; }

# Prints the end of the log of each test class that failed, or that has no report because its JVM ended.
print_failed_logs() {
  local log report
  for log in $(report_files '*-output.txt'); do
    report=${log%-output.txt}.txt
    [ -s "$log" ] || continue
    if [ ! -e "$report" ] || grep -qE '<<< (FAILURE|ERROR)' "$report"; then
      say "the last 200 lines of ${log#./}:"
      tail -n 200 "$log" >&2
    fi
  done
}

# As run_tests, but prints only results, and the logs of the classes that failed.
run_tests_quietly() {
  local status=0
  run_tests -Dmaven.test.redirectTestOutputToFile=true "$@" || status=$?
  report_files '*.matrix.*-output.txt' | xargs grep -ah '^MATRIX ' /dev/null || true
  [ $status = 0 ] || print_failed_logs
  return $status
}

run_tagged() { run_tagged_among "$(test_files)" "$@"; }

# run_tagged_among FILES TAG ARGUMENT...: also names the classes, or Surefire would load all and start JVMs in every module.
run_tagged_among() {
  local files classes
  files=$(xargs grep -lF "Tag(\"$2\")" <<<"$1" || true)
  shift
  [ -n "$files" ] || give_up "no selected test has the tag '$1'"
  install_tools_for "$files"
  classes=$(classes_in "$files")
  run_tests_quietly -Dgroups="$1" -Dtest="$classes,!*IT,!*Trial" -Dit.test="$classes,!*Test,!*Trial" "${@:2}"
}
