package io.tidelog.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.tidelog.broker.Broker;
import io.tidelog.config.Limits;
import io.tidelog.storage.limit.Limit;
import io.tidelog.testkit.kafka.RawClient;
import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData;
import org.apache.kafka.common.message.CreateDelegationTokenRequestData.CreatableRenewers;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopicConfig;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterConfigsResource;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestPartition;
import org.apache.kafka.common.message.OffsetCommitRequestData.OffsetCommitRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** The user "hog" fills every limit and leaves it full. The other users must still be served. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
abstract class SharesContract {
  static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"secret\" user_admin=\"secret\" user_hog=\"secret\" user_alice=\"secret\" user_bob=\"secret\" user_carol=\"secret\";";

  private static final int COUNT = 128;
  private static final int BYTES = 1_000_000;
  private static final int PARTITIONS = 4;

  private final Map<String, RawClient> wires = new HashMap<>();
  private final Map<String, InitProducerIdResponseData> grants = new HashMap<>();
  private final Map<String, Integer> groups = new HashMap<>();
  private final Map<String, Integer> offsets = new HashMap<>();
  private final Map<String, Integer> transactionPartitions = new HashMap<>();
  private int serial;
  private int producers;

  /** Starts with these settings, and returns the replicas for topics, the leader first. */
  abstract List<Integer> start(Path root, Map<String, String> settings) throws Exception;

  /** The leader and coordinator of everything. */
  abstract Broker leader();

  abstract Broker controller();

  /** Makes {@link #leader} a broker that has all state from its logs, without the holders. */
  abstract void replaceLeader() throws Exception;

  abstract void stop() throws IOException;

  private interface Attempt {
    /** Adds one more piece of state. */
    Errors by(String user) throws IOException;
  }

  /**
   * @param step more than one attempt adds
   */
  private record Kind(String name, Function<Limits, Limit> limit, int step, Attempt attempt) {}

  /** In this order, no attempt needs more of a limit that is full already. */
  private List<Kind> kinds() {
    return List.of(
        new Kind("groups", Limits::groups, 1, this::addGroup),
        new Kind("offsets", Limits::committedOffsetBytes, 10_000, this::addOffset),
        new Kind("members", Limits::groupMemberBytes, 20_000, this::addMember),
        new Kind("transaction partitions", Limits::transactionPartitions, 1, this::addPartition),
        new Kind("transactional ids", Limits::transactionalIds, 1, this::addId),
        new Kind("producer states", Limits::producerStates, 1, this::addProducer),
        new Kind("configs", Limits::metadataBytes, 11_000, this::addConfig));
  }

  @BeforeAll
  void startAndCreateTopics(@TempDir Path root) throws Exception {
    Map<String, String> settings = new HashMap<>();
    settings.put("listener.security.protocol.map", "PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT");
    settings.put("sasl.enabled.mechanisms", "PLAIN");
    settings.put("listener.name.plaintext.plain.sasl.jaas.config", LOGIN.formatted("admin"));
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("allow.everyone.if.no.acl.found", "true");
    settings.put("delegation.token.secret.key", "key");
    // A late assignment would be counted in the midst of another user's attempts.
    settings.put("group.consumer.assignment.interval.ms", "0");
    settings.put("group.consumer.assignor.offload.enable", "false");
    settings.put("group.consumer.session.timeout.ms", Quorums.NEVER_MS);
    settings.put("group.consumer.max.session.timeout.ms", Quorums.NEVER_MS);
    for (String name :
        List.of("producer.states", "groups", "transactional.ids", "transaction.partitions")) {
      settings.put("tidelog.max." + name, Integer.toString(COUNT));
    }
    for (String name : List.of("metadata", "group.member", "committed.offset")) {
      settings.put("tidelog.max." + name + ".bytes", Integer.toString(BYTES));
    }
    List<Integer> replicas = start(root, settings);

    CreateTopicsRequestData create = new CreateTopicsRequestData().setTimeoutMs(60_000);
    for (String name : List.of("t", "__consumer_offsets", "__transaction_state")) {
      CreatableTopic topic =
          new CreatableTopic().setName(name).setNumPartitions(-1).setReplicationFactor((short) -1);
      for (int i = 0; i < (name.equals("t") ? PARTITIONS : 1); i++) {
        topic
            .assignments()
            .add(new CreatableReplicaAssignment().setPartitionIndex(i).setBrokerIds(replicas));
      }
      create.topics().add(topic);
    }
    assertThat(send("admin", create, 7)).isEqualTo(Errors.NONE);
    awaitLeader();
  }

