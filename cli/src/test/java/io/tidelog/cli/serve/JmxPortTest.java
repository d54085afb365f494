package io.tidelog.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.management.Attribute;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnector;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@SuppressWarnings("BanJNDI") // It connects only to its own port.
class JmxPortTest {
  @Test
  void a_secured_node_opens_it_only_on_loopback_and_only_for_reading() throws Exception {
    int port = Ports.free();
    JMXServiceURL url =
        new JMXServiceURL("service:jmx:rmi:///jndi/rmi://127.0.0.1:" + port + "/jmxrmi");
    try (JmxPort opened = JmxPort.open("" + port, null, /* isSecured= */ true);
        JMXConnector connector = JMXConnectorFactory.connect(url)) {
      assertThat(opened.describe()).contains("open on 127.0.0.1 for reading, without a login");
      assertThatThrownBy(() -> new Socket("127.0.0.2", port).close())
          .isInstanceOf(IOException.class);

      MBeanServerConnection server = connector.getMBeanServerConnection();
      ObjectName memory = new ObjectName("java.lang:type=Memory");
      assertThat(server.queryNames(new ObjectName("java.lang:*"), null)).contains(memory);
      assertThat(server.getMBeanInfo(memory).getAttributes()).isNotEmpty();
      assertThat(server.getAttributes(memory, new String[] {"HeapMemoryUsage"})).hasSize(1);
      assertThatThrownBy(() -> server.invoke(memory, "gc", null, null))
          .hasMessageContaining("only reads");
      assertThatThrownBy(() -> server.unregisterMBean(memory)).hasMessageContaining("only reads");
      assertThatThrownBy(() -> server.setAttribute(memory, new Attribute("Verbose", false)))
          .isInstanceOfAny(SecurityException.class, IOException.class);

      assertThatThrownBy(() -> JmxPort.open("" + port, "127.0.0.1", true))
          .hasMessageContaining("Cannot open JMX port " + port);
    }
    assertThatThrownBy(() -> JmxPort.open("tcp://x", null, true))
        .isInstanceOf(CommandException.class);
  }

  @Test
  void an_authorizer_or_one_listener_with_a_login_makes_a_node_secured() {
    assertThat(BrokerInternals.isSecured(BrokerSettings.defaults())).isFalse();
    for (Map<String, String> settings :
        List.of(
            Map.of("authorizer.class.name", "com.example.Rules"),
            Map.of(
                "listeners", "PLAINTEXT://127.0.0.1:0,SASL_PLAINTEXT://127.0.0.1:0",
                "sasl.enabled.mechanisms", "SCRAM-SHA-256"))) {
      assertThat(BrokerInternals.isSecured(BrokerSettings.of(settings))).isTrue();
    }
  }

  @Test
  void options_that_the_nodes_own_port_would_ignore_keep_it_closed() {
    Properties options = new Properties();
    options.setProperty("com.sun.management.jmxremote", "");
    options.setProperty("com.sun.management.jmxremote.host", "0.0.0.0");
    assertThat(ServedJmx.asksForProtection(options)).isFalse();
    options.setProperty("com.sun.management.jmxremote.password.file", "/passwords");
    assertThat(ServedJmx.asksForProtection(options)).isTrue();
  }

  @Test
  void the_logged_port_is_that_of_the_management_file_with_the_system_properties_over_it(
      @TempDir Path directory) throws IOException {
    String jmx = "com.sun.management.jmxremote.";
    Path file = directory.resolve("management.properties");
    Files.write(file, List.of(jmx + "port=9999", jmx + "authenticate=true"));
    Properties system = new Properties();
    system.setProperty("com.sun.management.config.file", file.toString());
    system.setProperty(jmx + "authenticate", "false");
    assertThat(ServedJmx.optionsOfJdk(system))
        .containsEntry(jmx + "port", "9999")
        .containsEntry(jmx + "authenticate", "false");
  }

  @Test
  void serve_names_the_variables_that_only_kafkas_scripts_read() {
    Map<String, String> unit = Map.of("KAFKA_OPTS", "-Da=b", "JMX_PORT", "9999");
    assertThat(KafkaVariables.warnings(unit))
        .singleElement()
        .asString()
        .contains("Ignoring KAFKA_OPTS, JMX_PORT");
    Map<String, String> script =
        Map.of("JMX_PORT", "9999", "KAFKA_LOG4J_OPTS", "-Dx", KafkaVariables.APPLIED, "true");
    assertThat(KafkaVariables.warnings(script))
        .singleElement()
        .asString()
        .contains("TIDELOG_LOG_LEVEL");
  }

  @Test
  void serve_names_the_variables_with_its_prefix_that_nothing_reads() {
    Map<String, String> variables =
        Map.of(
            "TIDELOG_DURABILITY", "fsync",
            "TIDELOG_HEAP_OPTS", "-Xmx1g",
            "TIDELOG_HEAP", "1g",
            "TIDELOG_BIN", "/opt/tidelog/bin/tidelog",
            "TIDELOG_PORT", "tcp://10.0.0.1:9092",
            "TIDELOG_SERVICE_HOST", "10.0.0.1",
            "KAFKA_GC_LOG_OPTS", "-Xlog:gc");
    assertThat(KafkaVariables.warnings(variables))
        .satisfiesExactly(
            line -> assertThat(line).startsWith("Ignoring KAFKA_GC_LOG_OPTS."),
            line ->
                assertThat(line).startsWith("Ignoring TIDELOG_DURABILITY, TIDELOG_HEAP_OPTS in"));
  }

  @Test
  void no_variable_of_the_commands_and_scripts_is_called_unknown() throws IOException {
    Map<String, String> variables = new HashMap<>();
    for (String sources : List.of("src/main", "../dist/package/bin", "../dist/container")) {
      try (Stream<Path> files = Files.walk(Path.of(sources))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          Pattern.compile("\\bTIDELOG_[A-Z_]*[A-Z]\\b")
              .matcher(Files.readString(file, StandardCharsets.ISO_8859_1))
              .results()
              .forEach(name -> variables.put(name.group(), "1"));
        }
      }
    }
    assertThat(variables).containsKey("TIDELOG_HEAP");
    assertThat(KafkaVariables.warnings(variables)).as("add it to KafkaVariables").isEmpty();
  }
}
