# shellcheck shell=bash
# Turns the variables of Kafka's scripts into Tidelog's. For kafka-server-start.sh and the image.

# apply_kafka_variables: the user's own TIDELOG_JAVA_OPTS come last, so they win.
apply_kafka_variables() {
  local jmx=com.sun.management.jmxremote port=${JMX_PORT:-} own ours=''
  own="${KAFKA_HEAP_OPTS:-} ${KAFKA_JVM_PERFORMANCE_OPTS:-} ${KAFKA_JMX_OPTS:-} ${KAFKA_OPTS:-} ${TIDELOG_JAVA_OPTS:-}"
  case "$own ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-}" in
    *-D$jmx.authenticate=* | *-D$jmx.ssl=* | *-D$jmx.password.file=* | *-D$jmx.login.config=* | *-Dcom.sun.management.config.file=*)
      # The user has chosen the protection, and the JDK opens the port. Its default asks for a login.
      [ -z "$port" ] || ours="-D$jmx.port=$port"
      [[ -z $port || $own == *-D$jmx.rmi.port=* ]] || ours+=" -D$jmx.rmi.port=$port"
      [[ -n ${KAFKA_JMX_OPTS:-} || $own == *management.config.file=* || $ours$own != *-D$jmx.port=* ]] || ours+=" -D$jmx.ssl=false"
      ;;
    *)
      # Kafka's default has no login. The node opens the port, because it knows whether it is secured.
      [ -z "$port" ] || ours="-Dtidelog.jmx.port=$port"
      own=${own//-D$jmx.port=/-Dtidelog.jmx.port=}
      ;;
  esac
  export TIDELOG_JAVA_OPTS="$ours $own" TIDELOG_KAFKA_SCRIPT=true
}
