# shellcheck shell=bash disable=SC2034,SC2154 # the launcher's files share their variables
# Chooses the JVM's options and starts it. Needs app, java and java_version.

# Sets options for this start, and training_options for the runs that create class archives.
# archive_options are those training options that an archive does not work without.
set_options() {
  local earlier=" ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-}" later=" ${TIDELOG_JAVA_OPTS:-} ${_JAVA_OPTIONS:-}"
  local users=$earlier$later option collector sizes young heap_mib direct_mib processors
  case $app in *:*) give_up "$app contains a colon, which Java does not accept in a class path; move Tidelog elsewhere" ;; esac
  size_memory ''
  # The last -Xmx counts, and TIDELOG_HEAP stands between the two groups of variables.
  choose_collector "$earlier ${TIDELOG_HEAP:+-Xmx$TIDELOG_HEAP}$later"
  choose_locale
  # Receive buffers have a limit of their own; what a long frame has outgrown counts until it is collected.
  options=("-XX:MaxDirectMemorySize=${direct_mib}m" -XX:+ExitOnOutOfMemoryError -Dfile.encoding=UTF-8
    -Xlog:disable -Xlog:all=error:stderr)
  use_native_libraries
  options+=(--enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow)
  # Else the first map of a file, which the JDK makes by reflection, generates code for 30 ms.
  options+=(-Djdk.reflect.useNativeAccessorOnly=true)
  # Selects zstd-jni's JNI classes. Those for Java 22 generate code for 200 ms, which no archive holds.
  options+=(-Djdk.util.jar.version=21)

  # Options are separated by spaces, and are not file patterns.
  set -f
  # Training leaves out the user's other options: an agent or a JMX port must not start three more times.
  archive_options=''
  for option in $users; do
    case $option in
      -XX:+UseZGC) archive_options+=" $option" collector='' ;;
      -XX:[+-]UseCompressed* | -XX:[+-]UseCompactObjectHeaders | -XX:ObjectAlignmentInBytes=* | \
        -XX:+UnlockExperimentalVMOptions | --add-opens=* | --add-exports=* | --add-modules=*)
        archive_options+=" $option"
        ;;
    esac
  done
  # shellcheck disable=SC2206
  training_options=("-Xmx${heap_mib}m" "${options[@]}" $collector $archive_options)

  # In the place of our sizes, if the user's options may contradict them.
  local initial=${sizes:+-XX:InitialHeapSize=256m}
  [ -z "${TIDELOG_HEAP:-}" ] || initial=''
  # The JVM does not start with two collectors, and a file of options may name one.
  case $users in
    *-XX:+UseG1GC*) collector='' ;;
    *UseSerialGC* | *UseParallelGC* | *UseG1GC* | *UseZGC* | *UseShenandoahGC* | *UseEpsilonGC* | *AggressiveHeap* | \
      *[[:space:]]@* | *-XX:Flags=* | *-XX:VMOptionsFile=*) collector='' young='' sizes=$initial ;;
  esac
  case $users in *-Xmn* | *NewSize* | *NewRatio*) young='' ;; esac
  case $users in *HeapFreeRatio=* | *-Xm[ai][nx]f* | *GCTimeRatio=*) sizes=$initial ;; esac
  # shellcheck disable=SC2206
  case $users in
    *-Xms* | *-XX:M??HeapSize=* | *-XX:InitialHeapSize=* | *-XX:MaxRAM* | *RAMPercentage=*)
      options+=(${TIDELOG_HEAP:+"-Xmx$TIDELOG_HEAP"})
      ;;
    *-Xmx*) options+=(${TIDELOG_HEAP:+"-Xmx$TIDELOG_HEAP"} ${sizes#"$initial"} $young) ;;
    *) options+=("-Xmx${TIDELOG_HEAP:-${heap_mib}m}" $sizes $young) ;;
  esac
  case " ${options[*]} " in *' -XX:MaxNewSize='*) has_small_young=yes ;; *) has_small_young='' ;; esac
  # Most agents read MBeans.
  case $users in *-javaagent:*) options+=(-Dtidelog.agent=true) ;; esac
  # An archive that does not fit, for example beside an agent, only makes startup slower.
  options+=('-Xlog:cds*=off:stderr' '-Xlog:aot*=off:stderr')
  # shellcheck disable=SC2206
  options+=($collector ${TIDELOG_JAVA_OPTS:-})
  set +f
}

