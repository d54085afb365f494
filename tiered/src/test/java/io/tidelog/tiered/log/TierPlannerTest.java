package io.tidelog.tiered.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.config.TierPolicy;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.segment.TimedSegment;
import io.tidelog.storage.view.LogView.Offsets;
import io.tidelog.tiered.log.TierPlanner.Backlog;
import io.tidelog.tiered.log.TierPlanner.Offload;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Test;

/** The log has ten offsets in each segment, and its active one begins at 30. */
class TierPlannerTest {
  private static final long NOW_MS = 1_000_000;
  private static final TopicIdPartition ORDERS = new TopicIdPartition(new Uuid(1, 1), 0, "orders");

  private final RemoteSegments remote = new RemoteSegments(ORDERS);
  private final Set<RemoteSegment> damaged = new HashSet<>();
  private long start;
  private long stable = 35;
  private long timestampMs = 1;
  private List<OffsetRange> lost = List.of();
  private Uuid uploading;
  private long retentionMs = -1;

  private record Local(
      long baseOffset, int sizeBytes, long firstTimestamp, long maxTimestamp, long modifiedMs)
      implements TimedSegment {}

  private long expiryMs = NOW_MS;

  private TierPlanner plan() {
    List<Local> segments =
        LongStream.of(0, 10, 20, 30)
            .mapToObj(base -> new Local(base, 100, timestampMs, timestampMs, 1))
            .toList();
    return new TierPlanner(
        new TierPlanner.Facts(
            new Offsets(start, stable, 35, 35),
            segments,
            400,
            LogSettings.of(Map.of("retention.ms", Long.toString(retentionMs))),
            new TierPolicy(true, false, false, -1, -1, 1000, -1, 0, -1),
            new Lineage(
                start, remote.finished(), one -> one.endOffset() + 1, true, damaged::contains),
            false,
            0,
            lost,
            offset ->
                lost.stream().anyMatch(range -> range.start() <= offset && offset < range.end()),
            uploading,
            NOW_MS,
            expiryMs));
  }

  private RemoteSegment listed(long from, long to, boolean isFinished) {
    RemoteLogSegmentId id = new RemoteLogSegmentId(ORDERS, new Uuid(2, remote.count()));
    remote.apply(new RemoteLogSegmentMetadata(id, from, to - 1, 1, 1, 1, 100, Map.of(0, from)));
    if (isFinished) {
      remote.apply(
          new RemoteLogSegmentMetadataUpdate(
              id, 1, Optional.empty(), RemoteLogSegmentState.COPY_SEGMENT_FINISHED, 1));
    }
    return remote.find(id.id()).orElseThrow();
  }

  @Test
  void only_sealed_and_stable_segments_that_are_not_remote_are_uploaded() throws IOException {
    assertThat(plan().backlog()).isEqualTo(new Backlog(0, 3, 300));
    listed(0, 15, true);
    listed(15, 30, false);
    assertThat(plan().backlog()).isEqualTo(new Backlog(1, 2, 200));
    stable = 29;
    assertThat(plan().backlog()).isEqualTo(new Backlog(1, 1, 100));
  }

  @Test
  void local_records_leave_only_up_to_a_gap_or_a_lost_range() throws IOException {
    listed(0, 20, true);
    listed(25, 30, true);
    assertThat(plan().offload()).contains(new Offload(35, 20));
    lost = List.of(new OffsetRange(12, 13));
    assertThat(plan().offload()).contains(new Offload(35, 12));
  }

  @Test
  void nothing_expires_locally_or_remotely_by_a_clock_that_is_in_doubt() throws IOException {
    listed(0, 30, true);
    retentionMs = 1000;
    assertThat(plan().offload()).isPresent();
    assertThat(plan().expired(_ -> true)).isPresent();
    expiryMs = 0;
    assertThat(plan().offload()).isEmpty();
    assertThat(plan().expired(_ -> true)).isEmpty();
  }

  @Test
  void the_active_segment_rolls_only_after_all_others_have_left() throws IOException {
    listed(0, 30, true);
    Offload offload = plan().offload().orElseThrow();
    assertThat(plan().rolls(offload, 2)).isFalse();
    assertThat(plan().rolls(offload, 3)).isTrue();
  }

  @Test
  void a_timestamp_in_the_future_keeps_only_the_active_segment_on_the_disk() throws IOException {
    listed(0, 30, true);
    timestampMs = NOW_MS - 10;
    assertThat(plan().offload()).isEmpty();
    timestampMs = NOW_MS + 3_000_000;
    assertThat(plan().offload()).contains(new Offload(30, 30));
  }

  @Test
  void an_unfinished_upload_is_deleted_only_if_others_have_its_offsets_and_it_has_ended() {
    RemoteSegment unfinished = listed(0, 10, false);
    assertThat(plan().isDoomed(unfinished)).isFalse();
    RemoteSegment finished = listed(0, 10, true);
    assertThat(plan().isDoomed(unfinished)).isTrue();
    uploading = unfinished.id();
    assertThat(plan().isDoomed(unfinished)).isFalse();
    assertThat(plan().isDoomed(finished)).isFalse();
    start = 10;
    assertThat(plan().isDoomed(finished)).isTrue();
  }

  @Test
  void retention_raises_the_start_only_to_the_end_of_a_segment_whose_last_offset_is_not_lost()
      throws IOException {
    retentionMs = 1000;
    stable = 29;
    long end = plan().expired(_ -> true).orElseThrow().endOffset();
    assertThat(end).isGreaterThanOrEqualTo(20);
    assertThat(plan().expired(backedUp -> backedUp <= 15).orElseThrow().endOffset()).isEqualTo(10);

    lost = List.of(new OffsetRange(15, end));
    assertThat(plan().expired(_ -> true).orElseThrow().endOffset()).isEqualTo(10);
  }

  @Test
  void a_damaged_segment_is_uploaded_again_before_it_is_deleted() throws IOException {
    RemoteSegment first = listed(0, 10, true);
    listed(10, 30, true);
    damaged.add(first);
    assertThat(plan().backlog().first()).isZero();
    assertThat(plan().offload()).contains(new Offload(35, 0));
    assertThat(plan().isDoomed(first)).isFalse();
    listed(0, 10, true);
    assertThat(plan().backlog().segments()).isZero();
    assertThat(plan().isDoomed(first)).isTrue();
  }
}
