package io.tidelog.tiered.metadata;

import static io.tidelog.tiered.metadata.MetadataRecords.TOPIC;
import static io.tidelog.tiered.metadata.RemoteSegmentsTest.ORDERS;
import static io.tidelog.tiered.metadata.RemoteSegmentsTest.started;
import static io.tidelog.tiered.metadata.RemoteSegmentsTest.to;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.COPY_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_FINISHED;
import static org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.config.TierSettings;
import io.tidelog.controller.Controller;
import io.tidelog.controller.NewTopic;
import io.tidelog.replica.Partition;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.producer.TransactionGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RemoteMetadataTest {
  private final RemoteLogSegmentMetadata first = started(0, 9, Map.of(0, 0L));

  @TempDir Path data;
  private Broker broker;
  private RemoteMetadata metadata;

  @BeforeEach
  void start() throws Exception {
    broker =
        Broker.start(BrokerSettings.embedded(data).with(TierSettings.METADATA_PARTITIONS, "2"));
    metadata = RemoteMetadata.open(broker.internals().node(), broker.internals().around());
  }

  @AfterEach
  void stop() throws IOException {
    metadata.close();
    broker.close();
  }

  private Partition log() {
    return broker
        .internals()
        .node()
        .cache()
        .find(TOPIC)
        .orElseThrow()
        .partitions()
        .get(MetadataRecords.partitionOf(ORDERS, 2));
  }

  private void append(List<byte[]> values) throws IOException {
    SimpleRecord[] records =
        values.stream()
            .map(value -> new SimpleRecord(System.currentTimeMillis(), value))
            .toArray(SimpleRecord[]::new);
    log()
        .appendState(
            MemoryRecords.withRecords(Compression.NONE, records).buffer(), TransactionGuard.NONE);
  }

  @Test
  void segments_are_unknown_after_a_restart_until_somebody_asks() throws Exception {
    assertThat(metadata.catchUp(ORDERS).get().all()).isEmpty();
    assertThat(broker.internals().node().cache().find(TOPIC)).isEmpty();
    metadata.write(first).get();
    metadata.write(to(first, COPY_SEGMENT_FINISHED)).get();
    assertThat(log().settings().retentionMs()).isEqualTo(-1);
    stop();
    start();

    assertThat(metadata.segments(ORDERS)).isEmpty();
    assertThat(metadata.catchUpAll().get()).map(RemoteSegments::partition).containsExactly(ORDERS);
    assertThat(metadata.segments(ORDERS).orElseThrow().find(0, 9)).isPresent();
  }

  @Test
  void an_upload_cannot_finish_after_another_leader_began_to_delete_it() throws Exception {
    metadata.write(first).get();
    append(List.of(MetadataRecords.encode(to(first, DELETE_SEGMENT_STARTED))));

    assertThatThrownBy(() -> metadata.write(to(first, COPY_SEGMENT_FINISHED)).get())
        .hasCauseInstanceOf(IllegalStateException.class)
        .hasMessageContaining("because it is DELETE_SEGMENT_STARTED");
  }

  @Test
  void a_partition_is_charged_to_the_pool_until_it_is_deleted_and_has_no_segment()
      throws Exception {
    Limit heap = broker.internals().node().cache().limits().remoteSegmentBytes();
    metadata.write(first).get();
    metadata.write(to(first, COPY_SEGMENT_FINISHED)).get();
    metadata.forgetEmpty(segments -> true);
    metadata.write(to(first, DELETE_SEGMENT_STARTED)).get();
    metadata.write(to(first, DELETE_SEGMENT_FINISHED)).get();
    metadata.forgetEmpty(segments -> false);
    assertThat(metadata.catchUp(ORDERS).get().deletedBelow()).isEqualTo(10);
    assertThat(heap.bytes()).isPositive();

    metadata.forgetEmpty(segments -> true);
    metadata.catchUpAll().get();
    assertThat(heap.bytes()).isZero();
  }

  @Test
  void a_foreign_record_is_skipped_and_reported() throws Exception {
    metadata.write(first).get();
    append(List.of(new byte[] {9, 9, 9}));
    metadata.write(to(first, COPY_SEGMENT_FINISHED)).get();

    RemoteSegments segments = metadata.catchUp(ORDERS).get();
    assertThat(segments.finished()).hasSize(1);
    assertThat(segments.isComplete()).isFalse();
    assertThat(metadata.problems(true))
        .singleElement()
        .asString()
        .contains("the record at offset 1");
  }

  @Test
  void a_list_whose_first_records_are_deleted_is_incomplete_after_a_restart() throws Exception {
    metadata.write(first).get();
    log().advanceStart(1);
    stop();
    start();

    assertThat(metadata.catchUp(ORDERS).get().isComplete()).isFalse();
  }

  @Test
  void a_topic_that_somebody_created_with_a_retention_is_reported() throws Exception {
    List<NewTopic> topic = List.of(NewTopic.named(TOPIC).withPartitions(2));
    broker.internals().node().control().createTopics(topic, Controller.Mode.APPLY).get();

    assertThat(metadata.problems(true)).singleElement().asString().contains("retention.ms=-1");
  }

  @Test
  void operations_fail_after_close() {
    metadata.close();

    assertThatThrownBy(() -> metadata.write(first).get()).hasMessageContaining("shutting down");
    assertThatThrownBy(() -> metadata.catchUp(ORDERS).get()).hasMessageContaining("shutting down");
  }

  @Test
  @Tag("long")
  void a_hundred_thousand_segments_load_in_many_reads() throws Exception {
    metadata.write(first).get();
    List<byte[]> values = new ArrayList<>();
    for (long start = 10; start <= 1_000_000; start += 10) {
      RemoteLogSegmentMetadata segment = started(start, start + 9, Map.of(0, start));
      values.add(MetadataRecords.encode(segment));
      values.add(MetadataRecords.encode(to(segment, COPY_SEGMENT_FINISHED)));
      if (values.size() == 1000) {
        append(values);
        values.clear();
      }
    }

    RemoteSegments segments = metadata.catchUp(ORDERS).get();

    assertThat(segments.finished()).hasSize(100_000);
    assertThat(segments.find(0, 777_777).orElseThrow().startOffset()).isEqualTo(777_770);
  }
}