# Java on Linux decodes arguments and file names as ASCII without a locale, and also if any LC_ variable
# or LANG names one that is not installed. Then "locale" prints a warning.
choose_locale() {
  case $OSTYPE in linux*) ;; *) return 0 ;; esac
  case $(locale charmap 2>&1) in ANSI_X3.4-1968 | *ASCII | *[[:space:]]*) export LC_ALL=C.UTF-8 ;; esac
}

# tune_compiler ARGUMENT...: the JIT compiler's options for serve. "./dev bench baseline untuned" measures them.
tune_compiler() {
  if runs_cluster_node "$@"; then
    # Replication has long call chains. Inlined whole, they keep the compiler busy for minutes.
    options=(-XX:MaxInlineLevel=9 -XX:FreqInlineSize=100 -XX:InlineSmallCode=1000
      -XX:EscapeAnalysisTimeout=0.2 "${options[@]}")
  else
    # The file's classes also reach the first compiler early. All others wait longer, to make up for that.
    options=("-XX:CompileCommandFile=${BASH_SOURCE[0]%/*}/request-classes.txt" -XX:Tier0InvokeNotifyFreqLog=9
      -XX:Tier3InvocationThreshold=500 -XX:Tier3MinInvocationThreshold=250 "${options[@]}")
    # What only a start runs, once for each partition, is not worth the optimising compiler.
    options=(-XX:Tier4InvocationThreshold=20000 -XX:Tier4MinInvocationThreshold=5000
      -XX:Tier4CompileThreshold=100000 -XX:Tier4BackEdgeThreshold=200000 "${options[@]}")
  fi
  # Only that compiler uses the CPU's AES-GCM instructions. TLS would wait 160 MB or more for it.
  options=(-XX:CompileCommand=quiet
    '-XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.*::*,0.05' "${options[@]}")
}

