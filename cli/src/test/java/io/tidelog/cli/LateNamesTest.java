package io.tidelog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.testkit.ChildJvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.kafka.common.config.provider.FileConfigProvider;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whether the shipped systemd unit restarts a node that rejects a setting. No name resolves. */
class LateNamesTest {
  private static final Path UNIT = Path.of("../dist/package/share/systemd/tidelog.service");

  @TempDir Path directory;

  @ParameterizedTest
  @CsvSource({
    "tidelog.metrics.address=late.test:9404, true",
    "max.connections.per.ip.overrides=late.test:5, true",
    "advertised.listeners=PLAINTEXT://:9092, true",
    "num.partitions=${file:not-mounted-yet:count}, true",
    "tidelog.metrics.address=[zz]:9404, false",
    "max.connections.per.ip.overrides=300.0.0.1:5, false",
    "config.providers.file.class=no.Such, false"
  })
  void systemd_restarts_the_node_only_if_the_setting_may_work_later(
      String setting, boolean isRestarted) throws Exception {
    Path hosts = Files.writeString(directory.resolve("hosts"), "");
    Path settings =
        Files.write(
            directory.resolve("server.properties"),
            List.of(
                "listeners=PLAINTEXT://127.0.0.1:0",
                "config.providers=file",
                "config.providers.file.class=" + FileConfigProvider.class.getName()));
    Process serve =
        new ProcessBuilder(
                ChildJvm.command(
                    "-Djdk.net.hosts.file=" + hosts,
                    Tidelog.class.getName(),
                    "serve",
                    settings.toString(),
                    "--set",
                    setting))
            .directory(directory.toFile())
            .start();
    try {
      assertThat(serve.inputReader(UTF_8).readLine()).as("the ready line").isNull();
      assertThat(serve.errorReader(UTF_8).lines())
          .anyMatch(line -> line.contains("[invalid-setting]"));
      assertThat(isRestartedAfter(serve.waitFor())).isEqualTo(isRestarted);
    } finally {
      serve.destroyForcibly();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"console --dir data", "schemas serve -b BROKER"})
  void a_tool_reports_a_misspelt_host_as_wrong_usage(String command) throws Exception {
    Path hosts = Files.writeString(directory.resolve("hosts"), "");
    Map<String, String> settings =
        Map.of(
            "log.dirs",
            directory.resolve("data").toString(),
            "listeners",
            "PLAINTEXT://127.0.0.1:0");
    try (Broker broker = Broker.start(BrokerSettings.of(settings))) {
      List<String> line =
          new ArrayList<>(
              ChildJvm.command("-Djdk.net.hosts.file=" + hosts, Tidelog.class.getName()));
      line.addAll(List.of(command.replace("BROKER", "127.0.0.1:" + broker.port()).split(" ", -1)));
      line.addAll(List.of("--listen", "misspelt.test:8080"));
      Process tool = new ProcessBuilder(line).directory(directory.toFile()).start();
      try {
        assertThat(tool.errorReader(UTF_8).lines())
            .anyMatch(each -> each.contains("the host name cannot be resolved"));
        assertThat(tool.waitFor()).isEqualTo(2);
      } finally {
        tool.destroyForcibly();
      }
    }
  }

  private static boolean isRestartedAfter(int exitCode) throws Exception {
    Properties unit = new Properties();
    try (var text = Files.newBufferedReader(UNIT)) {
      unit.load(text);
    }
    return exitCode != 0
        && !List.of(unit.getProperty("RestartPreventExitStatus").split(" ", -1))
            .contains("" + exitCode);
  }
}
