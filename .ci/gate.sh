# shellcheck shell=bash disable=SC2034,SC2154 # the files of ./dev share their variables
# The gate and the quick run. ./dev sources this file, in the root of the checkout.

idle_groups=() idle_commands=()
# Such tests can be without a core for minutes, so only the time limit of a whole module applies.
untimed=-Djunit.jupiter.execution.timeout.mode=disabled
# For a JVM that computes for minutes: the build, and a module's simulated tests.
# The optimizing compiler saves a sixth of its CPU if it takes only the hottest code.
computing_jvm="-Xms1g -Xmn600m -XX:+UnlockDiagnosticVMOptions -XX:-BytecodeVerificationRemote -XX:TieredStopAtLevel=4 \
  -XX:MaxInlineLevel=5 -XX:FreqInlineSize=100 -XX:InlineSmallCode=800 -XX:Tier4InvocationThreshold=30000 \
  -XX:Tier4MinInvocationThreshold=4000 -XX:Tier4CompileThreshold=80000 -XX:Tier4BackEdgeThreshold=200000"

# in_idle_time NICENESS COMMAND...: starts work without deadlines, for the time in which other steps leave a core idle.
in_idle_time() {
  set -m
  nice -n "$@" </dev/null &
  idle_groups+=("$!") idle_commands+=("${*:2:3}")
  set +m
}

await_idle_work() {
  local i status=0
  for i in "${!idle_groups[@]}"; do
    wait "${idle_groups[i]}" || { status=$?; say "this step has failed, and its output is further up: ${idle_commands[i]}"; }
  done
  idle_groups=() idle_commands=()
  return $status
}

stop_idle_work() { [ ${#idle_groups[@]} -eq 0 ] || kill -- "${idle_groups[@]/#/-}" 2>/dev/null || true; }

install_gate_tools() { install_tools_for "$(test_files | xargs grep -L '^@Tag("long")')"; }

# run_gate -Dkey=value...: after the build, only the tests with deadlines run at the normal priority.
run_gate() {
  in_idle_time 10 .ci/build-last-release
  in_idle_time 5 sh -c './dev gate-tools && ./dev gate-scripts'
  MAVEN_OPTS="$computing_jvm ${MAVEN_OPTS:-}" \
    maven -q -Pbench,conformance,coverage spotless:check "-DspotlessFiles=$(files_to_check quick)" package -DskipTests
  await_idle_work
  install_gate_tools # They are installed by now. This sets the PATH, and notes what is missing.
  export TEST_CLASS_ARCHIVE=$root/it/target/class-archive
  rm -rf "$TEST_CLASS_ARCHIVE"
  in_idle_time 0 .ci/create-class-archive "$TEST_CLASS_ARCHIVE"
  in_idle_time 10 ./dev lint quick
  in_idle_time 15 sh -c './dev --built gate-checks "$@" && ./dev --built test-rules quick "$@"' sh \
    -DforkCount=1 $untimed -Dtest.fork.timeout.seconds=3600 "$@"
  in_idle_time 19 ./dev --built test tag=simulated -DforkCount=1 "-Dtest.jit=$computing_jvm" $untimed -Dtest.fork.timeout.seconds=3600 "$@"
  # Kafka's clients and the brokers put each PEM key into a PKCS12 store, which takes 10,000 rounds of hashing by default.
  run_tests_quietly -Pbench -DreuseForks=true -Dkeystore.pkcs12.keyPbeIterationCount=1 -DexcludedGroups=long,check,simulated "$@"
  if conformance/loopback-only true 2>/dev/null; then
    conformance/run --built sample
  else
    note_skipped "Kafka's own tests: needs Linux, iproute2 and permission to run unshare --net"
  fi
  await_idle_work
  say "no test of the gate has failed, after $SECONDS s"
}

# run_quick -Dkey=value...: installs nothing, and omits the classes that can be skipped and most of the slow ones.
run_quick() {
  local argument module files also='LogCrashTest,LibraryCrashTest,CompactionCrashTest,TransactionCrashTest,*CostTableTest'
  for argument; do
    [[ $argument == -D* ]] || give_up "./dev test quick takes only -Dkey=value; to run some of the tests: ./dev test NAME..."
  done
  files=$(for module in disk record storage network broker; do
    test_files $module '*Test' | xargs grep -LE '^@Tag\("(long|simulated)"\)|api[.]Assumptions'
    test_files $module "$also"
  done | sort -u)
  [ -n "$is_built" ] || goals=(test -Dsurefire.failIfNoSpecifiedTests=false)
  run_tests_quietly -pl "$(modules_of "$files")" -am -Dtest="$(classes_in "$files")" "$@"
  say "no test of the quick run has failed, after $SECONDS s"
}
