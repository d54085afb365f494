package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.node.BrokerHooks;
import io.tidelog.config.CleanerConfigs;
import io.tidelog.config.Limits;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.CleanerSettings;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Kafka's settings for numbers of threads size their counterparts. */
class ThreadSettingsTest {
  private static final String LISTENER_LOOPS = "listener.name.plaintext.num.network.threads";

  @TempDir Path directory;

  /** The last pool of each name. */
  private final Map<String, ThreadPoolExecutor> pools = new ConcurrentHashMap<>();

  private Scheduler scheduler;

  @Test
  void the_disk_workers_follow_num_io_threads_but_stay_at_eight_or_more() throws Exception {
    try (TestBroker broker = start(Map.of("num.io.threads", "12"))) {
      ThreadPoolExecutor disk = pools.get(WithHeldWork.DISK_WORKER);
      assertThat(disk.getCorePoolSize()).isEqualTo(12);
      alter(broker, "num.io.threads", 24);
      assertThat(disk.getCorePoolSize()).isEqualTo(24);
      alter(broker, "num.io.threads", 12);
      alter(broker, "num.io.threads", 6);
      assertThat(disk.getCorePoolSize()).isEqualTo(8);
    }
  }

  @Test
  void a_listeners_own_number_of_loops_wins_and_changes_at_runtime() throws Exception {
    Map<String, String> settings = Map.of("num.network.threads", "1", LISTENER_LOOPS, "2");
    assertThat(BrokerSettings.of(settings).withoutEffect()).isEmpty();
    try (TestBroker broker = start(settings)) {
      assertThat(loops()).isEqualTo(2);
      alter(broker, LISTENER_LOOPS, 4);
      assertThat(loops()).isEqualTo(4);
    }
    try (TestBroker restarted = start(settings)) {
      assertThat(loops()).isEqualTo(4);
      alter(restarted, LISTENER_LOOPS, 5);
      assertThat(loops()).isEqualTo(5);
    }
  }

  @Test
  void num_network_threads_changes_at_runtime() throws Exception {
    try (TestBroker broker = start(Map.of("num.network.threads", "1"))) {
      alter(broker, "num.network.threads", 2);
      assertThat(loops()).isEqualTo(2);
    }
  }

  @Test
  void loops_beyond_the_descriptors_are_rejected_and_a_stored_number_stops_no_startup()
      throws Exception {
    assertThatThrownBy(() -> start(Map.of(LISTENER_LOOPS, "" + Integer.MAX_VALUE)))
        .isInstanceOf(BrokerStartException.class)
        .hasMessageContainingAll("num.network.threads", "ulimit -n");
    try (TestBroker broker = start(Map.of("num.network.threads", "5"))) {
      alter(broker, "num.network.threads", 10);
    }
    // Connections get at most 74 descriptors, and further loops may take half of those.
    Map<String, String> scarce = new HashMap<>(Map.of("num.network.threads", "1"));
    scarce.put("tidelog.max.open.segments", "" + (mostOpenSegments() - 58));
    try (TestBroker broker = start(scarce)) {
      assertThat(loops()).isEqualTo(1);
      alter(broker, "num.network.threads", 4);
      assertThat(loops()).isEqualTo(4);
      alter(broker, "num.network.threads", 8);
      assertThatThrownBy(() -> alter(broker, "num.network.threads", 16))
          .hasMessageContainingAll("num.network.threads", "(ulimit -n) allows 8");
    }
  }

  /** What leaves 16 descriptors for connections, beside one loop. */
  private long mostOpenSegments() {
    var settings = BrokerSettings.embedded(directory).with("num.network.threads", "1");
    Limits limits = Limits.of(settings.parsed().server(), Platform.SYSTEM);
    return limits.openSegments() + limits.connectionDescriptors() - 16L;
  }

