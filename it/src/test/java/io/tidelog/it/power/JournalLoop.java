package io.tidelog.it.power;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.cluster.HealthWatch;
import io.tidelog.it.power.Ledger.Entry;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.utils.Utils;
import org.awaitility.core.ConditionFactory;

/**
 * Cuts the power of a {@link JournalSite} in the middle of a {@link JournalLoad}. A seed repeats
 * the choices but not the timing. After each cut:
 *
 * <ul>
 *   <li>Each acknowledged record is at its offset, unless it was deleted or compacted.
 *   <li>No deleted topic, and no deleted, compacted or truncated record is back.
 *   <li>The replicas of the topic that keeps all records are equal.
 *   <li>Startup has replayed each journal in full, and health has no finding.
 * </ul>
 */
final class JournalLoop {
  /** What a run must have had to be evidence. */
  enum Event {
    CUTS,
    CUTS_WITH_RESTORED_RECORDS,
    LAPS,
    RECORDS,
    TOPIC_DELETIONS,
    RECORD_DELETIONS,
    COMPACTED_RECORDS,
    MOVES,
    /** Of a replica's end, under load. */
    TRUNCATIONS
  }

  /** A small journal laps often. A large one keeps entries of logs that have changed since. */
  private static final List<Integer> JOURNAL_FILE_BYTES =
      List.of(64 << 10, 128 << 10, 512 << 10, 4 << 20);

  /** The cut comes after a random number of acknowledgements, so a slow machine does no less. */
  private static final int MIN_RECORDS = 300;

  private static final int MAX_RECORDS = 1500;

  private final Map<Event, Long> counts = new ConcurrentSkipListMap<>();
  private final JournalSite site;
  private final Random random;
  private final JournalLoad load;

  JournalLoop(JournalSite site, Random random) {
    this.site = site;
    this.random = random;
    load = new JournalLoad(site, event -> count(event, 1));
  }

  static ConditionFactory soon() {
    return CutLoop.withinLimit().pollInterval(Duration.ofMillis(20));
  }

  private void count(Event event, long more) {
    counts.merge(event, more, Long::sum);
  }

  Map<Event, Long> counts() {
    return counts;
  }

  void start(String fileSystem) throws Exception {
    site.createVolumes(fileSystem, random);
    startNodes();
    try (Admin admin = site.newAdmin()) {
      load.createTopics(admin);
    }
  }

  private void startNodes() throws Exception {
    site.start(JOURNAL_FILE_BYTES.get(random.nextInt(JOURNAL_FILE_BYTES.size())));
  }

  /** Runs the load, and cuts the power under it. */
  Volume.Loss cut() throws Exception {
    site.takeLogs();
    long goal = counts.getOrDefault(Event.RECORDS, 0L) + random.nextInt(MIN_RECORDS, MAX_RECORDS);
    try (JournalLoad.Run run = load.new Run(random)) {
      soon().until(() -> counts.getOrDefault(Event.RECORDS, 0L) >= goal);
      run.expectCut();
      site.cluster.killAll();
    }
    Volume.Loss loss = site.cutVolumes(random);
    count(Event.CUTS, 1);
    count(Event.LAPS, site.minLaps());
    count(
        Event.TRUNCATIONS,
        site.takeLogs().lines().filter(line -> line.contains("truncated from offset")).count());
    return loss;
  }

  /** Starts the nodes after a cut, and checks what they have. */
  void recover() throws Exception {
    startNodes();
    audit();
    String log = site.takeLogs();
    assertThat(log).doesNotContain("could not restore all logs");
    count(Event.CUTS_WITH_RESTORED_RECORDS, log.contains("has restored the last records") ? 1 : 0);
    if (!site.hasArchives()) {
      site.stop();
      startNodes();
      audit();
    }
  }

  private void audit() throws Exception {
    try (Admin admin = site.newAdmin()) {
      auditRecords(load.existing(admin));
    }
    counts.put(Event.COMPACTED_RECORDS, (long) load.compactedRecords());
    try (HealthWatch health = HealthWatch.start(site.cluster.bootstrap())) {
      CutLoop.withinLimit()
          .untilAsserted(() -> assertThat(health.remaining()).as("the findings").isEmpty());
    }
    if (site.ids.size() > 1) {
      for (int id : site.ids) {
        for (Ledger ledger : load.kept) {
          // A move that the cut has interrupted may be renaming the directory.
          soon()
              .ignoreExceptionsInstanceOf(IOException.class)
              .untilAsserted(() -> ledger.assertCopy("node " + id, stored(id, ledger.partition)));
        }
      }
    }
  }

  private void auditRecords(List<Ledger> ledgers) {
    Map<TopicPartition, NavigableMap<Long, Entry>> read = new HashMap<>();
    ledgers.forEach(ledger -> read.put(ledger.partition, new TreeMap<>()));
    Map<String, Object> configs =
        Map.of(
            "auto.offset.reset", "none",
            "max.poll.records", 100_000,
            "fetch.max.wait.ms", 10,
            "retry.backoff.ms", 10);
    try (var consumer = TestClients.consumer(site.cluster.bootstrap(), configs)) {
      Map<TopicPartition, Long> ends = consumer.endOffsets(read.keySet());
      Map<TopicPartition, Long> starts = consumer.beginningOffsets(read.keySet());
      consumer.assign(read.keySet());
      starts.forEach(consumer::seek);
      soon()
          .pollInterval(Duration.ofMillis(1))
          .until(() -> {
            for (var record : consumer.poll(Duration.ofMillis(20))) {
              read.get(new TopicPartition(record.topic(), record.partition()))
                  .put(
                      record.offset(),
                      Entry.of(record.key(), record.headers().toArray(), record.value() == null));
            }
            return ends.keySet().stream().allMatch(one -> consumer.position(one) >= ends.get(one));
          });
      for (Ledger ledger : ledgers) {
        TopicPartition partition = ledger.partition;
        ledger.audit(
            starts.get(partition), ends.get(partition), read.get(partition), site.ids.size() == 1);
      }
    }
  }

  /** The records in a replica's segments, read with Kafka's classes. */
  private NavigableMap<Long, Entry> stored(int id, TopicPartition partition) throws IOException {
    NavigableMap<Long, Entry> entries = new TreeMap<>();
    for (String directory : site.directoriesOf(id)) {
      Path replica = Path.of(directory, partition.toString());
      try (Stream<Path> files = Files.exists(replica) ? Files.list(replica) : Stream.of()) {
        for (Path segment : files.filter(file -> file.toString().endsWith(".log")).toList()) {
          ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(segment));
          for (var record : MemoryRecords.readableRecords(bytes).records()) {
            String key = new String(Utils.toArray(record.key()), UTF_8);
            entries.put(record.offset(), Entry.of(key, record.headers(), !record.hasValue()));
          }
        }
      }
    }
    return entries;
  }
}
