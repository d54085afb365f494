package io.tidelog.it.hostile;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.tidelog.it.hostile.Crowd.Habit;
import io.tidelog.testkit.Ports;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Generated extreme requests of every advertised API and version, from connections that also stall,
 * do not read or do not log in. No node exits, no controller resigns, the log stays small and has
 * no error, and well-behaved clients, an administrator and the health check are served throughout.
 *
 * <p>By default each case is sent once. {@code ./dev hostile} runs for minutes, and {@code
 * -Dhostile.apis=REGEX} and {@code -Dhostile.habits=REGEX} select APIs and habits by name.
 */
@Timeout(value = 1, unit = TimeUnit.DAYS) // A run has deadlines of its own.
@Tag("long")
class HostileClientsIT {
  private static final long SEED = Long.getLong("hostile.seed", 1);
  private static final int MINUTES = Integer.getInteger("hostile.minutes", 0);
  private static final String ALL = ".*";
  private static final String APIS = System.getProperty("hostile.apis", ALL);
  private static final List<Habit> HABITS =
      Stream.of(Habit.values())
          .filter(habit -> habit.name().matches(System.getProperty("hostile.habits", ALL)))
          .toList();
  private static final int DESCRIPTORS = 1_024;

  /** If their ordinary requests fail, the extreme ones do not get past the first lookup. */
  private static final List<ApiKeys> MUST_SUCCEED =
      List.of(
          ApiKeys.PRODUCE,
          ApiKeys.FETCH,
          ApiKeys.JOIN_GROUP,
          ApiKeys.SYNC_GROUP,
          ApiKeys.OFFSET_COMMIT,
          ApiKeys.ADD_PARTITIONS_TO_TXN,
          ApiKeys.END_TXN,
          ApiKeys.SHARE_GROUP_HEARTBEAT,
          ApiKeys.SHARE_FETCH,
          ApiKeys.SHARE_ACKNOWLEDGE,
          ApiKeys.DESCRIBE_CONFIGS);

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  @Test
  void no_client_stops_a_single_node() throws Exception {
    HostileRun run = pass(1);
    if (ApiKeys.SHARE_FETCH.name.matches(APIS)) {
      assertThat(run.visits().hasAcquiredRecords()).as("a share consumer held records").isTrue();
    }
    if (APIS.equals(ALL)) {
      for (ApiKeys api : MUST_SUCCEED) {
        assertThat(run.visits().ordinaryResults().get(api)).as(api.name).contains(Errors.NONE);
      }
    }
  }

  @Test
  @Tag("long")
  void no_client_stops_a_broker_or_a_controller_of_a_cluster() throws Exception {
    pass(MINUTES == 0 ? 2 : 3);
  }

  @Test
  void no_private_call_and_no_request_of_the_test_api_stops_a_node() throws Exception {
    try (Nodes nodes = new Nodes(root, 1)) {
      int port = Ports.free();
      nodes.start(DESCRIPTORS, "512m", Map.of("tidelog.test.api.address", Nodes.loopback(port)));
      PrivateCalls calls = new PrivateCalls(nodes);
      try (TestApiCalls api = new TestApiCalls(nodes, port)) {
        HostileRun run =
            new HostileRun(
                nodes,
                SEED,
                Duration.ofSeconds(MINUTES * 30L),
                "DescribeConfigs",
                List.of(Habit.READS_SLOWLY));
        run.add("the private calls", calls.rounds(), calls::round);
        run.add("the test API", api.rounds(), api::round);
        requireNoFault(run, 1);
        calls.check();
        api.check();
      }
    }
  }

  private void requireNoFault(HostileRun run, int count) throws Exception {
    List<String> faults = run.run();
    System.out.printf("HOSTILE seed %d, %d node(s): %s%n", SEED, count, run.summary());
    assertThat(faults)
        .withFailMessage(
            "%s%n%s%nThe logs are in %s. To repeat: ./dev hostile %d %d",
            String.join("\n", faults), run.lastSent(), root, MINUTES, SEED)
        .isEmpty();
  }

  private HostileRun pass(int count) throws Exception {
    try (Nodes nodes = new Nodes(root, count)) {
      nodes.start(DESCRIPTORS, Map.of());
      HostileRun run = new HostileRun(nodes, SEED, Duration.ofSeconds(MINUTES * 30L), APIS, HABITS);
      requireNoFault(run, count);
      assertThat(run.visits().covered()).isNotEmpty().containsAll(run.cases());
      assertThat(run.crowd().opened()).containsOnlyKeys(HABITS);
      return run;
    }
  }

  @Test
  void a_node_with_a_planted_fault_fails() throws Exception {
    try (Nodes nodes = new Nodes(root, 1)) {
      nodes.start(DESCRIPTORS, Map.of("authorizer.class.name", FragileAuthorizer.class.getName()));
      HostileRun run =
          new HostileRun(nodes, 1, Duration.ZERO, ".*Group.*", List.of(Habit.READS_SLOWLY));

      assertThat(run.run()).contains("Node 1 exited with code 42");
      assertThat(run.lastSent()).containsPattern("\\(3\\d{4} bytes\\)");
      try (Bystanders bystanders = new Bystanders(nodes)) {
        assertThatIOException().isThrownBy(() -> bystanders.healthCheck(0));
      }
    }
  }

  @Test
  void a_log_with_an_error_a_stack_trace_or_too_many_bytes_fails() throws Exception {
    String time = "2026-01-02 13:04:00.007Z ";
    Path log = Files.writeString(root.resolve("log"), time + "INFO Denied \"ERROR x\"\n");
    assertThat(LogCheck.faultsOf(log, Duration.ZERO)).isEmpty();

    for (String bad :
        List.of("ERROR Fetch failed", "WARN Odd\n\tat a.B.c", "INFO " + "x".repeat(5 << 20))) {
      Files.writeString(log, time + bad + "\n");
      assertThat(LogCheck.faultsOf(log, Duration.ZERO)).hasSize(1);
    }
  }
}
