package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.config.ConfigLookup;
import io.tidelog.controller.Controller;
import io.tidelog.disk.DiskFile;
import io.tidelog.library.Codec;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogOptions;
import io.tidelog.library.LogRecord;
import io.tidelog.library.NewRecord;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The library and the broker take turns on one directory, with power cuts and lost files. */
class LibraryAdoptionCrashTest {
  private static final Path DATA = SimBroker.DIRECTORY;
  private static final Path METADATA = DATA.resolve("__cluster_metadata-0");
  private static final NewRecord OLD =
      NewRecord.of("k", "v").withTimestamp(Instant.ofEpochMilli(1));
  private static final LogOptions FOREVER =
      LogOptions.defaults().compacted().compression(Codec.GZIP);
  private static final LogOptions BRIEFLY = LogOptions.defaults().keepFor(Duration.ofMillis(1));
  private static final String CENTURIES = "9000000000000";
  private static final AtomicLong SEEDS = new AtomicLong();

  /** Runs an fsync on the caller's thread, so that a power cut reaches the caller. */
  private static final class Inline implements Scheduler.Driven {
    @Override
    public void execute(Runnable work) {
      work.run();
    }

    @Override
    public void after(long delayMs, Runnable work) {}

    @Override
    public void every(long periodMs, Runnable work) {}

    @Override
    public void close() {}
  }

  private static Surroundings around(SimDisk disk, Scheduler scheduler) {
    SplittableRandom random = new SplittableRandom(SEEDS.incrementAndGet());
    return new Surroundings(disk, new SimClock(), random, scheduler, (kind, message) -> {});
  }

  private static LogDirectory library(SimDisk disk) throws IOException {
    return LogDirectory.open(DATA, Durability.FSYNC, around(disk, new Inline()));
  }

  private static TestBroker broker(SimDisk disk) throws IOException {
    return broker(disk, new ByHand());
  }

  private static TestBroker broker(SimDisk disk, ByHand tasks) throws IOException {
    BrokerSettings settings =
        BrokerSettings.embedded(DATA)
            .with("log.retention.ms", "1")
            .with("log.retention.bytes", "1");
    return TestBroker.start(settings, around(disk, tasks));
  }

  private static void write(SimDisk disk, Consumer<String> acknowledge, String... names)
      throws IOException {
    try (LogDirectory directory = library(disk)) {
      for (String name : names) {
        directory.log(name).append(OLD);
        acknowledge.accept(name);
      }
    }
  }

  private static SimDisk written(String... names) throws IOException {
    SimDisk disk = new SimDisk(1);
    write(disk, name -> {}, names);
    return disk;
  }

  private static void prepare(SimDisk disk, boolean wasServed) throws IOException {
    if (wasServed) {
      write(disk, name -> {}, "earlier");
      broker(disk).close();
    }
  }

  /** Each log is served, and its record outlives the broker's default retention. */
  private static void assertServed(SimDisk disk, List<String> names) throws IOException {
    ByHand tasks = new ByHand();
    try (TestBroker broker = broker(disk, tasks)) {
      tasks.runAll();
      for (String name : names) {
        PartitionLog log = broker.log(broker.topics().find(name).orElseThrow(), 0);
        assertThat(log.view().start()).isZero();
        assertThat(log.view().end()).isEqualTo(1);
      }
    }
    assertThat(disk.list(DATA))
        .doesNotContain("pending-topics")
        .noneMatch(n -> n.endsWith("stray"));
  }

  private static void assertRejected(SimDisk disk, StartupError error) {
    assertThatThrownBy(() -> broker(disk))
        .isInstanceOfSatisfying(
            BrokerStartException.class, e -> assertThat(e.error()).isEqualTo(error));
  }

