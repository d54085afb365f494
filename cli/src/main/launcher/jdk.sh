# shellcheck shell=bash disable=SC2034 # what it sets is for those that source it
# Finds Java for ./tidelog, ./dev and a package's bin/tidelog. It reads the file "release" of each
# Java home, which is much faster than starting a JVM.

oldest_java=25

# Sets java_found (its number) and build_found of a Java home; fails if it is none.
read_release() {
  java_found='' build_found=''
  [ -x "$1/bin/java" ] && [ -r "$1/release" ] || return 1
  local line
  while IFS= read -r line; do
    case $line in
      JAVA_VERSION=*) java_found=${line#*=} ;;
      JAVA_RUNTIME_VERSION=*) build_found=${line#*=} ;;
    esac
  done <"$1/release"
  java_found=${java_found//[^0-9.]/}
  java_found=${java_found#1.} # Java 8 calls itself 1.8.
  java_found=${java_found%%.*}
  build_found=${build_found:-$java_found}
  [ -n "$java_found" ]
}

# Takes a Java home if it is newer than the one at hand. A JDK, which can build, is better than any
# that only runs.
consider() {
  read_release "$1" || return 0
  if [ "$java_found" -lt "$oldest_java" ]; then
    if [ "$java_found" -gt "${too_old_java:-0}" ]; then too_old_java=$java_found; fi
    return 0
  fi
  local is_jdk=''
  [ -x "$1/bin/javac" ] && is_jdk=yes
  if [ -n "$jdk" ] && [ -z "$is_jdk" ]; then return 0; fi
  if [ -z "$java" ] || [ "$java_found" -gt "$java_version" ] || { [ -n "$is_jdk" ] && [ -z "$jdk" ]; }; then
    java=$1/bin/java java_version=$java_found java_build=${build_found//\"/}
    if [ -n "$is_jdk" ]; then jdk=$1; fi
  fi
}

# Sets java, java_version, java_build and, if it can build too, jdk. JAVA_HOME comes first, then the
# newest of what is installed.
find_jdk() {
  java='' java_version=0 java_build='' jdk=''
  if [ -n "${JAVA_HOME:-}" ]; then
    consider "$JAVA_HOME"
    if [ -n "$java" ]; then return 0; fi
  fi
  local home on_path
  on_path=$(command -v java || true)
  # The usual links lead here, and each readlink costs a process.
  for home in /usr/lib/jvm/*; do
    if [ ! -L "$home" ] && [ "$home/bin/java" -ef "$on_path" ]; then on_path=$home/bin/java; fi
  done
  while [ -L "$on_path" ]; do
    home=$(readlink "$on_path")
    case $home in /*) on_path=$home ;; *) on_path=${on_path%/*}/$home ;; esac
  done
  case $on_path in */bin/java) consider "${on_path%/bin/java}" ;; esac
  for home in /usr/lib/jvm/* /Library/Java/JavaVirtualMachines/*/Contents/Home \
    /opt/homebrew/opt/openjdk*/libexec/openjdk.jdk/Contents/Home \
    /usr/local/opt/openjdk*/libexec/openjdk.jdk/Contents/Home "${HOME:-}"/.sdkman/candidates/java/*; do
    if [ -d "$home" ] && [ ! -L "$home" ]; then consider "$home"; fi
  done
  if [ -z "$java" ]; then
    # Also those later on the PATH. A version manager's shim is a script, so only the JVM knows its home.
    while IFS= read -r on_path; do
      consider "$("$on_path" -XshowSettings:properties -version 2>&1 </dev/null | sed -n 's/^ *java\.home = //p')"
    done < <(type -ap java)
  fi
  [ -n "$java" ]
}

require_jdk() {
  [ -n "$jdk" ] || give_up "$java is a JRE, but building Tidelog needs a JDK; $(how_to_get_java)."
}

# java_is_missing [ALTERNATIVE]: the sentence for a find_jdk that has failed.
# shellcheck disable=SC2120 # only a package has an alternative
java_is_missing() {
  local found='no Java was found in JAVA_HOME, on the PATH or in the standard install directories'
  [ -z "${too_old_java:-}" ] || found="the newest Java found is Java $too_old_java"
  echo "Tidelog needs Java $oldest_java or later, but $found; $(how_to_get_java)${1:+, or $1}."
}

how_to_get_java() {
  local package=openjdk-$oldest_java-jdk-headless
  if command -v apt-cache >/dev/null && apt-cache show "$package" >/dev/null 2>&1; then
    echo "install it with: sudo apt-get install $package"
  elif command -v dnf >/dev/null; then
    echo "install it with: sudo dnf install java-$oldest_java-openjdk-devel"
  elif command -v brew >/dev/null; then
    echo "install it with: brew install openjdk"
  else
    echo "get a JDK from https://adoptium.net and set JAVA_HOME to it"
  fi
}

# Ends the script unless mvn is on the PATH and new enough. Needs jdk.
require_maven() {
  local found='mvn is not on the PATH' version='Apache Maven (([0-9]+)[.]([0-9]+)[^[:space:]]*)'
  if command -v mvn >/dev/null; then
    # If Maven cannot even print its version, the build shows why.
    [[ $(JAVA_HOME=$jdk mvn -B --version 2>&1) =~ $version ]] || return 0
    [ $((BASH_REMATCH[2] * 1000 + BASH_REMATCH[3])) -lt 3010 ] || return 0
    found="this is Maven ${BASH_REMATCH[1]}"
  fi
  give_up "building Tidelog needs Maven 3.10 or later, but $found; get it from https://maven.apache.org/download.cgi and put its bin directory first on the PATH."
}

# log_build LOG COMMAND...: runs Maven with its output in the log, and reports every fourth module.
log_build() (
  set -o pipefail
  module='Building (.*) [^ ]+ +\[([0-9]+)/([0-9]+)]$'
  "${@:2}" 2>&1 | while IFS= read -r line || [ -n "$line" ]; do
    printf '%s\n' "$line"
    if [[ $line =~ $module ]] && [ $((BASH_REMATCH[2] % 4)) = 0 ]; then
      say "module ${BASH_REMATCH[2]} of ${BASH_REMATCH[3]}: ${BASH_REMATCH[1]}"
    fi
  done >"$1"
)
