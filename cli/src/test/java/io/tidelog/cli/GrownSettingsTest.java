package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GrownSettingsTest {
  private static Map<String, Map<String, String>> grow(String hosts, Map<String, String> own) {
    Map<String, String> first = new HashMap<>();
    first.put("node.id", "7");
    first.put("log.dirs", "/old");
    first.put("listeners", "PLAINTEXT://a:9092,CONTROLLER://a:9093");
    first.put("controller.listener.names", "CONTROLLER");
    first.put("controller.quorum.bootstrap.servers", "a:9093");
    first.putAll(own);
    return GrownSettings.of(first, List.of(hosts.split(",", -1)), Path.of("/out"));
  }

  @Test
  void every_node_gets_replicated_defaults_in_place_of_those_of_kafkas_sample() {
    Map<String, Map<String, String>> nodes =
        grow(
            "b,c",
            Map.of(
                "listeners", "PLAINTEXT://:9092,CONTROLLER://a:9093",
                "advertised.listeners", "PLAINTEXT://a:9092,CONTROLLER://localhost:9093",
                "offsets.topic.replication.factor", "1",
                "min.insync.replicas", "1"));

    assertThat(nodes.values())
        .hasSize(3)
        .allSatisfy(settings ->
            assertThat(settings)
                .containsEntry("default.replication.factor", "3")
                .containsEntry("offsets.topic.replication.factor", "3")
                .containsEntry("controller.quorum.bootstrap.servers", "a:9093,b:9093,c:9093")
                .doesNotContainKey("min.insync.replicas"));
    assertThat(nodes.get("a")).containsEntry("node.id", "7").containsEntry("log.dirs", "/old");
    assertThat(nodes.get("c"))
        .containsEntry("node.id", "9")
        .containsEntry("log.dirs", "/out/c/data")
        .containsEntry("listeners", "PLAINTEXT://:9092,CONTROLLER://c:9093")
        .containsEntry("advertised.listeners", "PLAINTEXT://c:9092");
  }

  @Test
  void each_listener_gets_its_own_host_and_each_internal_topic_three_replicas() {
    String shares = "share.coordinator.state.topic.replication.factor";
    String tiering = "rlmm.config.remote.log.metadata.topic.replication.factor";
    Map<String, String> own =
        Map.of(
            "tidelog.registry.address",
            "a:8081",
            "tidelog.console.address",
            "127.0.0.1:9080",
            shares,
            "1",
            tiering,
            "1");

    assertThat(grow("b,c", own).get("c"))
        .containsEntry("tidelog.registry.address", "c:8081")
        .containsEntry("tidelog.console.address", "127.0.0.1:9080")
        .containsEntry(shares, "3")
        .containsEntry(tiering, "3");
    assertThat(grow("b,c", Map.of()).get("c")).doesNotContainKey(tiering);
  }

  @ParameterizedTest
  @ValueSource(strings = {"b", "b,c,d", "b,B", "a,b", "b,c:9092", "b,../c", "b,"})
  void anything_but_two_new_hosts_is_rejected(String hosts) {
    assertThatThrownBy(() -> grow(hosts, Map.of())).hasMessageContaining("two host names");
  }

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1", "localhost", "[::1]"})
  void a_node_that_listens_on_loopback_cannot_grow_to_other_machines(String host) {
    Map<String, String> own = Map.of("listeners", "PLAINTEXT://" + host + ":1,CONTROLLER://a:9093");

    assertThatThrownBy(() -> grow("b,c", own)).hasMessageContaining("other nodes cannot reach");
  }
}
