package io.tidelog.tiered.metadata;

import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.junit.jupiter.api.Test;

class RemoteSegmentsTest {
  static final TopicIdPartition ORDERS = new TopicIdPartition(new Uuid(1, 2), 0, "orders");

  private final RemoteSegments segments = new RemoteSegments(ORDERS);

  static RemoteLogSegmentMetadata started(long start, long end, Map<Integer, Long> epochs) {
    RemoteLogSegmentId id = new RemoteLogSegmentId(ORDERS, new Uuid(start, end));
    return new RemoteLogSegmentMetadata(id, start, end, 5, 1, 6, 100, epochs, true);
  }

  static RemoteLogSegmentMetadataUpdate to(
      RemoteLogSegmentMetadata segment, RemoteLogSegmentState state) {
    return RemoteSegment.of(segment).update(state, 7, 1);
  }

  private RemoteLogSegmentMetadata finish(long start, long end, Map<Integer, Long> epochs) {
    RemoteLogSegmentMetadata segment = started(start, end, epochs);
    segments.apply(segment);
    segments.apply(to(segment, COPY_SEGMENT_FINISHED));
    return segment;
  }

  @Test
  void only_a_finished_segment_is_found_by_offset() {
    RemoteLogSegmentMetadata segment = started(0, 9, Map.of(0, 0L));
    segments.apply(segment);
    assertThat(segments.find(0, 5)).isEmpty();
    segments.apply(to(segment, COPY_SEGMENT_FINISHED));
    assertThat(segments.find(0, 5)).isPresent();
    assertThat(segments.finishedBytes()).isEqualTo(100);
    segments.apply(to(segment, DELETE_SEGMENT_STARTED));
    assertThat(segments.find(0, 5)).isEmpty();
    assertThat(segments.finishedBytes()).isZero();
    assertThat(segments.deletedBelow()).isEqualTo(10);
    segments.apply(to(segment, DELETE_SEGMENT_FINISHED));
    assertThat(segments.all()).isEmpty();
    assertThat(segments.highestOffset(0)).hasValue(9);
  }

  @Test
  void late_and_repeated_records_do_not_change_a_state_back() {
    RemoteLogSegmentMetadata kept = finish(0, 9, Map.of(0, 0L));
    RemoteLogSegmentMetadata abandoned = started(10, 19, Map.of(0, 10L));
    segments.apply(abandoned);
    segments.apply(to(abandoned, DELETE_SEGMENT_STARTED));

    segments.apply(kept);
    segments.apply(to(kept, COPY_SEGMENT_FINISHED));
    segments.apply(to(kept, DELETE_SEGMENT_FINISHED));
    segments.apply(to(abandoned, COPY_SEGMENT_FINISHED));

    assertThat(segments.all())
        .map(RemoteSegment::state)
        .containsExactly(COPY_SEGMENT_FINISHED, DELETE_SEGMENT_STARTED);
    assertThat(segments.finishedBytes()).isEqualTo(100);
    assertThat(segments.deletedBelow()).isZero();
  }

  @Test
  void an_offset_is_found_in_its_own_epoch_among_overlapping_segments() {
    finish(0, 99, Map.of(0, 0L, 1, 50L));
    finish(10, 19, Map.of(0, 10L));
    finish(40, 120, Map.of(0, 40L, 2, 45L));

    assertThat(segments.find(0, 15).orElseThrow().endOffset()).isEqualTo(99);
    assertThat(segments.find(0, 47).orElseThrow().endOffset()).isEqualTo(99);
    assertThat(segments.find(1, 60).orElseThrow().endOffset()).isEqualTo(99);
    assertThat(segments.find(2, 60).orElseThrow().endOffset()).isEqualTo(120);
    assertThat(segments.find(0, 60)).isEmpty();
    assertThat(segments.find(1, 100)).isEmpty();
    assertThat(segments.firstFrom(100, any -> true).orElseThrow().startOffset()).isEqualTo(40);
    assertThat(segments.highestOffset(0)).hasValue(49);
  }

  @Test
  void a_plugins_custom_metadata_reaches_the_record_of_the_deletion() {
    RemoteLogSegmentMetadata segment = started(0, 9, Map.of(0, 0L));
    Optional<CustomMetadata> custom = Optional.of(new CustomMetadata(new byte[] {1, 2}));
    RemoteLogSegmentMetadataUpdate finished =
        new RemoteLogSegmentMetadataUpdate(
            segment.remoteLogSegmentId(), 8, custom, COPY_SEGMENT_FINISHED, 2);
    segments.apply(segment);
    segments.apply(finished);

    RemoteSegment stored = segments.all().get(0);
    assertThat(stored.toKafka()).isEqualTo(segment.createWithUpdates(finished));
    assertThat(stored.update(DELETE_SEGMENT_STARTED, 9, 3).customMetadata()).isEqualTo(custom);
  }
}
