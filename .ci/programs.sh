# shellcheck shell=bash
# Installs the programs that tests and checks need. ./dev sources this file, in the root of the checkout.

# The Debian packages that are needed and could not be installed.
missing=''

# Installs a package of which the tests need only the programs: without the services that it
# recommends, and with its own service neither running nor enabled.
install_without_service() {
  DEBIAN_FRONTEND=noninteractive SYSTEMD_OFFLINE=1 apt-get -qq install -y --no-install-recommends "$1" || return
  systemctl disable "$1" 2>/dev/null || update-rc.d "$1" disable 2>/dev/null || true
  service "$1" stop 2>/dev/null || true
}

# install_each PACKAGE...: a name that ends in ":service" gets install_without_service.
install_each() {
  local package plain=()
  for package; do
    case $package in
      *:service) install_without_service "${package%:service}" || return ;;
      *) plain+=("$package") ;;
    esac
  done
  [ ${#plain[@]} -eq 0 ] || DEBIAN_FRONTEND=noninteractive apt-get -qq install -y "${plain[@]}"
}

# Reads lines of a Debian package and the command or file that shows it is installed. As root on
# Debian, installs the missing ones; otherwise adds them to $missing.
install_packages() {
  local absent=() package command
  while read -r package command _; do
    case $package in '' | \#*) continue ;; esac
    [ -e "$command" ] || command -v "$command" >/dev/null || absent+=("$package")
  done
  [ ${#absent[@]} -gt 0 ] || return 0
  if [ "$(id -u)" = 0 ] && command -v apt-get >/dev/null; then
    say "installing ${absent[*]%:service}"
    { apt-get -qq update && install_each "${absent[@]}"; } >/dev/null && return 0
    say "apt-get could not install them"
  fi
  missing="$missing ${absent[*]%:service}"
}

# The clients that the tests run besides Java's. A test is skipped if its client is missing.
install_clients() {
  local pinned=it/src/test/node installed=it/target/node
  install_packages <it/debian-packages
  command -v npm >/dev/null || return 0
  mkdir -p $installed
  cp $pinned/*.mjs $installed/
  cmp -s $pinned/package-lock.json $installed/installed.json && return 0
  say "installing the Node clients"
  rm -f $installed/installed.json
  cp $pinned/package.json $pinned/package-lock.json $installed/
  if npm ci --prefix $installed --include=dev --ignore-scripts --no-audit --no-fund --loglevel=error >/dev/null; then
    cp $pinned/package-lock.json $installed/installed.json
  else
    say "npm could not install what $pinned/package-lock.json lists"
  fi
}

# install_programs DIRECTORY PACKAGE...: from conda-forge, onto the PATH.
install_programs() {
  PATH=$PWD/$1/bin:$PATH
  if [ -e "$1/installed" ] || ! command -v micromamba >/dev/null; then return 0; fi
  say "installing ${*:2}"
  rm -rf "$1"
  if micromamba create --yes --quiet --prefix "$PWD/$1" --override-channels --channel conda-forge "${@:2}" >/dev/null; then
    touch "$1/installed"
  else
    say "micromamba could not install them"
  fi
}

# SeaweedFS. The tests that need an S3 server are skipped if it is missing.
install_s3_server() { install_programs it/target/seaweedfs seaweedfs=4.18; }

install_helm() { install_programs it/target/helm kubernetes-helm=4.2.0; }

# In a subshell, so that this Python stays off the PATH.
install_newest_python_client() (
  install_programs it/target/python python=3.12 python-confluent-kafka=2.14 fastavro protobuf jsonschema httpx \
    cachetools authlib attrs orjson googleapis-common-protos pyrsistent
)
