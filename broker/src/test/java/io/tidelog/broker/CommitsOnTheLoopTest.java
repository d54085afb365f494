package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which thread appends an offset commit. {@link LoopGuard} fails a roll or a sync on the loop. */
class CommitsOnTheLoopTest extends WithHeldWork {
  private static final String OFFSETS = "__consumer_offsets";
  private static final int SEGMENT_BYTES = 1 << 20;

  /** A commit stays on the loop only if the thread of the previous one has left the partition. */
  private static final int ATTEMPTS = 200;

  private final List<Boolean> wasOnLoop = new CopyOnWriteArrayList<>();
  private Topic topic;
  private PartitionLog log;
  private long offset;

  @Override
  BrokerSettings settings() {
    return super.settings()
        .with("offsets.topic.num.partitions", "1")
        .with("offsets.topic.segment.bytes", "" + SEGMENT_BYTES);
  }

  @BeforeEach
  void commitOnce() throws IOException {
    topic = broker.create("committed", 20, Map.of());
    commit(1, "");
    log = broker.log(broker.topics().find(OFFSETS).orElseThrow(), 0);
    log.addListener(moved -> wasOnLoop.add(LoopGuard.isOnLoop()));
  }

  private void commit(int partitions, String metadata) throws IOException {
    OffsetCommitRequestData request = CoordinatedState.commitOf(topic, "group", ++offset);
    var first = request.topics().get(0).partitions().get(0).setCommittedMetadata(metadata);
    request
        .topics()
        .get(0)
        .setPartitions(
            IntStream.range(0, partitions)
                .mapToObj(index -> first.duplicate().setPartitionIndex(index))
                .toList());
    assertThat(CoordinatedState.commit(client.wire(), request)).isEqualTo("NONE");
  }

  private void commitRepeatedly(int partitions, String metadata) throws IOException {
    for (int i = 0; i < ATTEMPTS; i++) {
      commit(partitions, metadata);
    }
  }

  @Test
  void small_commits_stay_on_the_loop_and_survive_a_restart() throws IOException {
    commitRepeatedly(1, "");
    assertThat(wasOnLoop).contains(true);
    stop();
    start();
    assertThat(CoordinatedState.committed(client.wire(), topic, "group")).contains("" + offset);
  }

  @Test
  void large_commits_leave_the_loop() throws IOException {
    commitRepeatedly(20, "m".repeat(600));
    assertThat(wasOnLoop).containsOnly(false);
  }

  @Test
  void a_roll_by_size_leaves_the_loop() throws IOException {
    while (log.segmentInfos().size() == 1) {
      commit(2, "m".repeat(4000));
    }
    assertThat(wasOnLoop).contains(true, false);
  }

  @Test
  void a_roll_by_age_leaves_the_loop() throws IOException {
    commitRepeatedly(1, "");
    nowMs.addAndGet(log.settings().segmentMs() + 1);
    commit(1, "");
    assertThat(log.segmentInfos()).hasSize(2);
  }

  @Test
  void a_commit_that_is_flushed_leaves_the_loop() throws IOException {
    log.apply(LogSettings.of(Map.of("flush.messages", "1")));
    commitRepeatedly(1, "");
    assertThat(wasOnLoop).containsOnly(false);
  }
}
