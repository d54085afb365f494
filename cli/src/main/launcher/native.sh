# shellcheck shell=bash disable=SC2154 # the launcher's files share their variables
# Keeps the native code of snappy and zstd beside the jars. Otherwise each JVM copies it to the
# temporary directory, which may be read-only or mounted noexec. lz4 falls back to Java by itself.

# copy_built_jars TARGET APP: copies the jars of the last build to the absolute path APP.
# TARGET/lib also holds those of earlier builds, whose native code would not match.
copy_built_jars() (
  local jars
  mkdir -p "$2/lib" && cd "$1" || exit
  IFS=: read -r -a jars <<<"$(cat tidelog.built)"
  cp "${jars[@]}" "$2/lib/" && cp tidelog.jar "$2/"
)

# unpack_native_libraries APP: extracts the native code for Linux into APP/native. Needs a JDK.
unpack_native_libraries() (
  local snappy=org/xerial/snappy/native
  mkdir -p "$1/native" && cd "$1/native" || exit
  "$jdk/bin/jar" -J-XX:TieredStopAtLevel=1 -xf ../lib/snappy-java-*.jar \
    $snappy/Linux/{x86_64,aarch64}/ &&
    "$jdk/bin/jar" -J-XX:TieredStopAtLevel=1 -xf ../lib/zstd-jni-*.jar \
      linux/{amd64,aarch64}/ &&
    find . -type f -exec chmod a+rx {} +
)

# Adds the options that name this platform's libraries. On a noexec mount the test for -x fails, and
# the temporary directory is used after all.
use_native_libraries() {
  local snappy zstd library
  case $OSTYPE/$HOSTTYPE in
    linux/x86_64 | linux-gnu/x86_64) snappy=Linux/x86_64 zstd=linux/amd64 ;;
    linux/aarch64 | linux-gnu/aarch64) snappy=Linux/aarch64 zstd=linux/aarch64 ;;
    *) return 0 ;;
  esac
  snappy=$app/native/org/xerial/snappy/native/$snappy
  if [ -x "$snappy/libsnappyjava.so" ]; then options+=("-Dorg.xerial.snappy.lib.path=$snappy"); fi
  for library in "$app/native/$zstd"/libzstd-jni-*.so; do
    if [ -x "$library" ]; then options+=("-DZstdNativePath=$library"); fi
  done
}