  private void awaitLeader() {
    ApiMessage offsets = new OffsetFetchRequestData().setGroupId("none");
    ApiMessage transaction =
        new DescribeTransactionsRequestData().setTransactionalIds(List.of("none"));
    Quorums.await(
        "the coordinators are loaded",
        () ->
            send("admin", offsets, 7) == Errors.NONE
                && send("admin", transaction, 0) == Errors.TRANSACTIONAL_ID_NOT_FOUND
                && leader()
                        .internals()
                        .node()
                        .cache()
                        .find("t")
                        .orElseThrow()
                        .ledPartitions()
                        .size()
                    == PARTITIONS);
  }

  private void disconnect() throws IOException {
    for (RawClient wire : wires.values()) {
      wire.close();
    }
    wires.clear();
  }

  @AfterAll
  void disconnectAndStop() throws IOException {
    disconnect();
    stop();
  }

  @Test
  @Order(1)
  void a_requester_gets_half_of_the_tokens_that_others_have_left() throws IOException {
    // A token counts 11,243 bytes, and all tokens may take 250,000.
    assertThat(fill("hog", this::addToken)).isEqualTo(11);
    assertThat(fill("alice", this::addToken)).isEqualTo(5);
  }

  @TestFactory
  @Order(2)
  Stream<DynamicTest> one_user_fills_a_limit_and_others_get_a_part_of_the_reserve() {
    return kinds().stream().map(kind -> dynamicTest(kind.name, () -> fillAndShare(kind)));
  }

  private void fillAndShare(Kind kind) throws IOException {
    Limit limit = limitOf(kind);
    long share = limit.max() / 32;
    fill("hog", kind.attempt);
    long full = limit.used();
    assertThat(full).isBetween(limit.max() - kind.step + 1, limit.max() + share + kind.step - 1);

    assertThat(fill("alice", kind.attempt)).isPositive();
    assertThat(limit.used() - full).isLessThan(share + kind.step);
    assertThat(kind.attempt.by("bob")).isEqualTo(Errors.NONE);
    long rejections = limit.rejections();
    assertThat(kind.attempt.by("hog")).isNotEqualTo(Errors.NONE);
    assertThat(limit.rejections()).isEqualTo(rejections + 1);
  }

  private Limit limitOf(Kind kind) {
    Broker node = kind.name.equals("configs") ? controller() : leader();
    return kind.limit.apply(node.internals().node().cache().limits());
  }

  @Test
  @Order(3)
  void full_metadata_takes_an_acl_a_user_a_quota_a_topic_config_and_a_token() throws IOException {
    CreateAclsRequestData acl = new CreateAclsRequestData();
    acl.creations()
        .add(
            new CreateAclsRequestData.AclCreation()
                .setResourceType((byte) 2)
                .setResourceName("payroll")
                .setResourcePatternType((byte) 3)
                .setPrincipal("User:hog")
                .setHost("*")
                .setOperation((byte) 2)
                .setPermissionType((byte) 2));
    AlterUserScramCredentialsRequestData user = new AlterUserScramCredentialsRequestData();
    user.upsertions()
        .add(
            new ScramCredentialUpsertion()
                .setName("new")
                .setMechanism((byte) 1)
                .setIterations(4096)
                .setSalt(new byte[32])
                .setSaltedPassword(new byte[32]));
    AlterClientQuotasRequestData quota = new AlterClientQuotasRequestData();
    quota
        .entries()
        .add(
            new AlterClientQuotasRequestData.EntryData()
                .setEntity(
                    List.of(
                        new AlterClientQuotasRequestData.EntityData()
                            .setEntityType("user")
                            .setEntityName("new")))
                .setOps(
                    List.of(
                        new AlterClientQuotasRequestData.OpData()
                            .setKey("producer_byte_rate")
                            .setValue(1_000))));

    assertThat(send("admin", acl, 3)).isEqualTo(Errors.NONE);
    assertThat(send("admin", user, 0)).isEqualTo(Errors.NONE);
    assertThat(send("admin", quota, 1)).isEqualTo(Errors.NONE);
    assertThat(setConfig("admin", 2, "t", "retention.ms", "86400000")).isEqualTo(Errors.NONE);
    assertThat(addToken("bob")).isEqualTo(Errors.NONE);
  }

