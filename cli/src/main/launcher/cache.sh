# shellcheck shell=bash disable=SC2034,SC2154 # the launcher's files share their variables
# Keeps a package's class archives in the user's cache directory. An archive is code that the JVM
# runs, so nobody else may be able to replace it.

# Sets cache to the physical path of the directory. Fails if there is none that is safe to use.
find_cache() {
  local directory
  case ${XDG_CACHE_HOME:-} in
    /*) cache=$XDG_CACHE_HOME/tidelog ;;
    *) case ${HOME:-} in /*) [ -d "$HOME" ] && cache=$HOME/.cache/tidelog || return 1 ;; *) return 1 ;; esac ;;
  esac
  if [ ! -d "$cache" ]; then
    # Under sudo, HOME may be another user's. A directory of root's in there would lock that user out.
    directory=$cache
    until [ -e "${directory:-/}" ]; do directory=${directory%/*}; done
    [ -O "${directory:-/}" ] || [ -k "${directory:-/}" ] || return 1
    [ "$archive_mode" = create ] && (umask 077 && mkdir -p "$cache") 2>/dev/null || return 1
  fi
  cache=$(cd "$cache" 2>/dev/null && pwd -P) || return 1
  if [ ! -O "$cache" ] || [ -k "$cache" ]; then directory=$cache; else directory=$(open_to_others "$cache") || return 1; fi
  [ -n "$directory" ] || return 0
  say "starting without class archives, because another user can write to ${directory%%$'\n'*}; set XDG_CACHE_HOME to a private directory"
  return 1
}

# Prints those of a directory and its ancestors in which another user can replace our files.
open_to_others() {
  local directory=$1 chain=(/)
  while [ -n "$directory" ]; do
    chain=("$directory" "${chain[@]}")
    directory=${directory%/*}
  done
  find "${chain[@]}" -prune \( ! -user "$EUID" ! -user 0 -o \( -perm -020 -o -perm -002 \) ! -perm -1000 \) -print
}

# use_cache ARGUMENT...: names the archives in the cache, and creates those that are missing.
use_cache() {
  local archive
  serve_archive='' cluster_archive='' verify_archive='' tools_archive=''
  find_cache || return 0
  name_package_archives "$cache" "$app $java"
  if [ ! -e "$serve_archive" ] && [ "$archive_mode" = create ] && [ -w "$cache" ]; then
    run_exclusively "$cache/lock" fill_cache
  fi
  if [ ! -e "$cluster_archive" ] && [ "$archive_mode" = create ] && [ -w "$cache" ] && runs_cluster_node "$@"; then
    run_exclusively "$cache/lock" add_cluster_archive
  fi
  # Another user may have left a file here while the directory was open.
  for archive in serve_archive cluster_archive verify_archive tools_archive; do
    [ -O "${!archive}" ] || printf -v $archive ''
  done
}

fill_cache() {
  umask 077
  # Each version and each Java adds archives, so old ones are removed.
  find "$cache" -maxdepth 1 -type f \( -name '*.aot' -o -name '*.jsa' \) -mtime +30 -exec rm -f {} +
  create_archives "$cache"
}

add_cluster_archive() {
  umask 077
  create_cluster_archive "$cache"
}
