# shellcheck shell=bash disable=SC2034,SC2154 # the launcher's files share their variables
# Names and creates the class archives that make startup fast. Needs set_options to have run.

# Tests often start with an empty cache, as in CI, and would wait longer for the archives than they run.
# They use a temporary broker, or a platform package for pip or npm.
archive_mode=create
if [[ " $* " == ' serve'*' --temporary '* || -e ${root:-.}/platform.json ]]; then archive_mode=use; fi
archive_mode=${TIDELOG_CLASS_ARCHIVES:-$archive_mode}
case $archive_mode in
  create | use | off) ;;
  *)
    say "TIDELOG_CLASS_ARCHIVES is \"$archive_mode\", expected create, use or off"
    exit 2
    ;;
esac
serve_archive='' cluster_archive='' verify_archive='' tools_archive='' training_app='' is_cluster_node=''

# prepare_commands APP: lets the archives hold picocli, and saves the text of "tidelog --help".
# The new jar replaces the old one only if it has printed that text.
prepare_commands() (
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
  quick=("$java" -XX:TieredStopAtLevel=1 -cp)
  "${quick[@]}" "$1/tidelog.jar" io.tidelog.cli.ArchivableParser "$1/tidelog.jar" "$1"/lib/picocli-*.jar "$1/new.jar" &&
    "${quick[@]}" "$1/new.jar" io.tidelog.cli.Tidelog --help >"$1/new.txt" &&
    mv -f "$1/new.jar" "$1/tidelog.jar" && mv "$1/new.txt" "$1/help.txt"
)

