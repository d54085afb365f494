package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.storage.config.Durability;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The commands show the durability that the logs have, which may not be the topic's config. */
class DurabilityInEffectTest {
  private static final String PAGE_CACHE = "tidelog.durability=page-cache";
  private static final String WARNING = "page-cache has no effect on the brokers [1]";

  @TempDir Path data;

  @Test
  void a_single_node_syncs_unless_the_topic_chooses_the_page_cache() throws IOException {
    try (Broker broker = Broker.start(BrokerSettings.embedded(data))) {
      ok(broker, "topics create t");
      assertInEffect(broker, "fsync", Durability.FSYNC);

      assertThat(ok(broker, "configs set --topic t " + PAGE_CACHE).err()).isEmpty();
      assertInEffect(broker, "page-cache", Durability.PAGE_CACHE);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_node_of_a_cluster_overrides_the_page_cache_unless_it_starts_with_it(boolean isDefault)
      throws IOException {
    int port = Ports.firstOfFree(2);
    String controller = "127.0.0.1:" + (port + 1);
    Map<String, String> settings = new HashMap<>();
    settings.put("tidelog.cluster.enable", "true");
    settings.put("cluster.id", "MkU3OEVBNTcwNTJENDM2Qk");
    settings.put("node.id", "1");
    settings.put("process.roles", "broker,controller");
    settings.put("listeners", "PLAINTEXT://127.0.0.1:" + port + ",CONTROLLER://" + controller);
    settings.put("controller.listener.names", "CONTROLLER");
    settings.put("controller.quorum.voters", "1@" + controller);
    settings.put("log.dirs", data.toString());
    if (!isDefault) {
      settings.put("tidelog.durability", "page-cache");
    }
    try (Broker broker = Broker.start(BrokerSettings.of(settings))) {
      for (String line :
          new String[] {"configs set --broker-defaults ", "topics create t --config "}) {
        assertThat(ok(broker, line + PAGE_CACHE).err().contains(WARNING)).isEqualTo(isDefault);
      }
      assertInEffect(
          broker,
          isDefault ? "fsync" : "page-cache",
          isDefault ? Durability.FSYNC : Durability.PAGE_CACHE);
    }
  }

  private static void assertInEffect(Broker broker, String shown, Durability ofLog) {
    await()
        .pollDelay(Duration.ZERO)
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() -> {
          assertThat(ok(broker, "topics describe t").out())
              .contains(" replicationFactor=1 durability=" + shown + "\n");
          var topic = broker.internals().node().cache().find("t").orElseThrow();
          assertThat(topic.partition(0).orElseThrow().log().settings().durability())
              .isEqualTo(ofLog);
        });
  }

  private static CommandRun ok(Broker broker, String line) {
    CommandRun run = CommandRun.of((line + " -b 127.0.0.1:" + broker.port()).split(" ", -1));
    assertThat(run.exitCode()).as(run.err()).isZero();
    return run;
  }
}
