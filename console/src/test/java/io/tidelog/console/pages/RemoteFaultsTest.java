package io.tidelog.console.pages;

import static io.tidelog.console.pages.Clients.assertError;
import static io.tidelog.console.pages.Clients.column;
import static io.tidelog.console.pages.Clients.expect;
import static io.tidelog.console.pages.Clients.join;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewTopic;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console of node 1, when node 2 has the data and it is hard to get. */
@Tag("long")
class RemoteFaultsTest {
  private static final Map<Integer, List<Integer>> ON_TWO = Map.of(0, List.of(2));

  @TempDir Path directory;
  private int controllerPort;

  @BeforeEach
  void choosePort() throws IOException {
    controllerPort = Ports.free();
  }

  private TestConsole node(int id, Map<String, String> own) throws IOException {
    Map<String, String> settings = TestNodes.settings(id, Ports.free(), controllerPort);
    settings.putAll(own);
    return TestConsole.secured(directory.resolve("node-" + id), settings);
  }

  private static void create(TestConsole node, NewTopic topic) {
    join(node.admin().createTopics(List.of(topic)).all());
  }

  private static void eventually(ThrowingRunnable assertion) {
    await().atMost(Duration.ofMinutes(1)).pollInSameThread().untilAsserted(assertion);
  }

  @Test
  void a_node_whose_principal_may_not_list_groups_says_so_instead_of_showing_none()
      throws IOException {
    Map<String, String> asBob =
        Map.of(
            "listener.name.sasl_plaintext.plain.sasl.jaas.config",
            "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"bob\""
                + " password=\"bob-secret\" user_admin=\"admin-secret\" user_bob=\"bob-secret\";");
    try (TestConsole one = node(1, asBob);
        TestConsole two = node(2, Map.of())) {
      create(two, new NewTopic("__consumer_offsets", ON_TWO));
      create(two, new NewTopic("orders", ON_TWO));
      new Clients(two).commit("billing", "orders", 0, 0);

      for (String path :
          List.of("/api/groups", "/api/topics/orders", "/api/topics/orders/records")) {
        eventually(() ->
            assertThat(one.get(path).text())
                .contains("Node 2 denies the requests of node 1", "super.users"));
      }
    }
  }

  @Test
  void a_topic_whose_batches_may_not_fit_the_heap_is_not_fetched() throws IOException {
    String unlimited = Integer.toString(Integer.MAX_VALUE);
    try (TestConsole one = node(1, Map.of("socket.request.max.bytes", unlimited));
        TestConsole two = node(2, Map.of())) {
      create(two, new NewTopic("huge", ON_TWO).configs(Map.of("max.message.bytes", unlimited)));
      eventually(() -> assertError(one.get("/api/topics/huge/records"), 503, "max.message.bytes"));
    }
  }

  @Test
  void a_search_of_many_remote_partitions_takes_several_pages_and_misses_nothing()
      throws IOException {
    int partitions = 250;
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    for (int index = 0; index < partitions; index++) {
      replicas.put(index, List.of(2));
    }
    try (TestConsole one = node(1, Map.of());
        TestConsole two = node(2, Map.of())) {
      create(two, new NewTopic("wide", replicas).configs(Map.of("retention.ms", "-1")));
      new Clients(two).sendNumbered("wide", partitions, partitions);
      String search = "/api/topics/wide/records?q=v24";
      eventually(() -> {
        assertThat(expect(200, one.get(search)).get("remaining").asInt()).isEqualTo(50);
        assertThat(column(new Clients(one).allRecords(search), "/value/text"))
            .hasSize(11)
            .startsWith("v249")
            .endsWith("v24");
      });
    }
  }

  @Test
  void the_end_of_a_range_that_the_leader_reports_as_corrupt_is_found() throws IOException {
    try (TestConsole one = node(1, Map.of())) {
      try (TestConsole two = node(2, Map.of())) {
        create(two, new NewTopic("damaged", ON_TWO));
        for (int n = 0; n < 20; n++) {
          new Clients(two).send("damaged", null, "value " + n + ".");
        }
      }
      for (int n = 3; n < 8; n++) {
        Segments.corrupt(directory.resolve("node-2/damaged-0"), "value " + n + ".");
      }
      try (TestConsole two = node(2, Map.of())) {
        String path = "/api/topics/damaged/records?order=oldest&offset=2&limit=3";
        eventually(() -> {
          JsonNode records = expect(200, one.get(path)).get("records");
          assertThat(column(records, "/offset")).containsExactly("2", "3", "8");
          assertThat(records.at("/1/reason").asText()).contains("node 2, reports corrupt data");
        });
        assertThat(two.get(path).text()).contains("corrupt");
      }
    }
  }
}
