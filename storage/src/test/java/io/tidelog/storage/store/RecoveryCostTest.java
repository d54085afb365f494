package io.tidelog.storage.store;

import static io.tidelog.testkit.SimClock.START_MS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.testkit.CountingDisk;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.kafka.LogHistory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RecoveryCostTest {
  private static final Path DATA = Path.of("/data");
  private static final Map<String, String> CONFIG = Map.of("segment.bytes", "1500000");

  /** What has happened to the last segment. */
  enum Tail {
    UNFLUSHED,
    HALF_FLUSHED,
    /** The newest producer snapshot is in its middle. */
    AFTER_RESTART,
    TORN
  }

  @ParameterizedTest
  @CsvSource({
    "RECENT, UNFLUSHED",
    "LARGE_BATCHES, HALF_FLUSHED",
    "ABORTS, UNFLUSHED",
    "ABORTS, HALF_FLUSHED",
    "ABORTS, AFTER_RESTART",
    "ABORTS, TORN"
  })
  void startup_after_a_kill_reads_the_log_once(LogHistory history, Tail tail) throws IOException {
    List<ByteBuffer> batches = history.batches(2 << 20, START_MS);
    int half = batches.size() * 7 / 8;
    SimDisk disk = new SimDisk(1);
    Replica replica = follow(disk, batches.subList(0, half));
    if (tail == Tail.AFTER_RESTART) {
      replica.close();
      replica = follow(disk, List.of());
    } else if (tail == Tail.HALF_FLUSHED) {
      replica.log.flush();
      replica.store.saveCheckpoints();
    }
    append(replica.log, batches.subList(half, batches.size()));
    List<ActiveProducer> producers = replica.log.transactions().activeProducers();
    Map<Long, String> committed = CommittedReader.all(replica.log);
    Path active = replica.log.segmentInfos().get(1).path(SegmentFiles.LOG);
    boolean isFlushed = tail == Tail.HALF_FLUSHED || tail == Tail.AFTER_RESTART;
    long rereadBytes = isFlushed ? disk.sizeBytes(active) : replica.log.sizeBytes();
    SimDisk killed = disk.kill(1);
    if (tail == Tail.TORN) {
      Damage damage = new Damage(killed);
      damage.append(active, Arrays.copyOf(damage.bytes(active), 30));
    }

    CountingDisk counted = new CountingDisk(killed);
    try (Replica recovered = Replica.open(counted, DATA, CONFIG)) {
      assertThat(counted.take().readBytes()).isBetween(rereadBytes, rereadBytes * 5 / 4);
      LogReplica.of(recovered.log).becomeFollower(0);
      recovered.commitAll(0);
      assertThat(recovered.log.transactions().activeProducers())
          .containsExactlyInAnyOrderElementsOf(producers);
      assertThat(CommittedReader.all(recovered.log)).isEqualTo(committed);
    }
    Soundness.require(killed, List.of(DATA));
  }

  private static Replica follow(SimDisk disk, List<ByteBuffer> batches) throws IOException {
    Replica replica = Replica.open(disk, DATA, CONFIG);
    LogReplica.of(replica.log).becomeFollower(0);
    append(replica.log, batches);
    return replica;
  }

  private static void append(PartitionLog log, List<ByteBuffer> batches) throws IOException {
    for (ByteBuffer batch : batches) {
      LogReplica.of(log).appendAsFollower(0, batch.duplicate());
    }
    LogReplica.of(log).raiseHighWatermark(0, log.view().end());
  }
}
