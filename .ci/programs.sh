# shellcheck shell=bash
# Installs the programs that tests and checks need. ./dev sources this file, in the root of the checkout.

# The Debian packages that are needed and could not be installed.
missing=''

# Installs a package of which the tests need only the programs: without the services that it
# recommends, and with its own service neither running nor enabled.
install_without_service() {
  DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1 apt-get -qq -o DPkg::Lock::Timeout=300 install -y --no-install-recommends "$1" || return
  systemctl disable "$1" 2>/dev/null || update-rc.d "$1" disable 2>/dev/null || true
  service "$1" stop 2>/dev/null || true
}

# install_each PACKAGE...: a name that ends in ":service" gets install_without_service. Options go to apt-get.
install_each() {
  local package plain=()
  for package; do
    case $package in
      *:service) install_without_service "${package%:service}" || return ;;
      *) plain+=("$package") ;;
    esac
  done
  [ ${#plain[@]} -eq 0 ] || DEBIAN_FRONTEND=noninteractive apt-get -qq -o DPkg::Lock::Timeout=300 install -y "${plain[@]}"
}

# Reads lines of a Debian package and the command or file that shows it is installed. As root on
# Debian, installs the missing ones; otherwise adds them to $missing. Its arguments are options of apt-get.
# shellcheck disable=SC2120 # most callers have none
install_packages() {
  local absent=() package command
  while read -r package command _; do
    case $package in '' | \#*) continue ;; esac
    [ -e "$command" ] || command -v "$command" >/dev/null || absent+=("$package")
  done
  [ ${#absent[@]} -gt 0 ] || return 0
  if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    say "installing ${absent[*]%:service}"
    { apt-get -qq update && install_each "$@" "${absent[@]}"; } >/dev/null && return 0
    say "apt-get could not install them"
  fi
  missing="$missing ${absent[*]%:service}"
}

# with_helpers FILES: these test files, and the other test sources of their modules that they name, directly or not.
with_helpers() {
  local module
  for module in $(modules_of "$1" | tr , ' '); do
    find "$module/src/test/java" -name '*.java' | SELECTED=$1 awk '
      BEGIN { split(ENVIRON["SELECTED"], files, "\n"); for (i in files) is_selected[files[i]] = 1 }
      $0 in is_selected { queue[count++] = $0; next }
      { name = $0; gsub(/.*\/|[.]java$/, "", name); unread[name] = unread[name] " " $0 }
      END {
        for (next_file = 0; next_file < count; next_file++) {
          print (file = queue[next_file])
          while ((getline line <file) > 0) {
            if (line ~ /^ *(\/?[*]|\/\/)/) continue
            for (w = split(line, words, /[^A-Za-z0-9_]+/); w > 0; w--) if (words[w] in unread) {
              for (i = split(unread[words[w]], files, " "); i > 0; i--) queue[count++] = files[i]
              delete unread[words[w]]
            }
          }
          close(file)
        }
      }'
  done
}

# install_tools_for FILES: installs what these test files ask for. A test is skipped if its tool is missing.
install_tools_for() {
  local asked
  asked=$(with_helpers "$1" | xargs grep -ohF -f <(awk '!/^#/ { print $3 }' it/debian-packages) \
    -e S3Server.isInstalled -e site/build -e Prerequisite.NODE -e target/node/serializers -e Prerequisite.HELM -e target/python/ /dev/null | sort -u)
  [ -n "$asked" ] || return 0
  # Chromium recommends a desktop, with daemons for printing and mDNS.
  install_packages --no-install-recommends < <(grep -F "$asked" it/debian-packages)
  [[ $asked != *Prerequisite.NODE* ]] || install_node_clients
  [[ $asked != *target/node/serializers* ]] || install_node_serializers
  [[ $asked != *site/build* ]] || install_site_tools
  [[ $asked != *S3Server* ]] || install_s3_server
  [[ $asked != *Prerequisite.HELM* ]] || install_helm
  [[ $asked != *target/python/* ]] || install_newest_python_client
}

# Debian's Node.js is too old, so nothing installs one.
has_node() { .ci/require-node 2>/dev/null; }

# install_with_npm NAME PINNED INSTALLED: the packages of PINNED/package-lock.json. INSTALLED/installed.json shows the success.
install_with_npm() {
  if ! has_node || cmp -s "$2/package-lock.json" "$3/installed.json"; then return 0; fi
  say "installing $1"
  mkdir -p "$3"
  rm -f "$3/installed.json"
  cp "$2/package.json" "$2/package-lock.json" "$3/"
  if npm ci --prefix "$3" --include=dev --ignore-scripts --no-audit --no-fund --loglevel=error >/dev/null; then
    cp "$2/package-lock.json" "$3/installed.json"
  else
    say "npm could not install what $2/package-lock.json lists"
  fi
}

install_node_clients() {
  mkdir -p it/target/node
  cp it/src/test/node/*.mjs it/target/node/
  install_with_npm 'the Node clients' it/src/test/node it/target/node
}

# They bring the SDKs of three clouds, and no test of the gate needs them.
install_node_serializers() { install_with_npm 'the Node serializers' it/src/test/node/serializers it/target/node/serializers; }

install_site_tools() {
  local installed=site/node_modules/installed.json
  if ! has_node || cmp -s site/package-lock.json $installed; then return 0; fi
  say "installing VitePress"
  rm -f $installed
  if npm ci --prefix site --ignore-scripts --no-audit --no-fund --loglevel=error >/dev/null; then
    cp site/package-lock.json $installed
  else
    say "npm could not install what site/package-lock.json lists"
  fi
}

# install_programs DIRECTORY PACKAGE...: from conda-forge, onto the PATH. A change of the packages installs them again.
install_programs() {
  PATH=$PWD/$1/bin:$PATH
  if [ "$(cat "$1/installed" 2>/dev/null)" = "${*:2}" ] || ! command -v micromamba >/dev/null; then return 0; fi
  say "installing ${*:2}"
  rm -rf "$1"
  if micromamba create --yes --quiet --prefix "$PWD/$1" --override-channels --channel conda-forge "${@:2}" >/dev/null; then
    echo "${*:2}" >"$1/installed"
  else
    say "micromamba could not install them"
  fi
}

# SeaweedFS. The tests that need an S3 server are skipped if it is missing.
install_s3_server() { install_programs it/target/seaweedfs seaweedfs=4.18; }

install_helm() { install_programs it/target/helm kubernetes-helm=4.2.0; }

install_ruff() { install_programs it/target/ruff ruff=0.16.9; }

# shellcheck disable=SC2034 # for ./dev
flit_is_missing='the wheel needs a Python with flit_core; run sudo apt-get install flit, or pip install flit_core'

# Exports PYTHON, a Python that can build the wheel. Fails if there is none.
install_flit() {
  export PYTHON=${PYTHON:-python3}
  ! "$PYTHON" -c 'import flit_core' 2>/dev/null || return 0
  install_packages < <(grep '^flit ' it/debian-packages)
  PYTHON=/usr/bin/python3
  "$PYTHON" -c 'import flit_core' 2>/dev/null
}

# In a subshell, so that this Python stays off the PATH. conda-forge has the client for no later Python.
install_newest_python_client() (
  install_programs it/target/python python=3.13 python-confluent-kafka=2.14 fastavro protobuf jsonschema httpx \
    cachetools authlib attrs orjson googleapis-common-protos pyrsistent
)
