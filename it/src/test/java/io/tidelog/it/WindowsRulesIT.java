package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.SimDisk;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real clients on a broker whose disk has the rules of Windows. */
class WindowsRulesIT {
  /** The quorum of a cluster keeps its log on the real disk. */
  @TempDir Path data;

  private final SimDisk disk = new SimDisk(1, InstantSource.system(), SimDisk.Rules.WINDOWS);
  private String address;

  private Broker start(boolean isCluster) throws Exception {
    address = "127.0.0.1:" + Ports.free();
    Map<String, String> settings = new HashMap<>(Churn.SETTINGS);
    settings.putAll(Map.of("log.dirs", data.toString(), "listeners", "PLAINTEXT://" + address));
    if (isCluster) {
      String controller = "127.0.0.1:" + Ports.free();
      settings.putAll(
          Map.of(
              "tidelog.cluster.enable",
              "true",
              "cluster.id",
              "MkU3OEVBNTcwNTJENDM2Qk",
              "node.id",
              "1",
              "process.roles",
              "broker,controller",
              "controller.listener.names",
              "CONTROLLER",
              "controller.quorum.voters",
              "1@" + controller,
              "listeners",
              "PLAINTEXT://" + address + ",CONTROLLER://" + controller));
    }
    return Broker.start(
        BrokerSettings.of(settings),
        new Surroundings(
            disk,
            InstantSource.system(),
            new SplittableRandom(),
            ThreadScheduler.start(3, (sentence, cause) -> {}),
            BrokerHooks.loggedEvents()));
  }

  @Test
  @Tag("long")
  void segments_and_topics_come_and_go_under_consumers() throws Exception {
    Broker broker = start(false);
    try (broker) {
      Churn.run(address, Boolean.getBoolean("sweep.long") ? 100 : 10);

      await()
          .untilAsserted(
              () -> assertThat(disk.list(data)).noneMatch(name -> name.startsWith("orders")));
    }
    disk.close();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_name_that_the_file_system_cannot_hold_gets_a_final_error(boolean isCluster)
      throws Exception {
    Broker broker = start(isCluster);
    try (broker;
        Admin admin = Admin.create(Map.of("bootstrap.servers", address))) {
      admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();

      var results =
          admin
              .createTopics(
                  Stream.of("Orders", "aux.events", "aux", "AUX")
                      .map(name -> new NewTopic(name, 1, (short) 1))
                      .toList())
              .values();

      assertThatThrownBy(results.get("Orders")::get)
          .hasCauseInstanceOf(InvalidTopicException.class)
          .hasMessageContaining("collides with 'orders', because the file system ignores the case");
      assertThatThrownBy(results.get("aux.events")::get)
          .hasCauseInstanceOf(InvalidTopicException.class)
          .hasMessageContaining("Windows reserves names that start with 'aux.'");
      await()
          .untilAsserted(
              () -> assertThat(admin.listTopics().names().get()).hasSize(2).contains("orders"));
    }
  }

  @Test
  void a_checkout_with_windows_line_ends_keeps_the_bytes_of_scripts(@TempDir Path directory)
      throws Exception {
    for (String name : List.of(".gitattributes", "tidelog")) {
      Files.copy(PackageTree.PROJECT.resolve(name), directory.resolve(name));
    }
    try (Shell shell = new Shell(directory)) {
      shell
          .start(
              "sh",
              "-c",
              "git init -q && git add .gitattributes tidelog && git -c core.autocrlf=true checkout-index --prefix=out/ tidelog")
          .output();
    }

    assertThat(directory.resolve("out/tidelog"))
        .hasSameBinaryContentAs(directory.resolve("tidelog"));
  }
}