# is_short_command ARGUMENT...: whether the command only makes some requests, and handles no records.
is_short_command() {
  case ${1:-}/${2:-} in
    cluster/up | groups/replay | schemas/serve | schemas/inspect) return 1 ;;
    topics/* | groups/* | clients/* | configs/* | transactions/* | schemas/* | profiles/* | users/* | acls/* | quotas/* | \
      tokens/* | cluster/* | health/* | explain/group | test/* | completion/* | help/* | -* | /*) ;;
    *) return 1 ;;
  esac
}

# start_java MORE_CLASS_PATH ARGUMENT...: replaces this process with the JVM, which keeps its id.
start_java() {
  local more_class_path=$1 archive=$tools_archive
  shift
  # The list of commands needs the model of each one, so the build has saved it.
  case $#/${1:-} in 1/--help | 1/-h | 1/help) if [ -s "$app/help.txt" ]; then exec cat "$app/help.txt"; fi ;; esac
  # A short command ends before the optimising compiler would pay off.
  if is_short_command "$@"; then options=(-XX:TieredStopAtLevel=1 -XX:+PerfDisableSharedMem "${options[@]}"); fi
  # Each search for a class or a provider opens every jar: for Groovy, for a logger and for a selector.
  options=(-Dpicocli.disable.closures=true "${options[@]}")
  if is_short_command "$@" || [[ ${1:-} =~ ^(produce|consume)$ ]]; then
    options=(-Dslf4j.provider=org.slf4j.simple.SimpleServiceProvider -Dslf4j.internal.verbosity=WARN "${options[@]}")
  fi
  case $OSTYPE in
    linux*) options=(-Djava.nio.channels.spi.SelectorProvider=sun.nio.ch.EPollSelectorProvider "${options[@]}") ;;
  esac
  case ${1:-} in
    serve)
      archive=$serve_archive
      if runs_cluster_node "$@" && [ -s "$cluster_archive" ]; then archive=$cluster_archive; fi
      # The collector would write to a mapped file in /tmp, and a hang of that disk would stop the hand-over.
      if runs_cluster_node "$@"; then options=(-XX:+PerfDisableSharedMem "${options[@]}"); fi
      # Returns the memory that the compiler has freed; the C library would keep it.
      options=(-XX:TrimNativeHeapInterval=5000 "${options[@]}")
      # Two threads of an idle JVM would wake 25 times a second to find nothing. A later Java may drop a diagnostic option.
      if [ "$java_version" -eq 25 ]; then
        # Our young generation is too small to leave work for concurrent refinement.
        if [ -n "$has_small_young" ]; then options=(-XX:-G1UseConcRefinement "${options[@]}"); fi
        options=(-XX:+UnlockDiagnosticVMOptions -XX:AsyncDeflationInterval=5000 "${options[@]}")
      fi
      if [ "${TIDELOG_COMPILER_TUNING:-}" != off ]; then tune_compiler "$@"; fi
      ;;
    # A copy spends its time in the kernel. Only its checksums and TLS are worth the optimising compiler.
    restore | clone)
      options=(-XX:Tier4InvocationThreshold=50000 -XX:Tier4MinInvocationThreshold=20000
        -XX:Tier4CompileThreshold=200000 -XX:Tier4BackEdgeThreshold=400000 -XX:FreqInlineSize=60 -XX:CompileCommand=quiet
        '-XX:CompileCommand=CompileThresholdScaling,java.util.zip.CRC32C::*,0.005'
        '-XX:CompileCommand=CompileThresholdScaling,com.sun.crypto.provider.*::*,0.02' "${options[@]}")
      # A clone allocates little besides huge responses. After a marking, G1 would let them fill the whole heap.
      if [ "$1" = clone ]; then options=(-XX:G1PeriodicGCInterval=500 "${options[@]}"); fi
      ;;
    # Every record soon is garbage. G1 would triple the memory, and full inlining takes a second to compile.
    produce | consume)
      options=(-XX:FreqInlineSize=60 -XX:InlineSmallCode=1000 -XX:MaxInlineLevel=6 "${options[@]}")
      # The records that --latest keeps would pile up in the serial collector's old generation.
      case " $* " in *' --latest '*) has_small_young='' ;; esac
      if [ -n "$has_small_young" ] && [ -z "${JAVA_TOOL_OPTIONS:-}${JDK_JAVA_OPTIONS:-}${TIDELOG_JAVA_OPTS:-}${_JAVA_OPTIONS:-}" ]; then
        options+=(-XX:-UseG1GC -XX:+UseSerialGC -Xms96m -Xmn48m)
      fi
      ;;
    # A check is over in a second or so: less inlining gets it compiled code sooner.
    verify) archive=$verify_archive options+=(-XX:FreqInlineSize=60) ;;
  esac
  if [ -s "$archive" ]; then
    options+=("-XX:AOTCache=$archive")
    # Moving the archive to a random address copies and patches most of its pages.
    options=(-XX:ArchiveRelocationMode=0 "${options[@]}")
    # The archive has no method profiles, but a thread would look for them in every class.
    if [ "$java_version" -eq 25 ]; then options=(-XX:-AOTReplayTraining "${options[@]}"); fi
    options=(-XX:+UnlockDiagnosticVMOptions "${options[@]}")
  fi
  if [ -t 2 ]; then options+=(-Dtidelog.terminal=true); fi
  if [ -t 1 ]; then options+=(-Dtidelog.stdout.terminal=true); fi
  # With -jar, the JVM opens the jar before the main method, although the archive has its classes.
  if [ -z "$more_class_path" ] && [ "${1:-}" != serve ]; then exec "$java" "${options[@]}" -jar "$app/tidelog.jar" "$@"; fi
  # Tidelog's jars come first: they win over a plugin's copy of Kafka, and the archive still fits.
  exec "$java" "${options[@]}" -cp "$app/tidelog.jar${more_class_path:+:$more_class_path}" io.tidelog.cli.Tidelog "$@"
}