  private static void deleteDirectory(SimDisk disk, Path directory) throws IOException {
    for (String name : disk.list(directory)) {
      disk.delete(directory.resolve(name));
    }
    disk.delete(directory);
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void a_power_cut_in_the_library_loses_no_acknowledged_record(
      boolean wasServed, boolean libraryRecovers) throws Exception {
    CrashSweep.<String>of((disk, acknowledge) -> write(disk, acknowledge, "a", "b"))
        .startingWith(disk -> prepare(disk, wasServed))
        .seeds(2)
        .afterEachCut((disk, acknowledged) -> {
          if (libraryRecovers) {
            write(disk, name -> {}, "c");
          }
          assertServed(disk, acknowledged);
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_next_startup_completes_an_interrupted_adoption(boolean wasServed) throws Exception {
    CrashSweep.<String>of(
            (disk, acknowledge) -> {
              try {
                broker(disk).harmed().close();
              } catch (IOException | CompletionException e) {
                // The controller's thread reports a power cut as a failed write.
                assertThat(disk.isPowerCut()).as("%s", e).isTrue();
              }
            })
        .startingWith(disk -> {
          prepare(disk, wasServed);
          if (wasServed) {
            prepareChangedOptions(disk);
          } else {
            write(disk, name -> {}, "a");
          }
          write(disk, name -> {}, "b");
        })
        .seeds(2)
        .afterEachCut((disk, acknowledged) -> assertServed(disk, List.of("a", "b")));
  }

  @Test
  void an_empty_log_becomes_a_topic_and_a_deleted_topic_does_not_return() throws IOException {
    SimDisk disk = new SimDisk(1);
    try (LogDirectory directory = library(disk)) {
      directory.log("empty");
    }
    try (TestBroker broker = broker(disk)) {
      broker.delete(broker.topics().find("empty").orElseThrow());
    }
    try (TestBroker broker = broker(disk)) {
      assertThat(broker.topics().find("empty")).isEmpty();
    }
    write(disk, name -> {}, "empty");
    assertServed(disk, List.of("empty"));
  }

  @Test
  void a_full_disk_postpones_the_adoption_and_no_topic_displaces_the_log() throws IOException {
    SimDisk disk = new SimDisk(1);
    prepare(disk, true);
    write(disk, name -> {}, "a");
    disk.limitSpace(0);
    ByHand tasks = new ByHand();
    try (TestBroker broker = broker(disk, tasks)) {
      assertThat(broker.topics().find("a")).isEmpty();
      assertThatThrownBy(() -> broker.create("a")).hasMessageContaining("not adopted yet");
      tasks.runAll();
      disk.limitSpace(1L << 40);
      tasks.runAll();
      assertThat(broker.topics().find("a")).isPresent();
    }
    assertServed(disk, List.of("a"));
  }

  /** A topic that would delete its record, until the library has given its log other options. */
  private static void prepareChangedOptions(SimDisk disk) throws IOException {
    try (LogDirectory directory = library(disk)) {
      directory.log("a", LogOptions.defaults().keepFor(Duration.ofMillis(1)));
    }
    broker(disk).close();
    try (LogDirectory directory = library(disk)) {
      directory.log("a", FOREVER).append(OLD);
    }
  }

  @Test
  void options_become_the_configs_of_a_new_topic_and_of_an_existing_one() throws IOException {
    SimDisk disk = new SimDisk(1);
    prepareChangedOptions(disk);
    try (LogDirectory directory = library(disk)) {
      directory.log("b", LogOptions.defaults().dropAbove(64 << 20).fsync(true));
      assertThatThrownBy(() -> directory.delete("a")).hasMessageContaining("tidelog topics delete");
      directory.log("deleted").append(OLD);
      directory.delete("deleted");
    }
    broker(disk).close();
    try (TestBroker broker = broker(disk)) {
      assertThat(settingsOf(broker, "a"))
          .containsEntry("retention.ms", "-1")
          .containsEntry("cleanup.policy", "compact")
          .containsEntry("compression.type", "gzip");
      assertThat(settingsOf(broker, "b"))
          .containsEntry("retention.bytes", Integer.toString(48 << 20))
          .containsEntry("segment.bytes", Integer.toString(8 << 20))
          .containsEntry("tidelog.durability", "fsync");
      assertThat(broker.topics().find("deleted")).isEmpty();
    }
  }

  @Test
  void a_topic_with_several_partitions_keeps_its_configs() throws IOException {
    SimDisk disk = new SimDisk(1);
    try (TestBroker broker = broker(disk)) {
      broker.create("a", 2, Map.of("retention.ms", "-1"));
    }
    library(disk).close();
    StoredOptions.NONE.with(StoredOptions.Option.KEEP_MS, 1).write(disk, DATA.resolve("a-0"));
    try (TestBroker broker = broker(disk)) {
      assertThat(settingsOf(broker, "a")).containsEntry("retention.ms", "-1");
    }
    try (LogDirectory directory = library(disk)) {
      LogOptions none = LogOptions.defaults();
      assertThat(directory.log("a", none).options()).isEqualTo(none);
    }
  }

  /** The options would delete the log's record, but an operator has raised the retention. */
  private static void prepareRaisedRetention(SimDisk disk) throws IOException {
    try (LogDirectory directory = library(disk)) {
      directory.log("a", BRIEFLY);
    }
    try (TestBroker broker = broker(disk)) {
      Map<String, String> raised =
          Map.of("cleanup.policy", "delete", "retention.ms", CENTURIES, "retention.bytes", "-1");
      TestBroker.await(
          broker
              .controller()
              .alterConfigs(Map.of(ConfigLookup.topic("a"), now -> raised), Controller.Mode.APPLY));
    }
  }

  @Test
  void an_operators_retention_stays_until_the_program_changes_that_option() throws IOException {
    SimDisk disk = new SimDisk(1);
    prepareRaisedRetention(disk);
    write(disk, name -> {}, "a");
    for (LogOptions options : List.of(BRIEFLY, BRIEFLY.compression(Codec.GZIP))) {
      try (LogDirectory directory = library(disk)) {
        directory.log("a", options);
      }
      assertServed(disk, List.of("a"));
    }
    try (LogDirectory directory = library(disk)) {
      directory.log("a", BRIEFLY.keepFor(Duration.ofMillis(2)));
    }
    try (TestBroker broker = broker(disk)) {
      assertThat(settingsOf(broker, "a"))
          .containsEntry("retention.ms", "2")
          .containsEntry("compression.type", "gzip");
    }
  }

  @Test
  void an_operators_retention_survives_a_power_cut_in_the_library() throws Exception {
    CrashSweep.<String>of((disk, acknowledge) -> library(disk).close())
        .startingWith(LibraryAdoptionCrashTest::prepareRaisedRetention)
        .seeds(1)
        .afterEachCut((disk, acknowledged) -> {
          try (TestBroker broker = broker(disk)) {
            assertThat(settingsOf(broker, "a")).containsEntry("retention.ms", CENTURIES);
          }
        });
  }

  @Test
  void an_operators_retention_is_not_lowered_by_a_corrupt_file() throws IOException {
    SimDisk disk = new SimDisk(1);
    prepareRaisedRetention(disk);
    write(disk, name -> {}, "a");
    try (DiskFile applied = disk.open(DATA.resolve("applied-options"))) {
      applied.truncate(5);
    }
    library(disk).close();
    assertServed(disk, List.of("a"));
  }

  @Test
  void an_operators_directory_with_the_name_of_a_partition_stays_as_it_is() throws IOException {
    SimDisk disk = written("a");
    Path own = DATA.resolve("snapshot-1200");
    disk.createDirectories(own);
    disk.create(own.resolve("app.log")).close();
    disk.create(own.resolve("upload.tmp")).close();
    broker(disk).leaving(FindingKind.NAME_UNKNOWN).close();
    assertThat(disk.list(own)).containsExactly("app.log", "upload.tmp");
  }

  private static Map<String, String> settingsOf(TestBroker broker, String topic) {
    return broker.log(broker.topics().find(topic).orElseThrow(), 0).settings().values();
  }

  @Test
  void the_old_configs_delete_nothing_while_a_full_disk_postpones_the_options() throws IOException {
    SimDisk disk = new SimDisk(1);
    prepareChangedOptions(disk);
    disk.limitSpace(0);
    ByHand tasks = new ByHand();
    try (TestBroker broker = broker(disk, tasks)) {
      tasks.runAll();
      assertThat(settingsOf(broker, "a")).containsEntry("retention.ms", "-1");
      disk.limitSpace(1L << 40);
      tasks.runAll();
    }
    assertServed(disk, List.of("a"));
  }

  @Test
  void the_old_configs_delete_nothing_if_the_options_are_corrupt() throws IOException {
    SimDisk disk = new SimDisk(1);
    prepareChangedOptions(disk);
    try (DiskFile options = disk.open(DATA.resolve("a-0/log-options"))) {
      options.truncate(5);
    }
    broker(disk).leaving(FindingKind.OPTIONS_UNREADABLE).close();
    disk.delete(DATA.resolve("a-0/log-options"));
    assertServed(disk, List.of("a"));
  }

  @Test
  void a_directory_with_an_unlisted_partition_is_still_rejected() throws IOException {
    SimDisk unlisted = written("a");
    unlisted.createDirectories(DATA.resolve("other-0"));
    assertRejected(unlisted, StartupError.MISSING_META_PROPERTIES);

    SimDisk replaced = written("a");
    new PartitionMetadata(replaced, DATA.resolve("a-0")).write(new TopicId(7, 7));
    assertRejected(replaced, StartupError.MISSING_META_PROPERTIES);
  }

  @Test
  void an_unlisted_partition_beside_topics_is_kept_whole_and_not_served() throws IOException {
    SimDisk disk = new SimDisk(1);
    prepare(disk, true);
    write(disk, name -> {}, "stray");
    disk.delete(DATA.resolve("pending-topics"));
    ByHand tasks = new ByHand();
    try (TestBroker broker = broker(disk, tasks).leaving(FindingKind.TOPIC_UNKNOWN)) {
      tasks.runAll();
      assertThat(broker.topics().find("stray")).isEmpty();
    }
    try (LogDirectory directory = library(disk)) {
      assertThat(directory.log("stray").readFrom(0))
          .extracting(LogRecord::offset)
          .containsExactly(0L);
    }
  }

  @Test
  void a_lost_metadata_log_is_still_noticed_after_an_adoption() throws IOException {
    SimDisk disk = new SimDisk(1);
    prepare(disk, true);
    deleteDirectory(disk, METADATA);
    assertRejected(disk, StartupError.MISSING_METADATA_LOG);
    assertThatThrownBy(() -> library(disk)).hasMessageContaining(METADATA + " is missing");
  }

  @ParameterizedTest
  @ValueSource(strings = {"nothing", "half", "the first batch", "all but one byte"})
  void the_library_does_not_hide_a_truncated_metadata_log(String kept) throws IOException {
    SimDisk disk = new SimDisk(1);
    prepare(disk, true);
    try (DiskFile log = disk.open(METADATA.resolve("00000000000000000000.log"))) {
      ByteBuffer header = ByteBuffer.allocate(12);
      log.read(header, 0);
      log.truncate(
          switch (kept) {
            case "nothing" -> 0;
            case "half" -> log.sizeBytes() / 2;
            case "the first batch" -> header.capacity() + header.getInt(8);
            default -> log.sizeBytes() - 1;
          });
    }
    write(disk, name -> {}, "a");
    assertThatThrownBy(() -> broker(disk))
        .isInstanceOf(BrokerStartException.class)
        .hasMessageContaining("__cluster_metadata-0");
  }

  @Test
  void the_library_leaves_the_recovery_of_a_crashed_broker_to_the_broker() throws IOException {
    SimDisk disk = written("a");
    TestBroker broker = broker(disk);
    disk.cutPower();
    SimBroker.endPowerless(broker);
    SimDisk crashed = disk.restart(0);
    assertThatThrownBy(() -> library(crashed)).hasMessageContaining("did not shut down cleanly");
    broker(crashed).close();
    write(crashed, name -> {}, "c");
    assertServed(crashed, List.of("a", "c"));
  }
}