  @Test
  @Order(4)
  void the_configs_of_new_topics_count_against_the_share() throws IOException {
    CreatableTopic topic =
        new CreatableTopic().setName("more").setNumPartitions(1).setReplicationFactor((short) 1);
    String replicas = String.join(",", Collections.nCopies(4_000, "0:1"));
    topic
        .configs()
        .add(
            new CreatableTopicConfig()
                .setName("leader.replication.throttled.replicas")
                .setValue(replicas));
    CreateTopicsRequestData create = new CreateTopicsRequestData().setTimeoutMs(60_000);
    create.topics().add(topic);

    assertThat(send("hog", create, 7)).isEqualTo(Errors.POLICY_VIOLATION);
    topic.configs().find("leader.replication.throttled.replicas").setValue("0:1");
    assertThat(send("admin", create, 7)).isEqualTo(Errors.NONE);
  }

  @Test
  @Order(5)
  @SuppressWarnings("removal") // The group has no member to ask for its metadata.
  void a_new_user_commits_a_transaction_with_offsets_while_all_limits_are_full() {
    Map<String, Object> settings = new HashMap<>();
    settings.put("bootstrap.servers", "127.0.0.1:" + leader().port());
    settings.put("security.protocol", "SASL_PLAINTEXT");
    settings.put("sasl.mechanism", "PLAIN");
    settings.put("sasl.jaas.config", LOGIN.formatted("carol"));
    settings.put("transactional.id", "carol");
    settings.put("retry.backoff.ms", 10);
    Limit states = leader().internals().node().cache().limits().producerStates();
    long before = states.used();
    try (KafkaProducer<String, String> producer = TestClients.producer(settings)) {
      producer.initTransactions();
      producer.beginTransaction();
      var unused = producer.send(new ProducerRecord<>("t", 1, "key", "value"));
      producer.sendOffsetsToTransaction(
          Map.of(new TopicPartition("t", 0), new OffsetAndMetadata(1)),
          new ConsumerGroupMetadata("carol"));
      producer.commitTransaction();
    }
    assertThat(states.used()).isEqualTo(before + 2);
  }

  @Test
  @Order(6)
  void a_new_leader_keeps_the_state_and_still_deduplicates() throws Exception {
    disconnect();
    replaceLeader();
    awaitLeader();

    assertThat(produce("hog", 1).baseOffset()).isZero();
    assertThat(addToken("hog")).isEqualTo(Errors.POLICY_VIOLATION);
  }

  @TestFactory
  @Order(7)
  Stream<DynamicTest> after_that_the_same_user_gets_one_share_and_others_are_served() {
    return kinds().stream().map(kind -> dynamicTest(kind.name, () -> shareWithoutHolders(kind)));
  }

  private void shareWithoutHolders(Kind kind) throws IOException {
    Limit limit = limitOf(kind);
    long before = Math.max(limit.max(), limit.used());
    long rejections = limit.rejections();
    fill("hog", kind.attempt);

    assertThat(limit.rejections()).isEqualTo(rejections + 1);
    assertThat(limit.used() - before).isLessThan(limit.max() / 32 + kind.step);
    assertThat(kind.attempt.by("carol")).isEqualTo(Errors.NONE);
  }

  /** Repeats an attempt until it is rejected, and returns how many were accepted. */
  private static int fill(String user, Attempt attempt) throws IOException {
    for (int accepted = 0; accepted < 2 * COUNT; accepted++) {
      Errors error = attempt.by(user);
      if (error != Errors.NONE) {
        assertThat(error).isIn(Errors.POLICY_VIOLATION, Errors.GROUP_MAX_SIZE_REACHED);
        return accepted;
      }
    }
    throw new AssertionError("Nothing was rejected");
  }

  private RawClient wireOf(String user) throws IOException {
    if (!wires.containsKey(user)) {
      wires.put(user, RawClient.connect("127.0.0.1:" + leader().port()));
      wires.get(user).logIn(user, "secret");
    }
    return wires.get(user);
  }

  private Errors send(String user, ApiMessage request, int version) throws IOException {
    return wireOf(user).errorOf(request, version);
  }

