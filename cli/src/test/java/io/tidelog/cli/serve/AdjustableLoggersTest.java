package io.tidelog.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.cli.Tidelog;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.Ports;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.AlterConfigOp.OpType;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

class AdjustableLoggersTest {
  private static final ConfigResource NODE =
      new ConfigResource(ConfigResource.Type.BROKER_LOGGER, "1");
  private static final String CHANGES = "io.tidelog.broker.LoggedChanges";

  @Test
  void a_logger_follows_its_nearest_ancestor_with_a_level() {
    AdjustableLoggers loggers = new AdjustableLoggers();
    Logger early = loggers.getLogger("a.b.Early");
    Map<String, String> atStartup = loggers.levels();

    loggers.setLevel("a.b", "FATAL");
    loggers.setLevel("root", "TRACE");
    assertThat(early.isErrorEnabled()).isFalse();
    assertThat(loggers.getLogger("a.Late").isTraceEnabled()).isTrue();
    assertThat(loggers.getLogger("software.amazon.Signer").isDebugEnabled()).isFalse();
    assertThat(loggers.levels())
        .containsEntry("a.b.Early", "FATAL")
        .containsEntry("io.tidelog", atStartup.get("io.tidelog"))
        .containsKeys("kafka", "kafka.authorizer.logger");

    loggers.resetLevel("a.b");
    assertThat(early.isTraceEnabled()).isTrue();
  }

  @Test
  void a_client_changes_what_a_running_node_logs(@TempDir Path directory) throws Exception {
    String address = "127.0.0.1:" + Ports.free();
    Path log = directory.resolve("log");
    Process node =
        new ProcessBuilder(
                ChildJvm.command(
                    Tidelog.class.getName(),
                    "serve",
                    "--data",
                    directory.resolve("data").toString(),
                    "--listen",
                    address,
                    "--log-level",
                    "warn"))
            .redirectError(log.toFile())
            .start();
    try {
      assertThat(node.inputReader(StandardCharsets.UTF_8).readLine()).contains(address);
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
        AlterConfigOp info = step(OpType.SET, "io.tidelog.broker", "INFO");
        for (AlterConfigOp invalid :
            List.of(step(OpType.SET, "no.such", "INFO"), step(OpType.SET, "root", "OFF"))) {
          assertThatThrownBy(() -> alter(admin, info, invalid))
              .hasCauseInstanceOf(InvalidConfigurationException.class);
        }
        for (OpType verb : List.of(OpType.DELETE, OpType.APPEND, OpType.SUBTRACT)) {
          assertThatThrownBy(() -> alter(admin, info, step(verb, "root", "INFO")))
              .hasCauseInstanceOf(InvalidRequestException.class);
        }
        admin
            .incrementalAlterConfigs(
                Map.of(NODE, List.of(info)), new AlterConfigsOptions().validateOnly(true))
            .all()
            .get();
        create(admin, "topic-before");

        alter(admin, info);
        create(admin, "topic-during");
        assertThat(admin.describeConfigs(List.of(NODE)).all().get().get(NODE).get(CHANGES).value())
            .isEqualTo("INFO");

        alter(admin, step(OpType.DELETE, "io.tidelog.broker", null));
        create(admin, "topic-after");
      }
    } finally {
      node.destroyForcibly().waitFor();
    }
    assertThat(Files.readString(log))
        .contains("topic-during", "User:ANONYMOUS sets the log level of io.tidelog.broker to INFO")
        .doesNotContain("topic-before", "topic-after");
  }

  private static AlterConfigOp step(OpType verb, String logger, String level) {
    return new AlterConfigOp(new ConfigEntry(logger, level), verb);
  }

  private static void alter(Admin admin, AlterConfigOp... steps) throws Exception {
    admin.incrementalAlterConfigs(Map.of(NODE, List.of(steps))).all().get();
  }

  private static void create(Admin admin, String topic) throws Exception {
    admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
  }
}
