#!/usr/bin/env bash
# Signals the nodes that this package's kafka-server-start.sh has started. It does not wait for them.
set -eu

start=$(dirname "$(readlink -f "${BASH_SOURCE[0]}")")/kafka-server-start.sh
role='' node=''
for option; do
  case $option in
    --process-role=*) role=${option#*=} ;;
    --node-id=*) node=${option#*=} ;;
    *) echo "Usage: $0 [--process-role=ROLE] [--node-id=ID]" >&2 && exit 1 ;;
  esac
done

# setting_of FILE NAME
setting_of() { sed -n "s/^[[:space:]]*$2[[:space:]]*=//p" "$1" | tail -n 1 | tr -d '[:space:]'; }

# As in Kafka, the id decides if both are given.
is_chosen() {
  if [ -n "$node" ]; then
    [ "$(setting_of "$1" node.id)" = "$node" ]
  else
    [[ -z $role || $(setting_of "$1" process.roles) = "$role" ]]
  fi
}

list_processes() {
  local directory
  if command -v ps >/dev/null; then ps -A -ww -o pid= -o args= && return; fi
  for directory in /proc/[0-9]*; do
    echo "${directory#/proc/} $(tr '\0' ' ' 2>/dev/null <"$directory/cmdline")"
  done
}

ids=()
pattern=' -Dtidelog\.script=([^ ]+) -Dtidelog\.script\.settings=([^ ]+) .* io\.tidelog\.cli\.Tidelog serve '
while read -r id arguments; do
  [[ $arguments =~ $pattern ]] || continue
  script=${BASH_REMATCH[1]//%20/ } file=${BASH_REMATCH[2]//%20/ }
  if [ "$script" -ef "$start" ] && is_chosen "$file"; then ids+=("$id"); fi
done < <(list_processes)
if [ ${#ids[@]} = 0 ]; then
  echo "No kafka server to stop"
  exit 1
fi
kill -s "${SIGNAL:-TERM}" "${ids[@]}"
