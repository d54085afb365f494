# shellcheck shell=bash disable=SC2034,SC2154 # the launcher's files share their variables
# Sizes the heap and the direct memory to the machine or container, and chooses the collector.
# On Linux it starts no process.

# size_memory ROOT: sets heap_mib, direct_mib and processors from the /proc and /sys below ROOT.
# A machine keeps most of its memory for the page cache; a container's limit is meant for the broker.
size_memory() {
  local machine_mib=1024 container_mib='' kib bytes
  processors=1
  if [ -r "$1/proc/meminfo" ]; then
    read -r _ kib _ <"$1/proc/meminfo"
    machine_mib=$((kib / 1024))
    count_processors "$1"
    find_container_limit "$1"
  elif bytes=$(sysctl -n hw.memsize 2>/dev/null); then
    machine_mib=$((bytes >> 20))
  fi
  local memory_mib=${container_mib:-$machine_mib}
  heap_mib=$((memory_mib / 4))
  if [ -n "$container_mib" ] || [ "$heap_mib" -lt 256 ]; then
    # The JVM's code and threads, and the direct memory, need the other half.
    heap_mib=$((memory_mib / 2))
    if [ -z "$container_mib" ] && [ "$heap_mib" -gt 256 ]; then heap_mib=256; fi
  fi
  heap_mib=$((heap_mib > 4096 ? 4096 : heap_mib < 32 ? 32 : heap_mib))
  direct_mib=$((memory_mib / 4))
  direct_mib=$((direct_mib > 1024 ? 1024 : direct_mib < 16 ? 16 : direct_mib))
}

# choose_collector OPTIONS: sets collector, and the options for its sizes and its young generation.
# The last -Xmx of these options decides, or else heap_mib.
choose_collector() {
  local mib=$heap_mib last='.*-Xmx([0-9]+)([kKmMgGtT]?)'
  case ${TIDELOG_HEAP:-} in
    *[!0-9]*[!0-9]* | [!0-9]* | *[!0-9kKmMgG])
      say "TIDELOG_HEAP is \"$TIDELOG_HEAP\", expected a size such as 256m or 1g"
      exit 2
      ;;
  esac
  if [[ $1 =~ $last ]]; then
    mib=$((10#${BASH_REMATCH[1]}))
    case ${BASH_REMATCH[2]} in
      [tT]) mib=$((mib << 20)) ;;
      [gG]) mib=$((mib << 10)) ;;
      [kK]) mib=$((mib >> 10)) ;;
      '') mib=$((mib >> 20)) ;;
    esac
  fi
  if [ "$mib" -le 256 ]; then
    # It wastes least of a small heap, and collects all of that in a fraction of a second.
    collector='-XX:+UseSerialGC -XX:NewRatio=9' sizes='' young=''
    return
  fi
  # A collection stops all loops, and more processors fill the young generation sooner.
  local young_mib last_count='.*-XX:ActiveProcessorCount=([1-9][0-9]*)'
  if [[ $1 =~ $last_count ]]; then processors=${BASH_REMATCH[1]}; fi
  young_mib=$((processors > 16 ? 192 : 12 * processors))
  young_mib=$((young_mib > mib / 16 ? mib / 16 : young_mib))
  young_mib=$((young_mib < 48 ? 48 : young_mib))
  # After each marking the heap has 20 to 50 % of free space. Otherwise G1 doubles it whenever its
  # pauses take 1 % of the time, and fills that with garbage.
  collector=-XX:+UseG1GC young=-XX:MaxNewSize=${young_mib}m
  sizes="-Xms$((young_mib + 64))m -XX:MinHeapFreeRatio=20 -XX:MaxHeapFreeRatio=50 -XX:GCTimeRatio=1"
  # A later Java may drop an experimental option, and would not start with it.
  if [ "$java_version" -eq 25 ]; then sizes+=' -XX:+UnlockExperimentalVMOptions -XX:G1ExpandByPercentOfAvailable=0'; fi
}

# Sets processors to the number that this process may run on.
count_processors() {
  local status='' range
  if [ -r "$1/proc/self/status" ]; then read -r -d '' status <"$1/proc/self/status" || true; fi
  [[ $status =~ Cpus_allowed_list:[[:space:]]*([0-9,-]+) ]] || return 0
  processors=0
  for range in ${BASH_REMATCH[1]//,/ }; do processors=$((processors + ${range#*-} - ${range%-*} + 1)); done
}

# Sets container_mib to the lowest memory limit of this process's cgroup and its ancestors, if that
# is below machine_mib. Lowers processors to their CPU limit, with version 2 of cgroups.
find_container_limit() {
  local controllers path directory file bytes quota period
  [ -r "$1/proc/self/cgroup" ] || return 0
  while IFS=: read -r _ controllers path; do
    case ,$controllers, in
      ,,) directory=$1/sys/fs/cgroup file=memory.max ;;
      *,memory,*) directory=$1/sys/fs/cgroup/memory file=memory.limit_in_bytes ;;
      *) continue ;;
    esac
    while true; do
      bytes=''
      if [ -r "$directory$path/$file" ]; then read -r bytes <"$directory$path/$file" || true; fi
      case $bytes in
        '' | *[!0-9]*) ;;
        *) if [ $((bytes >> 20)) -lt "${container_mib:-$machine_mib}" ]; then container_mib=$((bytes >> 20)); fi ;;
      esac
      if [ -r "$directory$path/cpu.max" ] && read -r quota period <"$directory$path/cpu.max" && [ "$quota" != max ]; then
        quota=$(((quota + period - 1) / period))
        processors=$((quota < processors ? quota : processors))
      fi
      case $path in */*) path=${path%/*} ;; *) break ;; esac
    done
  done <"$1/proc/self/cgroup"
}
