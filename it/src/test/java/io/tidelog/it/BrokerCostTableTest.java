package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.http.Route;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.testkit.CostBounds;
import io.tidelog.testkit.CountingDisk.Cost;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.kafka.LogHistory;
import java.io.IOException;
import java.net.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Executes the table "A broker" of testkit/src/test/resources/costs.md. Many operations share one
 * restart, so a scan that is needed only once counts against the first operation that needs it.
 */
class BrokerCostTableTest {
  private static final int SEGMENTS = 3;
  private static final int SEGMENT_BYTES = 200 << 10;
  private static final String OTHER_REQUEST = "any other request";
  private static final String OTHER_ROUTE = "any other route";
  private static final String CLUSTER_STARTUP = "startup in a cluster, until the node leads";
  private static final BrokerSettings SETTINGS =
      BrokerSettings.embedded(Path.of("/data"))
          .with("node.id", "1")
          .with("log.retention.ms", "8640000000")
          .with("group.initial.rebalance.delay.ms", "0")
          .with("offsets.topic.num.partitions", "1")
          .with("offsets.topic.replication.factor", "1")
          .with("transaction.state.log.num.partitions", "1")
          .with("share.coordinator.state.topic.num.partitions", "1")
          .with(ConsoleSettings.ADDRESS, "127.0.0.1:0");

  private final Map<String, CostBounds> table = CostBounds.table("A broker");
  private final JsonNode requests =
      YamlRequests.parse(Files.readString(Path.of("src/test/resources/costs/requests.yaml")));
  private final Set<String> usedRows = new HashSet<>();
  private final List<String> excesses = new ArrayList<>();

  BrokerCostTableTest() throws IOException {}

