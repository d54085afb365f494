package io.tidelog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.DiskLock;
import io.tidelog.disk.NioDisk;
import io.tidelog.faults.BrokerData;
import io.tidelog.library.LogDirectory;
import io.tidelog.storage.journal.JournalContents;
import io.tidelog.storage.journal.JournalRound;
import io.tidelog.storage.journal.LeftJournal;
import io.tidelog.testkit.CountingDisk;
import io.tidelog.testkit.Ports;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Each test has the directory of a broker that was killed while its journal had records. */
class JournalAfterCutTest {
  private static final int PARTITIONS = 12;
  private static final String SEGMENT = "orders-0/00000000000000000000.log";
  private static final NioDisk DISK = new NioDisk();

  @TempDir private static Path killed;
  private static String address;
  private static String metrics;
  private static long end;
  private static long syncedBytes;

  @TempDir private Path parent;
  private Path data;

  @BeforeAll
  static void kill(@TempDir Path node) throws Exception {
    Path running = node.resolve("data");
    int port = Ports.firstOfFree(2);
    address = "127.0.0.1:" + port;
    String metricsAddress = "127.0.0.1:" + (port + 1);
    try (RunningCommand _ = serve(running, metricsAddress);
        Admin admin = Admin.create(Map.of("bootstrap.servers", address));
        var producer = TestClients.producer(address, Map.of("linger.ms", 0))) {
      admin.createTopics(List.of(new NewTopic("orders", PARTITIONS, (short) 1))).all().get();
      await()
          .pollInSameThread()
          .ignoreException(NoSuchFileException.class)
          .until(() -> {
            syncedBytes = Files.size(running.resolve(SEGMENT));
            end = producer.send(new ProducerRecord<>("orders", 0, "k", "v")).get().offset() + 1;
            return hasEntry(running.resolve("sync-journal.a"));
          });
      copy(running, killed);
      metrics = await().ignoreExceptions().until(() -> scrape(metricsAddress), _ -> true);
    }
  }

  private static String scrape(String metricsAddress) throws IOException {
    try (var in = URI.create("http://" + metricsAddress + "/metrics").toURL().openStream()) {
      return new String(in.readAllBytes(), UTF_8);
    }
  }

  private static RunningCommand serve(Path directory, String metricsAddress) throws IOException {
    Path settings = directory.resolveSibling("server.properties");
    Files.writeString(
        settings,
        """
        listeners=PLAINTEXT://%s
        tidelog.metrics.address=%s
        tidelog.journal.file.bytes=65536
        """
            .formatted(address, metricsAddress));
    RunningCommand serve =
        RunningCommand.start("serve", settings.toString(), "--data", directory.toString());
    assertThat(serve.nextLine()).contains("ready");
    return serve;
  }

  private Broker start() throws IOException {
    return Broker.start(
        BrokerSettings.of(
            Map.of("log.dirs", data.toString(), "listeners", "PLAINTEXT://" + address)));
  }

  private static boolean hasEntry(Path journal) throws IOException {
    List<JournalRound.Entry> entries = new ArrayList<>();
    if (Files.exists(journal)) {
      try (DiskFile file = DISK.openReadOnly(journal)) {
        JournalContents.forEachRound(file, (_, round) -> entries.addAll(round.entries()));
      }
    }
    return !entries.isEmpty();
  }

