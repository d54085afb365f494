package io.tidelog.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tidelog.backup.format.ClientView;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.write.ClientBackup;
import io.tidelog.broker.Broker;
import io.tidelog.record.RecordBatch;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.coordinator.group.generated.OffsetCommitValue;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ClientBackupTest extends CopyFixture {
  private List<Long> fetchedOffsets() {
    List<Long> offsets = new ArrayList<>();
    for (ApiMessage request : requests) {
      if (request instanceof FetchRequestData fetch) {
        offsets.add(fetch.topics().get(0).partitions().get(0).fetchOffset());
      }
    }
    requests.clear();
    return offsets;
  }

  private static FetchResponseData.PartitionData partitionOf(FetchResponseData response) {
    return response.responses().get(0).partitions().get(0);
  }

  /** Changes the first batch of each fetch, and corrects its CRC. */
  private void alterBatch(java.util.function.Consumer<ByteBuffer> change) {
    on(
        FetchResponseData.class,
        response -> {
          ByteBuffer bytes = ((MemoryRecords) partitionOf(response).records()).buffer();
          change.accept(bytes);
          bytes.putInt(RecordBatch.CRC_AT, (int) RecordBatch.at(bytes, 0).computeCrc());
        });
  }

  private void alterTopic(java.util.function.Consumer<MetadataResponseTopic> change) {
    on(
        MetadataResponseData.class,
        response ->
            response.topics().stream().filter(found -> found.name().equals(topic)).forEach(change));
  }

  private void recreate() throws Exception {
    admin.deleteTopics(List.of(topic)).all().get();
    create();
  }

  private void assertFailsWith(String message) throws IOException {
    assertThatThrownBy(() -> newProcess(1).writePoint()).hasMessageContaining(message);
    assertThat(archive().hasPoints()).isFalse();
    forgetHooks();
  }

  @Test
  void a_commit_keeps_a_later_epoch_than_its_partition_and_its_retention_starts_at_the_restore()
      throws Exception {
    write("a", "b");
    commit(new OffsetAndMetadata(1, Optional.of(1_000_000_000), ""));
    nowMs.addAndGet(-Duration.ofDays(30).toMillis());
    newProcess().writePoint();
    long beforeMs = System.currentTimeMillis();
    Broker copy = restore();
    var consumer =
        closing(
            TestClients.consumer(client(copy, "group.id", topic, "enable.auto.commit", "false")));
    consumer.assign(List.of(first));
    assertThat(consumer.poll(Duration.ofMinutes(1)))
        .extracting(ConsumerRecord::value)
        .containsExactly("b");

    var offsets = closing(TestClients.bytesConsumer(client(copy, "auto.offset.reset", "earliest")));
    offsets.assign(List.of(new TopicPartition("__consumer_offsets", topic.hashCode() % 50)));
    ByteBuffer value =
        ByteBuffer.wrap(offsets.poll(Duration.ofMinutes(1)).iterator().next().value());
    short version = value.getShort();
    assertThat(new OffsetCommitValue(new ByteBufferAccessor(value), version).commitTimestamp())
        .isGreaterThanOrEqualTo(beforeMs);
  }

  @Test
  void new_producer_ids_exceed_those_that_an_earlier_process_copied() throws Exception {
    write("a");
    alterBatch(bytes -> bytes.putLong(RecordBatch.PRODUCER_ID_AT, 1L << 60));
    write("b");
    newProcess().writePoint();
    forgetHooks();
    newProcess().writePoint();
    Broker copy = restore();
    producer = closing(TestClients.producer(client(copy)));
    write("c");
    assertThat(
            closing(Admin.create(client(copy)))
                .describeProducers(List.of(first))
                .partitionResult(first)
                .get()
                .activeProducers())
        .anyMatch(state -> state.producerId() > 1L << 60);
  }

  @Test
  void a_commit_beyond_the_end_is_lowered_and_listed() throws Exception {
    write("a");
    commit(new OffsetAndMetadata(9));
    Point point = newProcess().writePoint();
    assertThat(omissionsOf(point)).contains("lowered", "(9 to 1)");
    assertThat(point.client().orElseThrow().commits())
        .extracting(ClientView.Commit::offset)
        .containsExactly(1L);
  }

  @Test
  void a_write_during_the_cut_makes_it_busy_and_the_cut_has_what_a_group_has_read()
      throws Exception {
    once(
        ListGroupsRequestData.class,
        request -> {
          write("a");
          commit(new OffsetAndMetadata(1));
        });
    ClientBackup backup = newProcess();
    Point point = backup.writePoint();
    assertThat(point.client().orElseThrow().activity())
        .containsExactly("Producers write to: " + topic + ".");
    assertThat(point.maySplitTransactions()).isFalse();
    assertThat(omissionsOf(point)).doesNotContain("lowered");
    assertThat(backup.writePoint().client().orElseThrow().isQuiet()).isTrue();
    assertThat(backup.writePoint().number()).isEqualTo(2);
  }

  @Test
  @SuppressWarnings("removal") // A group without members has no other source of its metadata.
  void an_offset_that_a_transaction_is_changing_keeps_its_stable_value() throws Exception {
    write("a", "b");
    commit(new OffsetAndMetadata(1));
    var worker = closing(TestClients.producer(client(source, "transactional.id", topic)));
    worker.initTransactions();
    worker.beginTransaction();
    worker.sendOffsetsToTransaction(
        Map.of(first, new OffsetAndMetadata(2)), new ConsumerGroupMetadata(topic));
    ClientView view = newProcess().writePoint().client().orElseThrow();
    assertThat(view.isQuiet()).isFalse();
    assertThat(view.commits()).extracting(ClientView.Commit::offset).containsExactly(1L);
  }

  @Test
  void members_writes_and_commits_after_a_quiet_point_are_named() throws Exception {
    commit(new OffsetAndMetadata(0));
    ClientBackup backup = newProcess();
    backup.writePoint();
    assertThat(backup.activitySincePoint()).isEmpty();
    write("a");
    var consumer = closing(TestClients.consumer(client(source, "group.id", topic)));
    consumer.subscribe(List.of(topic));
    assertThat(consumer.poll(Duration.ofMinutes(1))).hasSize(1);
    consumer.commitSync();
    assertThat(backup.activitySincePoint())
        .containsExactly(
            "Producers write to: " + topic + ".",
            "These groups commit offsets: " + topic + ".",
            "These groups have members: " + topic + ".");
  }

  @Test
  void a_group_that_one_listing_misses_is_copied() throws Exception {
    commit(new OffsetAndMetadata(0));
    once(ListGroupsResponseData.class, response -> response.setGroups(List.of()));
    assertThat(newProcess().writePoint().client().orElseThrow().commits()).hasSize(1);
  }

  @Test
  void a_brokers_retention_goes_to_the_topic_and_foreign_configs_are_listed() throws Exception {
    on(
        DescribeConfigsResponseData.class,
        response ->
            Map.of("vendor.placement", "east", "flush.ms", "soon")
                .forEach((name, value) ->
                    response
                        .results()
                        .get(response.results().size() - 1)
                        .configs()
                        .add(
                            new DescribeConfigsResourceResult()
                                .setName(name)
                                .setValue(value)
                                .setConfigSource((byte) 1))));
    Point point = newProcess().writePoint();
    assertThat(configsOf(point))
        .containsEntry("retention.ms", "3600000000")
        .doesNotContainKeys("vendor.placement", "flush.ms");
    assertThat(omissionsOf(point)).contains("vendor.placement=east", "flush.ms=soon");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_deleted_key_does_not_return_after_its_tombstone_was_missed(boolean hidesConfigs)
      throws Exception {
    if (hidesConfigs) {
      on(
          DescribeConfigsResponseData.class,
          response ->
              response
                  .results()
                  .forEach(
                      result -> result.setErrorCode(Errors.TOPIC_AUTHORIZATION_FAILED.code())));
    }
    ok(
        "configs set --topic % cleanup.policy=compact delete.retention.ms=1 segment.ms=1 min.cleanable.dirty.ratio=0 @");
    write("gone");
    write("kept");
    newProcess().writePoint();
    Future<?> tombstone = producer.send(new ProducerRecord<>(topic, "g", null));
    producer.flush();
    tombstone.get();
    await()
        .atMost(Duration.ofMinutes(2))
        .until(() -> {
          write("filler");
          return !read(source).contains("2=null");
        });
    ok("configs set --topic % delete.retention.ms=86400000 @");
    Point point = newProcess().writePoint();
    assertThat(read(restore()))
        .contains("1=kept")
        .doesNotContain("0=gone")
        .last()
        .asString()
        .endsWith("filler");
    assertThat(configsOf(point)).containsEntry("retention.ms", hidesConfigs ? "-1" : "3600000000");
    assertThat(omissionsOf(point).contains("DescribeConfigs")).isEqualTo(hidesConfigs);
  }

  @Test
  void a_compacted_log_is_copied_again_once_when_its_copy_has_doubled() throws Exception {
    ok("configs set --topic % cleanup.policy=compact @");
    write("a");
    newProcess().writePoint();
    writeMebibytes(2);
    newProcess().writePoint();
    requests.clear();
    newProcess().writePoint();
    assertThat(fetchedOffsets()).startsWith(0L);
    newProcess().writePoint();
    assertThat(fetchedOffsets()).containsExactly(8L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void a_topic_that_was_created_again_replaces_its_copy(boolean hasIds) throws Exception {
    if (!hasIds) {
      alterTopic(found -> found.setTopicId(Uuid.ZERO_UUID));
    }
    write("old");
    ClientBackup backup = newProcess();
    backup.writePoint();
    recreate();
    write("new");
    write("newer");
    backup.writePoint();
    assertThat(read(restore())).containsExactly("0=new", "1=newer");
  }

  @Test
  void a_truncated_source_truncates_the_copy_and_the_earlier_point_is_marked() throws Exception {
    write("a");
    write("b");
    newProcess().writePoint();
    on(
        ListOffsetsResponseData.class,
        response ->
            response
                .topics()
                .forEach(found ->
                    found
                        .partitions()
                        .forEach(
                            partition -> partition.setOffset(Math.min(1, partition.offset())))));
    assertThat(newProcess().writePoint().earlier())
        .singleElement()
        .matches(Point.Entry::precedesLoss);
    assertThat(read(restore())).containsExactly("0=a");
  }

  @Test
  void added_partitions_are_copied_in_one_fetch_of_a_consumer() throws Exception {
    ClientBackup backup = newProcess();
    backup.writePoint();
    admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(5))).all().get();
    for (int i = 0; i < 5; i++) {
      Future<?> unused = producer.send(new ProducerRecord<>(topic, i, "k", "v"));
    }
    producer.flush();
    assertThat(backup.writePoint().logs())
        .extracting(LogCopy::end)
        .containsExactly(1L, 1L, 1L, 1L, 1L);
    assertThat(requests)
        .filteredOn(FetchRequestData.class::isInstance)
        .singleElement()
        .asString()
        .contains("replicaId=-1", "isolationLevel=0", "currentLeaderEpoch=0");
  }

  @Test
  void offsets_that_retention_deletes_before_they_are_read_are_listed() throws Exception {
    write("a");
    newProcess().writePoint();
    write("b", "c");
    write("d");
    once(FetchRequestData.class, request -> deleteBefore(3));
    assertThat(omissionsOf(newProcess().writePoint()))
        .contains("before any point had them: 1 to 2 of " + first);
    assertThat(read(restore())).containsExactly("3=d");
  }

  @Test
  void a_starting_broker_that_lists_no_topics_is_asked_again_and_confirms_no_final_point()
      throws Exception {
    ClientBackup backup = newProcess();
    backup.writePoint();
    write("a");
    once(MetadataResponseData.class, response -> response.topics().clear());

    assertThat(backup.writePoint().sizeBytes()).isPositive();
    assertThat(retries).containsExactly("The source no longer lists any selected topic.");

    on(MetadataResponseData.class, response -> response.topics().clear());
    assertThat(backup.activitySincePoint()).contains("The source no longer lists: " + topic + ".");
  }

  @Test
  void a_topic_that_has_disappeared_since_the_last_point_is_listed() {
    ok("topics create %-gone @");
    ok("backup create ~/store --topic %(-gone)? @");
    ok("topics delete %-gone @");

    assertThat(ok("backup create ~/store --topic %(-gone)? @"))
        .contains("now hides them from this user: " + topic + "-gone.");
  }

  @Test
  void a_cluster_with_the_default_id_of_an_image_is_recognized_by_its_topics() throws Exception {
    on(MetadataResponseData.class, response -> response.setClusterId("5L6g3nShT-eMCtK--X86sw"));
    newProcess().writePoint();
    newProcess().writePoint();
    recreate();
    assertThatThrownBy(() -> newProcess().writePoint()).hasMessageContaining("another cluster");
  }

  @Test
  void a_leader_change_is_retried() throws Exception {
    write("a");
    once(
        FetchResponseData.class,
        response -> partitionOf(response).setErrorCode(Errors.NOT_LEADER_OR_FOLLOWER.code()));
    assertThat(newProcess().writePoint().logs().get(0).end()).isEqualTo(1);
    assertThat(retries).singleElement().asString().contains(first.toString());
  }

  @Test
  void a_killed_copy_is_no_point_and_continues_inside_its_partition() throws Exception {
    writeMebibytes(8);
    on(
        FetchRequestData.class,
        request -> {
          nowMs.addAndGet(10_000);
          if (request.topics().get(0).partitions().get(0).fetchOffset() > 20) {
            throw new IllegalStateException("killed");
          }
        });
    assertThatThrownBy(() -> newProcess().writePoint()).hasMessage("killed");
    assertThat(fails("restore ~/store --data ~/copy")).contains("has no restore point");
    forgetHooks();
    requests.clear();
    newProcess().writePoint();
    assertThat(fetchedOffsets()).isNotEmpty().allMatch(offset -> offset > 0);
    assertThat(archive().progress()).isEmpty();
    assertThat(ok("backup verify ~/store @")).contains("equalBatches=32", "status=equal");
  }

  @Test
  void what_cannot_be_copied_fails_with_its_reason() throws Exception {
    write("a");
    alterBatch(bytes -> bytes.put(RecordBatch.MAGIC_AT, (byte) 1));
    assertFailsWith(first + " has message format 1");
    alterBatch(bytes -> bytes.putInt(RecordBatch.PARTITION_LEADER_EPOCH_AT, -1));
    assertFailsWith("batch of leader epoch -1");
    alterBatch(bytes -> bytes.putShort(RecordBatch.ATTRIBUTES_AT, (short) 0x30));
    assertFailsWith("not a transaction marker");
    alterBatch(bytes -> bytes.putInt(RecordBatch.LAST_OFFSET_DELTA_AT, 7));
    assertFailsWith("impossible offsets");
    on(FetchResponseData.class, response -> partitionOf(response).setRecords(MemoryRecords.EMPTY));
    assertFailsWith("gap at the end");
    alterTopic(found -> found.partitions().get(0).setLeaderEpoch(-1));
    assertFailsWith("Without valid leader epochs");
    alterTopic(found -> found.partitions().get(0).setLeaderId(-1));
    assertFailsWith(first + " has no leader");
    alterTopic(found -> found.setName("../outside"));
    assertFailsWith("invalid name \"../outside\"");
    alterTopic(found -> found.setTopicAuthorizedOperations(1 << AclOperation.DESCRIBE.code()));
    assertFailsWith("matches no topic that this user may read");
  }

  @Test
  void the_schemas_are_copied_unasked_and_their_end_is_read_last() throws Exception {
    assertThat(omissionsOf(newProcess().writePoint())).contains("_schemas");
    admin.createTopics(List.of(new NewTopic("_schemas", 1, (short) 1))).all().get();
    try {
      assertThat(newProcess().writePoint().logs())
          .extracting(log -> log.id().topic())
          .containsExactly("_schemas", topic);
      assertThat(requests)
          .filteredOn(ListOffsetsRequestData.class::isInstance)
          .last()
          .asString()
          .contains("_schemas")
          .doesNotContain("'" + topic + "'");
    } finally {
      admin.deleteTopics(List.of("_schemas")).all().get();
    }
  }
}
