package io.tidelog.broker;

import static io.tidelog.broker.ShareMember.acquired;
import static io.tidelog.broker.ShareMember.first;
import static io.tidelog.net.Await.await;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.metrics.ShareProbe;
import io.tidelog.metrics.ShareWindow;
import io.tidelog.replica.Topic;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.requests.DeleteShareGroupStateRequest;
import org.apache.kafka.common.requests.InitializeShareGroupStateRequest;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** ShareFetch over the wire. The tests share a broker, and each has its own group and topic. */
class ShareFetchTest {
  private static final int MAX_SESSIONS = 110;

  @TempDir static Path directory;
  private static TestBroker broker;
  private static DataClient client;
  private static Admin admin;
  private static int tests;
  private static final AtomicLong skippedMs = new AtomicLong();

  private final List<ShareMember> members = new ArrayList<>();
  private final String group = "group-" + ++tests;
  private Topic topic;

  @BeforeAll
  static void start() throws IOException {
    broker =
        TestBroker.start(
            BrokerSettings.embedded(directory)
                .with("num.network.threads", "1")
                .with("share.coordinator.state.topic.num.partitions", "1")
                .with(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                .with("allow.everyone.if.no.acl.found", "true")
                .with("group.share.max.size", "100")
                .with("group.share.max.share.sessions", Integer.toString(MAX_SESSIONS))
                .with("tidelog.max.share.partitions", "1000"),
            () -> Instant.now().plusMillis(skippedMs.get()));
    client = broker.dataClient();
    admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.broker().port()));
  }

  @AfterAll
  static void stop() throws IOException {
    admin.close();
    client.close();
    broker.close();
  }

  @BeforeEach
  void createTopic() {
    topic = broker.create("topic-" + tests);
    startAt(0, 1);
  }

  @AfterEach
  void all_is_given_back_when_the_members_have_gone() throws IOException {
    for (ShareMember member : members) {
      member.close();
    }
    until(() -> broker.topics().limits().sharePartitions().used() == 0);
    assertThat(broker.topics().limits().shareRanges().used()).isZero();
    until(() -> probe().sessions() == 0);
  }

  /** What the group coordinator does when a group subscribes, or its offsets are altered. */
  private void startAt(long offset, int stateEpoch) {
    var states = new InitializeShareGroupStateRequestData.InitializeStateData();
    for (int index = 0; index < topic.partitionCount(); index++) {
      states
          .setTopicId(topic.id())
          .partitions()
          .add(
              new InitializeShareGroupStateRequestData.PartitionData()
                  .setPartition(index)
                  .setStateEpoch(stateEpoch)
                  .setStartOffset(offset));
    }
    var request =
        new InitializeShareGroupStateRequest(
            new InitializeShareGroupStateRequestData().setGroupId(group).setTopics(List.of(states)),
            (short) 0);
    until(() -> client.wire().call(request).errorCounts().containsKey(Errors.NONE));
  }

  private static void until(Callable<Boolean> condition) {
    await(() -> {
      try {
        return condition.call();
      } catch (Exception e) {
        throw new AssertionError(e);
      }
    });
  }

  private void configure(String... namesAndValues) throws Exception {
    List<AlterConfigOp> changes = new ArrayList<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      ConfigEntry entry = new ConfigEntry(namesAndValues[i], namesAndValues[i + 1]);
      changes.add(new AlterConfigOp(entry, AlterConfigOp.OpType.SET));
    }
    ConfigResource resource = new ConfigResource(ConfigResource.Type.GROUP, group);
    admin.incrementalAlterConfigs(Map.of(resource, changes)).all().get();
  }

  private ShareMember member() throws IOException {
    return member(broker.connect());
  }

  private ShareMember member(RawClient wire) {
    members.add(new ShareMember(wire, group, "member-" + members.size(), topic));
    return members.get(members.size() - 1);
  }

  private void produce(String... values) throws IOException {
    assertThat(client.produce(topic, 0, Batches.of(values)).errorCode()).isZero();
  }

  private static ShareProbe probe() {
    return broker.broker().internals().node().features().find(ShareProbe.class).orElseThrow();
  }

  private ShareWindow window() {
    return probe().windows(group::equals, 10).get(0);
  }

  private static List<Long> offsets(PartitionData data) {
    List<Long> offsets = new ArrayList<>();
    ((MemoryRecords) data.records()).records().forEach(record -> offsets.add(record.offset()));
    return offsets;
  }

  @Test
  void a_response_carries_only_the_batches_with_acquired_records() throws IOException {
    for (int valueBytes : new int[] {10, 10, 10, 40_000, 40_000, 40_000}) {
      client.produce(topic, 0, Batches.sized(2, valueBytes));
    }
    ShareMember member = member();
    member.template.setMaxRecords(3).setShareAcquireMode((byte) 1);
    for (long first : new long[] {0, 3, 6, 9}) {
      PartitionData data = member.fetch();
      long base = first - first % 2;
      assertThat(offsets(data)).containsExactly(base, base + 1, base + 2, base + 3);
      assertThat(data.acquiredRecords().get(0).firstOffset()).isEqualTo(first);
      ((MemoryRecords) data.records()).batches().forEach(batch -> batch.ensureValid());
    }
  }

  @Test
  void each_append_wakes_one_waiting_member_and_none_is_forgotten() throws IOException {
    for (int i = 0; i < 4; i++) {
      member().commit();
      members.get(i).template.setMaxRecords(1);
      members.get(i).send();
    }
    List<String> all = new ArrayList<>();
    for (int i = 0; i < 4; i++) {
      produce("v");
    }
    for (ShareMember member : members) {
      all.addAll(acquired(first(member.receive())));
    }
    assertThat(all).containsExactlyInAnyOrder("0-0#1", "1-1#1", "2-2#1", "3-3#1");
  }

  @Test
  void a_fetch_with_a_minimum_size_waits_for_it() throws IOException {
    produce("small");
    ShareMember member = member();
    member.template.setMinBytes(5_000);
    member.send();
    until(() -> broker.broker().internals().node().features().find(ShareProbe.class).isPresent());
    until(() -> !probe().windows(group::equals, 1).isEmpty());
    client.produce(topic, 0, Batches.sized(1, 5_000));
    assertThat(acquired(first(member.receive()))).containsExactly("0-1#1");
  }

  @Test
  void a_backlog_does_not_wait_although_whole_batches_end_below_the_minimum() throws IOException {
    ShareMember member = member();
    produce("first");
    member.fetch();
    member.template.setMinBytes(1_500).setMaxBytes(1_500).setMaxWaitMs(600_000);
    member.send();
    client.produce(topic, 0, Batches.sized(1, 1_000));
    client.produce(topic, 0, Batches.sized(1, 1_000));
    assertThat(acquired(first(member.receive()))).containsExactly("1-1#1");
  }

  @Test
  void a_disconnect_releases_the_records_to_a_waiting_member() throws IOException {
    produce("a", "b");
    ShareMember leaving = member();
    assertThat(acquired(leaving.fetch())).containsExactly("0-1#1");
    assertThat(window().ranges())
        .singleElement()
        .returns("member-0", ShareWindow.Range::memberId)
        .satisfies(range -> assertThat(range.remainingMs()).isBetween(0L, 30_000L));
    ShareMember staying = member();
    staying.send();
    leaving.close();
    assertThat(acquired(first(staying.receive()))).containsExactly("0-1#2");
  }

  @Test
  void the_view_shows_the_record_that_blocks_a_full_window() throws Exception {
    configure("share.partition.max.record.locks", "100");
    client.produce(topic, 0, Batches.sized(100, 1));
    produce("waits");
    ShareMember member = member();
    member.fetch();
    member.acknowledging(1, 99, ACCEPT).commit();
    assertThat(window().isBlocked()).isTrue();
    assertThat(window().ranges()).singleElement().returns(0L, ShareWindow.Range::lastOffset);
    assertThat(acquired(member.acknowledging(0, 0, ACCEPT).fetch())).containsExactly("100-100#1");
    assertThat(window().isBlocked()).isFalse();
  }

  @Test
  void a_delayed_record_wakes_a_waiting_fetch() throws Exception {
    configure("tidelog.share.redelivery.delay.ms", "50");
    produce("a");
    ShareMember member = member();
    member.fetch();
    assertThat(acquired(member.acknowledging(0, 0, RELEASE).fetch())).containsExactly("0-0#2");
    configure("tidelog.share.redelivery.delay.ms", "0");
  }

  @Test
  void a_delay_outlives_the_group_but_not_a_change_of_its_offsets() throws Exception {
    configure("tidelog.share.redelivery.delay.ms", "100000");
    produce("a");
    ShareMember member = member();
    member.fetch();
    member.close();
    until(() -> window().delayed() == 1);
    produce("b");
    member = member();
    assertThat(acquired(member.fetch())).containsExactly("1-1#1");
    member.acknowledging(1, 1, ACCEPT).commit();
    member.close();
    until(() -> probe().sessions() == 0);

    startAt(0, 1); // As in Kafka, the state epoch stays.
    member = member();
    assertThat(acquired(member.fetch())).containsExactly("0-1#1");
    member.acknowledging(0, 1, ACCEPT).commit();
  }

  @Test
  void a_new_group_gets_the_records_that_arrive_while_its_idle_member_restarts()
      throws IOException {
    startAt(-1, 2);
    produce("before the group");
    ShareMember idle = member();
    idle.send();
    until(() -> !probe().windows(group::equals, 1).isEmpty());
    idle.close();
    until(() -> probe().windows(group::equals, 1).isEmpty());

    produce("meanwhile");

    assertThat(acquired(member().fetch())).containsExactly("1-1#1");
  }

  /** A group that is deleted and created again may get its former state epoch. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void a_reset_takes_effect_although_a_dead_member_is_still_connected(int stateEpoch)
      throws IOException {
    produce("a", "b");
    ShareMember dead = member();
    dead.fetch();
    dead.acknowledging(0, 0, ACCEPT).commit();
    dead.acknowledging(1, 1, ACCEPT).commit();

    startAt(0, stateEpoch);

    assertThat(acquired(member().fetch())).containsExactly("0-1#1");
  }

  @Test
  void a_partition_stops_writing_when_its_group_is_deleted() throws IOException {
    produce("a");
    ShareMember member = member();
    member.fetch();
    var state = new DeleteShareGroupStateRequestData.DeleteStateData().setTopicId(topic.id());
    state.partitions().add(new DeleteShareGroupStateRequestData.PartitionData());
    var request =
        new DeleteShareGroupStateRequestData().setGroupId(group).setTopics(List.of(state));
    assertThat(
            client.wire().call(new DeleteShareGroupStateRequest(request, (short) 0)).errorCounts())
        .containsOnlyKeys(Errors.NONE);

    member.close();

    until(() -> probe().windows(group::equals, 1).isEmpty());
  }

  @Test
  void a_dead_letter_waits_for_its_topic_even_across_a_restart() throws Exception {
    String letters = "dlq." + group;
    configure(
        "errors.deadletterqueue.topic.name",
        letters,
        "errors.deadletterqueue.copy.record.enable",
        "true");
    client.produce(
        topic, 0, Batches.of(Compression.lz4().build(), "a", "b", "x".repeat(2000), "d"));
    ShareMember member = member();
    member.fetch();
    member.acknowledging(0, 0, ACCEPT).acknowledging(1, 3, REJECT).commit();
    until(() -> window().deadLetterError() != null);
    assertThat(window().archiving()).isEqualTo(3);
    assertThat(window().deadLetterError()).contains(letters);

    stop();
    start();
    Topic queue =
        broker.create(
            letters,
            1,
            Map.of("errors.deadletterqueue.group.enable", "true", "max.message.bytes", "1000"));
    produce("cold");
    assertThat(acquired(member().fetch())).containsExactly("4-4#1");
    until(() -> window().startOffset() == 4);
    List<Record> written = Batches.records(client.fetch(queue, 0, 0));
    assertThat(written)
        .extracting(letter -> letter.hasValue() ? Utils.utf8(letter.value()) : "too large")
        .containsExactly("b", "too large", "d");
    assertThat(written.get(1).headers())
        .extracting(header -> header.key() + "=" + Utils.utf8(header.value()))
        .contains("__dlq.errors.offset=2", "__dlq.errors.topic=" + topic.name());
    assertThat(window().deadLetterError()).isNull();
  }

  @Test
  void records_from_before_a_restart_are_read_off_the_loop_and_come_once() throws IOException {
    for (int i = 0; i < 60; i++) {
      client.produce(topic, 0, Batches.sized(10, 1000));
    }
    ShareMember member = member();
    member.template.setMaxRecords(20);
    member.fetch();
    member.acknowledging(0, 4, ACCEPT).acknowledging(10, 19, ACCEPT).commit();

    stop();
    start();
    member = member();
    member.template.setMaxRecords(20);
    for (long next = 5; next < 600; ) {
      for (var range : member.fetch().acquiredRecords()) {
        assertThat(range.firstOffset()).isEqualTo(next);
        member.acknowledging(next, range.lastOffset(), ACCEPT);
        next = range.lastOffset() == 9 ? 20 : range.lastOffset() + 1;
      }
    }
  }

  @Test
  void every_partition_has_its_turn_however_often_the_member_commits() throws IOException {
    topic = broker.create("wide-" + tests, 3, Map.of());
    startAt(0, 1);
    for (int i = 0; i < 60; i++) {
      client.produce(topic, i % 3, Batches.of("v"));
    }
    ShareMember member = member();
    member.template.setMaxRecords(1);
    member.fetch();
    until(() -> probe().windows(group::equals, 1).size() == 3);
    List<Integer> served = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      served.add(member.fetch().partitionIndex());
      member.commit();
      member.commit();
    }
    assertThat(served).contains(0, 1, 2);
  }

  @Test
  void the_deletion_of_its_topic_ends_a_waiting_fetch() throws IOException {
    produce("a");
    ShareMember member = member();
    member.fetch();
    member.send();
    broker.delete(topic);
    assertThat(first(member.receive()).errorCode()).isEqualTo(Errors.UNKNOWN_TOPIC_ID.code());
  }

  @Test
  void a_member_that_may_no_longer_read_the_topic_neither_fetches_nor_acknowledges()
      throws Exception {
    produce("a");
    ShareMember member = member();
    member.fetch();
    member.send();
    var resource = new ResourcePattern(ResourceType.TOPIC, topic.name(), PatternType.LITERAL);
    var onlyWrite =
        new AccessControlEntry("User:*", "*", AclOperation.WRITE, AclPermissionType.ALLOW);
    admin.createAcls(List.of(new AclBinding(resource, onlyWrite))).all().get();
    produce("secret");

    PartitionData waited = first(member.receive());
    assertThat(waited.errorCode()).isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    assertThat(offsets(waited)).isEmpty();
    assertThat(member.acknowledging(0, 0, ACCEPT).fetch().acknowledgeErrorCode())
        .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    assertThat(window()).returns(0L, ShareWindow::startOffset).returns(1L, ShareWindow::endOffset);
  }

  @Test
  void a_throttled_fetch_acknowledges_but_acquires_nothing() throws Exception {
    ClientQuotaEntity entity = new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, group));
    var rate = new ClientQuotaAlteration.Op("consumer_byte_rate", 10.0);
    admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(rate)))).all().get();
    client.produce(topic, 0, Batches.sized(1, 50_000));
    produce("later");
    ShareMember member = member(broker.connect().as(group));
    assertThat(acquired(member.fetch())).containsExactly("0-0#1");
    member.acknowledging(0, 0, ACCEPT).send();
    ShareFetchResponseData throttled = member.receive();
    assertThat(throttled.throttleTimeMs()).isPositive();
    assertThat(first(throttled).acknowledgeErrorCode()).isZero();
    assertThat(window()).returns(1L, ShareWindow::startOffset).returns(1L, ShareWindow::endOffset);
    stop(); // A muted connection is not read, so its session would stay.
    start();
    member().commit();
  }

  @Test
  void a_member_without_a_backlog_gets_new_records_while_its_quota_is_in_debt() throws Exception {
    ClientQuotaEntity entity = new ClientQuotaEntity(Map.of(ClientQuotaEntity.CLIENT_ID, group));
    var rate = new ClientQuotaAlteration.Op("consumer_byte_rate", 2000.0);
    admin.alterClientQuotas(List.of(new ClientQuotaAlteration(entity, List.of(rate)))).all().get();
    client.produce(topic, 0, Batches.sized(1, 500_000));
    assertThat(acquired(member(broker.connect().as(group)).fetch())).containsExactly("0-0#1");

    ShareMember current = member(broker.connect().as(group));
    current.send();
    produce("later");

    ShareFetchResponseData response = current.receive();
    assertThat(response.throttleTimeMs()).isZero();
    assertThat(acquired(first(response))).containsExactly("1-1#1");
  }

  @Test
  void sessions_and_their_partitions_have_limits() throws IOException {
    assertThat(openUntilRejected(broker.connect())).as("on one connection").isEqualTo(100);
    assertThat(openUntilRejected(broker.connect())).as("in all").isEqualTo(MAX_SESSIONS - 100);
    members.get(0).close();
    until(() -> probe().sessions() == MAX_SESSIONS - 100);

    topic = new Topic("wide", topic.id(), Collections.nCopies(600, topic.partitions().get(0)));
    assertThat(openUntilRejected(broker.connect())).isZero();
    assertThat(broker.topics().limits().sharePartitions().rejections()).isPositive();
  }

  private int openUntilRejected(RawClient wire) throws IOException {
    for (int opened = 0; ; opened++) {
      ShareMember member = member(wire);
      member.template.setMaxWaitMs(0);
      Errors error = Errors.forCode(member.commit().errorCode());
      if (error != Errors.NONE) {
        assertThat(error).isEqualTo(Errors.SHARE_SESSION_LIMIT_REACHED);
        return opened;
      }
    }
  }

  @Test
  void one_response_has_the_cold_records_of_one_partition_and_the_new_ones_of_another()
      throws IOException {
    topic = broker.create("three-" + tests, 3, Map.of());
    startAt(0, 1);
    ShareMember member = member();
    member.template.setMaxWaitMs(0);
    member.fetch();
    until(() -> probe().windows(group::equals, 10).size() == 3);
    produce("cold");
    skippedMs.addAndGet(2_000);
    client.produce(topic, 1, Batches.of("new"));

    member.template.setMaxWaitMs(Integer.MAX_VALUE);
    member.send();

    assertThat(member.receive().responses().iterator().next().partitions())
        .flatMap(ShareMember::acquired)
        .containsExactly("0-0#1", "0-0#1");
  }
}