  private static void copy(Path from, Path to) throws IOException {
    try (Stream<Path> files = Files.walk(from)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!file.endsWith(".lock") && !file.toString().endsWith(".tmp")) {
          Path copy = to.resolve(from.relativize(file));
          Files.createDirectories(copy.getParent());
          Files.copy(file, copy);
        }
      }
    }
  }

  @BeforeEach
  void copyKilled() throws IOException {
    data = parent.resolve("data");
    copy(killed, data);
  }

  /** Leaves a part of the last batch of orders-0. */
  private void cutPower() throws IOException {
    try (FileChannel segment = FileChannel.open(data.resolve(SEGMENT), WRITE)) {
      segment.truncate(syncedBytes + 20);
    }
  }

  private void damageJournal() throws IOException {
    try (FileChannel journal = FileChannel.open(data.resolve("sync-journal.a"), WRITE)) {
      journal.write(ByteBuffer.allocate(4), 0);
    }
  }

  private CommandRun run(String line) {
    return CommandRun.of(
        Stream.of(line.split(" "))
            .map(word -> word.replace("DATA", data.toString()).replace("BROKER", address))
            .toArray(String[]::new));
  }

  private long endOffline() throws IOException {
    try (LogDirectory directory = LogDirectory.openReadOnly(data)) {
      return directory.find("orders", 0).orElseThrow().endOffset();
    }
  }

  private void assertOpensInKafka() throws IOException {
    assertThat(data.resolve("meta.properties"))
        .content(UTF_8)
        .contains("version=1")
        .doesNotContain("journal");
    assertThat(DISK.list(data))
        .noneMatch(name -> name.startsWith("sync-journal") && !name.endsWith(".cut"));
  }

  @Test
  void the_metrics_count_the_round() {
    assertThat(metrics)
        .containsPattern("tidelog_journal_rounds_total\\{directory=.*} 1")
        .containsPattern("tidelog_journal_logs_total\\{directory=.*} 1")
        .containsPattern("tidelog_journal_bytes_total\\{directory=.*} [1-9]\\d")
        .containsPattern("tidelog_journal_fallbacks_total\\{directory=.*} 0")
        .containsPattern("tidelog_journal_laps_total\\{directory=.*} 0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"dump DATA/" + SEGMENT, "explain offset orders-0 0 --dir DATA"})
  void a_tool_rejects_only_a_log_that_lacks_records(String line) throws IOException {
    assertThat(run(line).exitCode()).isEqualTo(ExitCode.OK);

    cutPower();

    CommandRun rejected = run(line);
    assertThat(rejected.exitCode()).isEqualTo(ExitCode.UNREACHABLE);
    assertThat(rejected.err()).contains("orders-0", "tidelog repair --apply");
    assertThat(run("explain lso orders-1 --dir DATA").exitCode()).isEqualTo(ExitCode.OK);
  }

  @Test
  void the_library_and_the_console_reject_a_directory_that_lacks_records() throws IOException {
    assertThat(endOffline()).isEqualTo(end);

    cutPower();

    assertThatThrownBy(this::endOffline).hasMessageContaining("tidelog repair --apply " + data);
    assertThat(run("console --dir DATA").err()).contains("tidelog repair --apply");
  }

  @Test
  void the_journal_of_a_running_broker_is_not_read() throws IOException {
    damageJournal();
    CountingDisk counting = new CountingDisk(DISK);
    counting.countOnly(file -> file.toString().contains("sync-journal"));
    try (DiskLock _ = DISK.lock(data.resolve(".lock"))) {
      LeftJournal.in(counting, data).requireNothingMissing();
      assertThat(counting.take().readBytes()).isZero();
    }
    assertThatThrownBy(LeftJournal.in(counting, data)::requireNothingMissing)
        .hasMessageContaining("is corrupt");
    assertThat(counting.take().readBytes()).isPositive();
  }

  @Test
  void a_backup_has_the_journaled_records_or_is_rejected() throws IOException {
    cutPower();
    assertThat(run("backup create DATA.store --data DATA").exitCode()).isEqualTo(ExitCode.OK);
    assertThat(data.resolve(SEGMENT)).hasSize(syncedBytes + 20);
    damageJournal();
    assertThat(run("backup create DATA.other --data DATA").err()).contains("tidelog repair");

    assertThat(run("restore DATA.store --data DATA.restored --execute").exitCode())
        .isEqualTo(ExitCode.OK);
    data = parent.resolve("data.restored");
    assertThat(endOffline()).isEqualTo(end);
    assertOpensInKafka();
  }

  @Test
  void verify_checks_the_logs_with_their_journaled_records() throws IOException {
    CommandRun afterKill = run("verify DATA --json");
    assertThat(afterKill.out()).contains("journal-left").doesNotContain("name-unknown");
    assertThat(afterKill.exitCode()).isEqualTo(ExitCode.OK);

    cutPower();

    for (String line : List.of("verify DATA --json", "verify DATA/orders-0 --json")) {
      assertThat(run(line).out())
          .contains("journal-not-replayed", "\"damage\":0")
          .doesNotContain("torn-tail", "past-end");
    }
    assertThat(run("verify DATA/orders-1").exitCode()).isEqualTo(ExitCode.OK);
    assertThat(data.resolve(SEGMENT)).hasSize(syncedBytes + 20);
  }

  @Test
  void repair_replays_the_journal_and_ends_it() throws IOException {
    cutPower();
    assertThat(run("repair DATA").out())
        .contains("restore the last records of orders-0", "remove the journal")
        .doesNotContain("truncate");
    assertThat(data.resolve(SEGMENT)).hasSize(syncedBytes + 20);

    assertThat(run("repair --apply DATA").exitCode()).isEqualTo(ExitCode.OK);

    assertThat(data.resolve(SEGMENT)).hasSameBinaryContentAs(killed.resolve(SEGMENT));
    assertOpensInKafka();
  }

  @Test
  void a_segment_that_the_journal_needs_is_missed() throws IOException {
    Files.delete(data.resolve(SEGMENT));

    assertThat(run("verify DATA").out()).contains("journal-damaged", "for orders-0");
    assertThat(run("repair DATA").out()).containsOnlyOnce("may have had later records");
  }

  @Test
  void repair_keeps_a_journal_that_has_records_of_a_log_that_was_moved_away() throws IOException {
    cutPower();
    Files.move(data.resolve("orders-0"), parent.resolve("orders-0"));

    assertThat(run("repair --apply DATA").out()).contains("keep its files");

    List<String> kept = DISK.list(data).stream().filter(name -> name.endsWith(".cut")).toList();
    assertThat(kept).hasSize(2).anyMatch(name -> name.startsWith("sync-journal.a"));
    assertThat(data.resolve(kept.stream().sorted().findFirst().orElseThrow()))
        .hasSameBinaryContentAs(killed.resolve("sync-journal.a"));
  }

  @Test
  void the_journal_waits_for_a_partition_on_a_volume_that_is_not_mounted() throws IOException {
    cutPower();
    Path volume = parent.resolve("volume");
    Path unmounted = Files.move(data.resolve("orders-0"), parent.resolve("unmounted"));
    Files.createSymbolicLink(data.resolve("orders-0"), volume);

    assertThatThrownBy(this::start).hasMessageContaining("the journal has its last records");
    assertThat(run("repair --apply DATA").exitCode()).isNotEqualTo(ExitCode.OK);

    Files.move(unmounted, volume);
    start().close();
    assertThat(endOffline()).isEqualTo(end);
  }

  @Test
  void repair_changes_nothing_while_the_owner_of_the_journal_is_unknown() throws IOException {
    cutPower();
    Files.delete(data.resolve("meta.properties"));

    assertThat(run("repair --apply DATA").exitCode()).isNotEqualTo(ExitCode.OK);

    assertThat(data.resolve(SEGMENT)).hasSize(syncedBytes + 20);
    assertThat(data.resolve("sync-journal.a")).exists();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void the_logs_of_a_damaged_journal_are_doubtful_until_one_command_accepts_that(boolean repairs)
      throws IOException {
    damageJournal();
    assertThat(run("verify DATA").out()).contains("journal-damaged");
    assertThat(run("dump DATA/sync-journal.a").exitCode()).isEqualTo(ExitCode.FAILED);
    if (repairs) {
      assertThat(run("repair --apply DATA").exitCode()).isEqualTo(ExitCode.OK);
      assertOpensInKafka();
    }
    try (Broker _ = start()) {
      assertThat(run("health -b BROKER").out())
          .contains("offsets-lost", "orders-0", "12 partitions in all", "give-up --all");

      assertThat(run("cluster give-up --all --execute -b BROKER").lines()).hasSize(PARTITIONS);

      assertThat(run("health -b BROKER").out()).contains("offsets status=ok");
    }
    assertThat(run("verify DATA --json").out()).contains("cut-copy").doesNotContain("name-unknown");
    String kept = DISK.list(data).stream().filter(name -> name.contains(".a.")).findAny().get();
    assertThat(run("dump DATA/" + kept).out()).contains("topic=orders");
  }

  @Test
  void dump_and_explain_show_rounds_and_entries() {
    assertThat(run("dump DATA/sync-journal.a").out())
        .contains("round position=4096 sequence=1", "batches topic=orders partition=0")
        .contains("logPosition=" + syncedBytes, "lastOffset=" + (end - 1));
    assertThat(run("explain bytes DATA/sync-journal.a@4120").out()).contains("field=sequence");
    assertThat(run("explain bytes DATA/sync-journal.a@4140").out()).contains("orders-0");
    assertThat(run("explain bytes DATA/sync-journal.a@8191").out()).contains("field=padding");
    assertThat(run("explain bytes DATA/sync-journal.a@8192").out()).contains("no valid round");
  }

  @Test
  void a_reset_removes_the_journal_and_its_mark() throws IOException {
    BrokerData.delete(List.of(data));

    assertOpensInKafka();
  }
}