# name_archives DIRECTORY IDENTITY: an archive fits one set of jars, one Java and some of its options.
# There are four, since the JVM loads every class in one: for a single node, for a node of a cluster,
# for verify, and for the rest.
name_archives() {
  local key=${java_build//[^A-Za-z0-9.]/_} sum
  hash_text "$2$archive_options"
  serve_archive=$1/serve-$key-$sum.aot
  cluster_archive=$1/cluster-$key-$sum.aot
  verify_archive=$1/verify-$key-$sum.aot
  tools_archive=$1/tools-$key-$sum.aot
}

# Sets sum to the 32-bit FNV-1a hash of a text. A pipe to cksum would cost three processes.
hash_text() {
  local LC_ALL=C i byte
  sum=2166136261
  for ((i = 0; i < ${#1}; i++)); do
    printf -v byte %d "'${1:i:1}"
    sum=$(((sum ^ (byte & 255)) * 16777619 & 0xffffffff))
  done
}

# Like name_archives, for a package. The JVM rejects an archive if the modification time of a jar has changed.
name_package_archives() {
  local build
  read -r build <"$app/build-id"
  name_archives "$1" "$build $(date -r "$app/tidelog.jar" +%s) $2"
  # Cached machine code could use instructions that another machine's processor lacks.
  training_options+=(-XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching)
}

# The same for the archives that a package brings along, which were created at another path.
name_bundled_archives() {
  name_package_archives "$app" bundled
  # The JVM resolves a jar's path from training again for every class if that path no longer exists.
  # This path leads to the jars wherever the package is.
  if [ -d /proc/self/fd ]; then
    exec 7<"$app"
    training_app=/proc/self/fd/7
  fi
}

# create_archives DIRECTORY: a broker runs, the other commands use it, and verify checks its data.
# The caller holds the directory's lock. The archive for serve appears last and marks the set complete.
create_archives() {
  [ ! -e "$serve_archive" ] || return 0
  local log=$1/rehearsal.log scene broker address name
  say "creating class archives for faster startup (once per build) ..."
  prepare_training "$1"
  start_training_broker serve --listen 127.0.0.1:0
  (train tools "$address" "$scene/data") >>"$log" 2>&1 || rm -f "$scene/tools"
  stop_training_broker serve
  (train verify "$scene/data") >>"$log" 2>&1 || rm -f "$scene/verify"

  for name in tools verify serve; do keep_archive $name >>"$log" 2>&1; done
  rm -rf "$scene"
  [ -s "$serve_archive" ] || say "could not create the class archives (log: $log); Tidelog works, but starts more slowly"
}

# create_cluster_archive DIRECTORY: the same for a node of a cluster, which only some users run.
create_cluster_archive() {
  [ ! -e "$cluster_archive" ] || return 0
  local log=$1/rehearsal.log scene broker address
  say "creating the class archive for a node of a cluster (once per build) ..."
  prepare_training "$1"
  start_training_broker cluster
  "$java" "${training_options[@]}" -XX:TieredStopAtLevel=1 -cp "$app/tidelog.jar" \
    io.tidelog.cli.Rehearsal tools "$address" "$scene/data" >>"$log" 2>&1 || true
  stop_training_broker cluster
  keep_archive cluster >>"$log" 2>&1
  rm -rf "$scene"
  [ -s "$cluster_archive" ] || say "could not create it (log: $log); the node works, but starts more slowly"
}

# prepare_training DIRECTORY: sets scene to a new temporary directory, and empties the log.
prepare_training() {
  # The user's settings and credentials are not meant for this broker.
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS CLUSTER_ID "${!KAFKA_@}" "${!TIDELOG_@}"
  # Left by a launcher that was killed.
  rm -rf "$1"/rehearsal-*
  scene=$(mktemp -d "$1/rehearsal-XXXXXX")
  : >"$log"
}

# start_training_broker NAME OPTION...: sets broker to its process id, and address when it is ready.
start_training_broker() {
  local ready=''
  : >"$scene/ready"
  # The broker ends when its standard input does, so it cannot outlive this shell.
  mkfifo "$scene/alive"
  train "$@" --data "$scene/data" --set group.initial.rebalance.delay.ms=0 \
    <"$scene/alive" >"$scene/ready" 2>>"$log" &
  broker=$!
  exec 8>"$scene/alive"
  while [ -z "$ready" ] && kill -0 "$broker" 2>/dev/null; do
    sleep 0.1
    read -r ready <"$scene/ready" || true
  done
  ready=${ready#*ready at }
  address=${ready%%,*}
}

stop_training_broker() {
  kill "$broker" 2>/dev/null || true
  wait "$broker" 2>/dev/null || rm -f "$scene/$1"
  exec 8>&-
}

# runs_cluster_node ARGUMENT...: whether this command line seems to start a node of a cluster.
# It only selects an archive, so a wrong guess costs no more than startup time and memory.
runs_cluster_node() {
  if [ -z "$is_cluster_node" ]; then
    is_cluster_node=no
    if has_cluster_settings "$@"; then is_cluster_node=yes; fi
  fi
  [ $is_cluster_node = yes ]
}

has_cluster_settings() {
  [ "${1:-}" = serve ] || return 1
  local nl=$'\n' argument settings='' text
  shift
  for argument in "$@"; do
    text=${argument#--set=}
    argument=${argument#--config=}
    if [ "$argument" = --env ]; then
      text="process.roles=${KAFKA_CFG_PROCESS_ROLES:-${KAFKA_PROCESS_ROLES:-}}
        controller.quorum.voters=${KAFKA_CFG_CONTROLLER_QUORUM_VOTERS:-${KAFKA_CONTROLLER_QUORUM_VOTERS:-}}
        controller.quorum.bootstrap.servers=${KAFKA_CFG_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS:-${KAFKA_CONTROLLER_QUORUM_BOOTSTRAP_SERVERS:-}}"
    elif [ -f "$argument" ] && [ -r "$argument" ] && [[ $argument != /dev/* ]]; then
      # Never a pipe, which can be read only once.
      read -r -d '' -n 65536 text <"$argument" || true
    fi
    settings+=$nl$text$nl
  done
  local is=' *[=:] *'
  local quorum="controller\.quorum\.(voters|bootstrap\.servers)${is}[^$nl]*,"
  local role="process\.roles$is(broker|controller)[[:space:]]*$nl"
  local flag="(tidelog\.cluster|controller\.quorum\.auto\.join)\.enable${is}true"
  local pattern="$nl *($quorum|$role|$flag)"
  [[ $settings =~ $pattern ]]
}

# train NAME ARGUMENT...: becomes a JVM that records the classes it loads in $scene/NAME.
train() {
  local how=("${training_options[@]}" -XX:AOTMode=record "-XX:AOTConfiguration=$scene/$1")
  # Profiles of so short a run make each start compile early what it hardly needs.
  if [ "$java_version" -eq 25 ]; then how+=(-XX:+UnlockDiagnosticVMOptions -XX:-AOTRecordTraining); fi
  exec "$java" "${how[@]}" -cp "${training_app:-$app}/tidelog.jar" io.tidelog.cli.Rehearsal "$@"
}

# Makes an AOT cache from a recording, and moves it into place.
# An archive that cannot be made becomes an empty file, so that it is not tried at every start.
keep_archive() {
  local made=$scene/$1.aot target=$1_archive
  "$java" "${training_options[@]}" -XX:AOTMode=create "-XX:AOTConfiguration=$scene/$1" "-XX:AOTCache=$made" \
    -cp "${training_app:-$app}/tidelog.jar" || rm -f "$made"
  # The JVM does not verify an archive's contents, so a power cut must not leave half of one.
  sync "$made" || true
  mv -f "$made" "${!target}" || : >"${!target}"
}