  @Test
  void background_tasks_and_moves_get_their_threads_but_three_or_more() throws Exception {
    try (TestBroker broker =
        start(Map.of("background.threads", "2", "num.replica.alter.log.dirs.threads", "5"))) {
      assertRunsAtOnce(scheduler.lane(Scheduler.Lane.MOVES)::execute, 5);
      assertRunsAtOnce(scheduler::execute, 3);
      alter(broker, "background.threads", 4);
      alter(broker, "background.threads", 8);
      assertRunsAtOnce(scheduler::execute, 8);
    }
  }

  @Test
  void a_changed_number_of_recovery_threads_applies_at_the_next_startup() throws Exception {
    try (TestBroker broker = start(Map.of())) {
      alter(broker, "num.recovery.threads.per.data.dir", 3);
    }
    start(Map.of()).close();
    assertThat(pools.get("tidelog-open").getCorePoolSize()).isEqualTo(3);
  }

  @ParameterizedTest
  @CsvSource({
    "num.io.threads, 0",
    "num.io.threads, many",
    "background.threads, 0",
    LISTENER_LOOPS + ", 0",
    "num.replica.alter.log.dirs.threads, many",
    "log.cleaner.threads, -1",
    "remote.log.manager.follower.thread.pool.size, 0"
  })
  void a_value_that_kafka_rejects_fails_the_startup(String name, String value) {
    assertThatThrownBy(() -> BrokerSettings.of(Map.of(name, value)))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageContaining(name);
  }

  @ParameterizedTest
  @CsvSource({
    "num.replica.alter.log.dirs.threads, 0",
    "listener.name.absent.num.network.threads, 0",
    "log.cleaner.threads, 0"
  })
  void an_odd_value_that_kafka_accepts_starts(String name, String value) throws IOException {
    start(Map.of(name, value)).close();
  }

  @Test
  void no_cleaner_threads_turn_the_cleaner_off() {
    assertThat(CleanerConfigs.settings(Map.of("log.cleaner.threads", "0")).schedule())
        .isEqualTo(CleanerSettings.Schedule.ON_REQUEST);
  }

  private TestBroker start(Map<String, String> values) throws IOException {
    BrokerSettings settings = BrokerSettings.embedded(directory);
    for (Map.Entry<String, String> value : values.entrySet()) {
      settings = settings.with(value.getKey(), value.getValue());
    }
    Platform platform =
        WithHeldWork.replacing(
            Platform.class,
            Platform.SYSTEM,
            "newPool",
            arguments -> {
              Platform.Pool pool =
                  Platform.SYSTEM.newPool((String) arguments[0], (int) arguments[1]);
              pools.put((String) arguments[0], (ThreadPoolExecutor) pool);
              return pool;
            });
    scheduler =
        WithHeldWork.replacing(
            Scheduler.class,
            ThreadScheduler.startResizable((sentence, cause) -> {}),
            "platform",
            arguments -> platform);
    return TestBroker.start(
        settings,
        new Surroundings(
            new NioDisk(),
            InstantSource.system(),
            new SplittableRandom(),
            scheduler,
            BrokerHooks.loggedEvents()));
  }

  private static void alter(TestBroker broker, String name, int value) throws Exception {
    try (Admin admin =
        Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.broker().port()))) {
      AlterConfigOp set =
          new AlterConfigOp(new ConfigEntry(name, "" + value), AlterConfigOp.OpType.SET);
      ConfigResource all = new ConfigResource(ConfigResource.Type.BROKER, "");
      admin.incrementalAlterConfigs(Map.of(all, List.of(set))).all().get();
    }
  }

  private static long loops() {
    return TestBroker.threads().stream()
        .filter(thread -> thread.getName().startsWith("tidelog-loop-"))
        .count();
  }

  private static void assertRunsAtOnce(Executor executor, int tasks) throws InterruptedException {
    CountDownLatch started = new CountDownLatch(tasks);
    CompletableFuture<Void> released = new CompletableFuture<>();
    for (int i = 0; i < tasks; i++) {
      executor.execute(() -> {
        started.countDown();
        released.join();
      });
    }
    try {
      assertThat(started.await(30, TimeUnit.SECONDS)).as("%d tasks run at once", tasks).isTrue();
    } finally {
      released.complete(null);
    }
  }
}
