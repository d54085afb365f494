# shellcheck shell=bash disable=SC2034 # the launcher's files share their variables
# Sizes the heap and the direct memory to the machine or container. On Linux it starts no process.

# size_memory ROOT: sets heap_mib and direct_mib from the /proc and /sys below ROOT.
# A machine keeps most of its memory for the page cache; a container's limit is meant for the broker.
size_memory() {
  local machine_mib=1024 container_mib='' kib bytes
  if [ -r "$1/proc/meminfo" ]; then
    read -r _ kib _ <"$1/proc/meminfo"
    machine_mib=$((kib / 1024))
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

# Sets container_mib to the lowest memory limit of this process's cgroup and its ancestors, if that
# is below machine_mib.
find_container_limit() {
  local controllers path directory file bytes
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
      case $path in */*) path=${path%/*} ;; *) break ;; esac
    done
  done <"$1/proc/self/cgroup"
}