  private Errors addToken(String user) throws IOException {
    CreateDelegationTokenRequestData create = new CreateDelegationTokenRequestData();
    for (int i = 0; i < 10; i++) {
      create
          .renewers()
          .add(
              new CreatableRenewers()
                  .setPrincipalType("User")
                  .setPrincipalName(Integer.toString(i).repeat(900)));
    }
    return send(user, create, 3);
  }

  private Errors addGroup(String user) throws IOException {
    Errors error = commit(user, user + "-" + groups.getOrDefault(user, 0), 0, "");
    groups.merge(user, error == Errors.NONE ? 1 : 0, Integer::sum);
    return error;
  }

  private Errors addOffset(String user) throws IOException {
    int n = offsets.merge(user, 1, Integer::sum) - 1;
    return commit(user, user + "-" + n / PARTITIONS, n % PARTITIONS, "m".repeat(4_000));
  }

  private Errors commit(String user, String group, int partition, String metadata)
      throws IOException {
    OffsetCommitRequestTopic topic = new OffsetCommitRequestTopic().setName("t");
    topic
        .partitions()
        .add(
            new OffsetCommitRequestPartition()
                .setPartitionIndex(partition)
                .setCommittedMetadata(metadata));
    return send(user, new OffsetCommitRequestData().setGroupId(group).setTopics(List.of(topic)), 8);
  }

  private Errors addMember(String user) throws IOException {
    return send(
        user,
        new ConsumerGroupHeartbeatRequestData()
            .setGroupId(user + "-" + (groups.get(user) - 1))
            .setMemberId("member-" + serial++)
            .setRebalanceTimeoutMs(60_000)
            .setSubscribedTopicNames(List.of("n".repeat(200)))
            .setTopicPartitions(List.of()),
        1);
  }

  private InitProducerIdResponseData init(String user, String id) throws IOException {
    ApiMessage request =
        new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(600_000);
    return (InitProducerIdResponseData) wireOf(user).call(request, (short) 4).data();
  }

  private Errors addId(String user) throws IOException {
    return Errors.forCode(init(user, "id-" + serial++).errorCode());
  }

  private Errors addPartition(String user) throws IOException {
    int n = transactionPartitions.merge(user, 1, Integer::sum) - 1;
    String id = user + "-" + n / PARTITIONS;
    if (!grants.containsKey(id)) {
      grants.put(id, init(user, id));
      assertThat(grants.get(id).errorCode()).isZero();
    }
    AddPartitionsToTxnRequestData add =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(id)
            .setV3AndBelowProducerId(grants.get(id).producerId())
            .setV3AndBelowProducerEpoch(grants.get(id).producerEpoch());
    add.v3AndBelowTopics()
        .add(new AddPartitionsToTxnTopic().setName("t").setPartitions(List.of(n % PARTITIONS)));
    return send(user, add, 3);
  }

  private Errors addProducer(String user) throws IOException {
    return Errors.forCode(produce(user, ++producers).errorCode());
  }

  private ProduceResponseData.PartitionProduceResponse produce(String user, int producer)
      throws IOException {
    MemoryRecords batch =
        MemoryRecords.withIdempotentRecords(
            Compression.NONE,
            1_000_000L + producer,
            (short) 0,
            0,
            new SimpleRecord(System.currentTimeMillis(), new byte[1]));
    TopicProduceData topic = new TopicProduceData().setName("t");
    topic.partitionData().add(new PartitionProduceData().setRecords(batch));
    ProduceRequestData request = new ProduceRequestData().setAcks((short) -1).setTimeoutMs(60_000);
    request.topicData().add(topic);
    ProduceResponseData response =
        (ProduceResponseData) wireOf(user).call(request, (short) 9).data();
    return response.responses().iterator().next().partitionResponses().get(0);
  }

  private Errors addConfig(String user) throws IOException {
    return setConfig(user, 16, "subscription-" + serial++, "metrics", "m".repeat(10_000));
  }

  private Errors setConfig(String user, int type, String name, String key, String value)
      throws IOException {
    AlterConfigsResource resource =
        new AlterConfigsResource().setResourceType((byte) type).setResourceName(name);
    resource.configs().add(new AlterableConfig().setName(key).setValue(value));
    IncrementalAlterConfigsRequestData request = new IncrementalAlterConfigsRequestData();
    request.resources().add(resource);
    return send(user, request, 1);
  }
}