  @ParameterizedTest
  @EnumSource(names = {"WEEKS_OLD", "ABORTS", "UNORDERED_TIMESTAMPS"})
  void each_operation_stays_within_its_bounds(LogHistory history) throws IOException {
    checkSingleNode(history, SEGMENTS, SEGMENT_BYTES);
    checkSingleNode(history, SEGMENTS, 10 * SEGMENT_BYTES);
    checkSingleNode(history, 10 * SEGMENTS, SEGMENT_BYTES);
    assertThat(excesses).isEmpty();
    assertThat(table.keySet())
        .filteredOn(row -> !usedRows.contains(row))
        .containsOnly(CLUSTER_STARTUP);
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource(
      names = {"RECENT", "LARGE_BATCHES", "COMMITS", "LONG_TRANSACTION", "EQUAL_TIMESTAMPS"})
  void the_bounds_hold_for_the_other_logs(LogHistory history) throws IOException {
    each_operation_stays_within_its_bounds(history);
  }

  @Test
  void a_node_of_a_cluster_starts_and_leads_within_its_bounds(@TempDir Path data)
      throws IOException {
    String controller = "127.0.0.1:" + Ports.free();
    BrokerSettings settings =
        SETTINGS
            .with("log.dir", data.toString())
            .with("controller.listener.names", "CONTROLLER")
            .with("process.roles", "broker,controller")
            .with(
                "listeners",
                "PLAINTEXT://127.0.0.1:" + Ports.free() + ",CONTROLLER://" + controller)
            .with("controller.quorum.voters", "1@" + controller)
            .with("cluster.id", "AAAAAAAAAAAAAAAAAAAAAg")
            .with("tidelog.cluster.enable", "true");
    Disk disk = new NioDisk();
    Stored stored =
        new Stored(disk, settings, LogHistory.EQUAL_TIMESTAMPS, SEGMENTS, 10 * SEGMENT_BYTES);
    try (CountedNode node = new CountedNode(disk, settings)) {
      node.send(
          YamlRequests.parse(
              "OffsetForLeaderEpoch: {topics: [{topic: orders, partitions: [{}]}]}"));
      assertThat(LogReplica.of(node.log()).ledEpoch()).isPositive();
      stored.check(CLUSTER_STARTUP, node.cost());
    }
    assertThat(excesses).isEmpty();
  }

  @Test
  void each_advertised_api_has_a_request() throws IOException {
    List<ApiKeys> sent = new ArrayList<>();
    requests.get("after the restart").forEach(request -> sent.add(CountedNode.apiOf(request)));
    try (CountedNode node = new CountedNode(new SimDisk(1), SETTINGS)) {
      var versions =
          node.client.call(new ApiVersionsRequest.Builder().build(), ApiVersionsResponse.class);
      assertThat(versions.data().apiKeys().stream().map(api -> ApiKeys.forId(api.apiKey())))
          .as("the APIs that need an entry in costs/requests.yaml")
          .isNotEmpty()
          .isSubsetOf(sent);
    }
  }

  @Test
  void canary_a_search_of_the_whole_log_exceeds_the_bounds_of_a_page() throws IOException {
    SimDisk disk = new SimDisk(1, InstantSource.system());
    Stored stored = new Stored(disk, SETTINGS, LogHistory.RECENT, SEGMENTS, 10 * SEGMENT_BYTES);
    try (CountedNode node = new CountedNode(disk, SETTINGS);
        Console console = Console.start(node.broker.internals(), new ConsoleSettings(SETTINGS))) {
      stored.get(console, "T/records?q=absent");
      stored.check("T/records?limit=10", node.cost());
    }
    assertThat(excesses).hasSize(1);
  }

  private void checkSingleNode(LogHistory history, int segments, int segmentBytes)
      throws IOException {
    SimDisk disk = new SimDisk(1, InstantSource.system());
    Stored stored = new Stored(disk, SETTINGS, history, segments, segmentBytes);
    try (CountedNode node = new CountedNode(disk.snapshot(), SETTINGS)) {
      stored.check("startup", node.cost());
      node.variables.put("$time", stored.lateTime);
      for (JsonNode request : requests.get("after the restart")) {
        node.send(request);
        stored.check(CountedNode.apiOf(request).name, OTHER_REQUEST, node.cost());
      }
    }
    try (CountedNode node = new CountedNode(disk, SETTINGS)) {
      node.cost();
      try (Console console =
          Console.start(node.broker.internals(), new ConsoleSettings(SETTINGS))) {
        for (String path : pathsOf(console)) {
          stored.get(console, path);
          stored.check(path, OTHER_ROUTE, node.cost());
        }
      }
      node.runPeriodicTasks();
      stored.check("each periodic task once, and shutdown", node.shutDown());
    }
  }

  /** The paths in the table, and the examples of all GET routes that need no schema registry. */
  private Set<String> pathsOf(Console console) {
    Set<String> paths = new LinkedHashSet<>();
    table.keySet().stream().filter(row -> row.contains("/")).forEach(paths::add);
    for (Route route : console.routes()) {
      if (route.method().equals("GET") && !route.pattern().contains("/schemas")) {
        List<String> urls = route.examples().stream().map(Route.Example::url).toList();
        for (String url : urls.isEmpty() ? List.of(route.pattern()) : urls) {
          paths.add(url.replace("/api/topics/orders/", "T/").replace("T/partitions/0/", "P/"));
        }
      }
    }
    return paths;
  }

  /** A cleanly stopped node with the topic "orders", in which the group "billing" lags. */
  private final class Stored {
    private final Map<String, Long> sizes = new HashMap<>();
    private final String name;
    private final String lateTime;

    Stored(Disk disk, BrokerSettings settings, LogHistory history, int segments, int segmentBytes)
        throws IOException {
      long nowMs = System.currentTimeMillis();
      List<ByteBuffer> batches = history.batches((long) ((segments - 0.2) * segmentBytes), nowMs);
      name = "%s | %d x %d KiB".formatted(history, segments, segmentBytes >> 10);
      lateTime = Long.toString(history.timestampMs(batches.size() - 9, nowMs));
      sizes.putAll(history.costTerms());
      sizes.put("segments", (long) segments);
      try (CountedNode node = new CountedNode(disk, settings)) {
        requests.get("before the restart").forEach(node::send);
        node.fill(batches, segmentBytes);
      }
    }

    void get(Console console, String path) throws IOException {
      String full = path.replace("P/", "T/partitions/0/").replace("T/", "/api/topics/orders/");
      URI uri = URI.create(console.url().orElseThrow() + full.replace("TIME", lateTime));
      // It throws unless the request succeeds.
      try (var body = uri.toURL().openConnection(Proxy.NO_PROXY).getInputStream()) {
        assertThat(body.readAllBytes()).as(path).isNotEmpty();
      }
    }

    void check(String row, Cost cost) {
      check(row, row, cost);
    }

    void check(String operation, String defaultRow, Cost cost) {
      String row = table.containsKey(operation) ? operation : defaultRow;
      usedRows.add(row);
      table.get(row).check(operation + " | " + name, cost, sizes).ifPresent(excesses::add);
    }
  }
}
