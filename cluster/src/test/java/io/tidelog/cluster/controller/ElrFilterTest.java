package io.tidelog.cluster.controller;

import static io.tidelog.cluster.controller.Quorums.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cluster.TestCluster;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData.BrokerState;
import org.apache.kafka.common.message.AlterPartitionRequestData.PartitionData;
import org.apache.kafka.common.message.AlterPartitionRequestData.TopicData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableReplicaAssignment;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.BrokerRegistrationResponse;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Node 1 is the controller, and the test plays brokers 11 to 14. Each test begins with replicas 11,
 * 12 and 13, of which 11 is the ISR and the others are the ELR.
 */
class ElrFilterTest {
  private static final String TOPIC = "orders";

  /** Not 0, because the controller caps a topic's min.insync.replicas at the replicas of that. */
  private static final int PARTITION = 1;

  private final Map<Integer, Long> epochs = new HashMap<>();
  private TestCluster cluster;
  private ServerSocket brokersPort;

  @BeforeEach
  void start(@TempDir Path root) throws IOException {
    brokersPort = new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    cluster =
        TestCluster.start(
            root,
            1,
            Map.of("broker.session.timeout.ms", Quorums.NEVER_MS, "min.insync.replicas", "3"));
    for (int id = 11; id <= 14; id++) {
      register(id);
      send(heartbeat(id));
    }
    CreatableTopic topic =
        new CreatableTopic().setName(TOPIC).setNumPartitions(-1).setReplicationFactor((short) -1);
    for (int index = 0; index <= PARTITION; index++) {
      topic
          .assignments()
          .add(
              new CreatableReplicaAssignment()
                  .setPartitionIndex(index)
                  .setBrokerIds(List.of(11, 12, 13)));
    }
    CreateTopicsRequestData create = new CreateTopicsRequestData();
    create.topics().add(topic);
    send(create);
    stop(12);
    stop(13);
    await("two are eligible", () -> image().topics().getTopic(TOPIC) != null && elrSize() == 2);
  }

  @AfterEach
  void close() throws IOException {
    cluster.close();
    brokersPort.close();
  }

  @Test
  void a_replica_removed_from_the_isr_does_not_become_eligible() throws IOException {
    moveTo(12, 13, 14);

    assertThat(state().elr).containsExactlyInAnyOrder(12, 13);
    assertLastLeaderReturnsAfterCrashOf(12, 13, 14);
  }

  @Test
  void a_removed_replica_does_not_stay_eligible() throws IOException {
    moveTo(11, 12, 14);

    assertThat(state().elr).containsExactly(12);
    assertLastLeaderReturnsAfterCrashOf(12, 14, 11);
  }

  @Test
  void a_removed_replica_that_was_eligible_under_an_earlier_controller_blocks_no_election()
      throws IOException {
    cluster.stop(1);
    cluster.start(1);
    moveTo(11, 12, 14);

    assertLastLeaderReturnsAfterCrashOf(12, 14, 11);
  }

  /** Broker 12 would be elected with an empty log. */
  @Test
  void a_replica_that_was_eligible_under_an_earlier_controller_is_not_when_it_is_added_again()
      throws IOException {
    cluster.stop(1);
    cluster.start(1);
    reassign(11);
    await("one replica is left", () -> state().replicas.length == 1);

    reassign(11, 12);
    await("the reassignment has begun", () -> state().addingReplicas.length == 1);

    assertThat(state().elr).isEmpty();
  }

  /** Kafka's controller, or that of an earlier release, has left such a state. */
  @Test
  void a_removed_replica_that_is_still_eligible_stops_being_so_when_it_is_added_again() {
    PartitionRegistration inherited =
        state().merge(change().setReplicas(List.of(11, 13)).setDirectories(directories(2)));
    PartitionChangeRecord adding =
        change().setReplicas(List.of(11, 13, 12)).setDirectories(directories(3));

    ElrFilter.correct(batchOf(adding), (topicId, index) -> inherited);

    assertThat(inherited.elr).contains(12);
    assertThat(inherited.merge(adding).elr).containsExactly(13);
  }

  @Test
  void a_change_does_not_undo_an_earlier_one_of_its_batch() {
    PartitionChangeRecord crashOf13 = change().setEligibleLeaderReplicas(List.of(12));
    PartitionChangeRecord removalOf12 =
        change().setReplicas(List.of(11, 13)).setDirectories(directories(2));

    ElrFilter.correct(batchOf(crashOf13, removalOf12), (topicId, index) -> state());

    assertThat(state().merge(crashOf13).merge(removalOf12).elr).isEmpty();
  }

  @Test
  void a_cleared_elr_does_not_come_back() throws IOException {
    send(AdminTable.step(0, ConfigResource.Type.TOPIC.id(), TOPIC, "min.insync.replicas", "4"));
    await("the ELR is cleared", () -> elrSize() == 0);

    moveTo(11, 12, 14);

    assertThat(state().elr).isEmpty();
  }

  private static PartitionChangeRecord change() {
    return new PartitionChangeRecord().setPartitionId(PARTITION);
  }

  private static List<Uuid> directories(int count) {
    return Collections.nCopies(count, DirectoryId.UNASSIGNED);
  }

  private static List<ApiMessageAndVersion> batchOf(ApiMessage... records) {
    return Stream.of(records).map(record -> new ApiMessageAndVersion(record, (short) 2)).toList();
  }

  private void reassign(Integer... replicas) throws IOException {
    ReassignablePartition target =
        new ReassignablePartition().setPartitionIndex(PARTITION).setReplicas(List.of(replicas));
    send(
        new AlterPartitionReassignmentsRequestData()
            .setTopics(
                List.of(new ReassignableTopic().setName(TOPIC).setPartitions(List.of(target)))));
  }

  /** Reassigns the partition, and lets broker 14 catch up, which completes the reassignment. */
  private void moveTo(Integer... replicas) throws IOException {
    reassign(replicas);
    await("the reassignment has begun", () -> state().addingReplicas.length == 1);
    PartitionData proposal =
        new PartitionData()
            .setPartitionIndex(PARTITION)
            .setLeaderEpoch(state().leaderEpoch)
            .setPartitionEpoch(state().partitionEpoch)
            .setNewIsrWithEpochs(
                Stream.of(11, 14)
                    .map(id -> new BrokerState().setBrokerId(id).setBrokerEpoch(epochs.get(id)))
                    .toList());
    TopicData topic =
        new TopicData()
            .setTopicId(image().topics().getTopic(TOPIC).id())
            .setPartitions(List.of(proposal));
    send(
        new AlterPartitionRequestData()
            .setBrokerId(11)
            .setBrokerEpoch(epochs.get(11))
            .setTopics(List.of(topic)));
    await("the reassignment has ended", () -> state().addingReplicas.length == 0);
  }

  /** The leader is the last of the replicas. */
  private void assertLastLeaderReturnsAfterCrashOf(int... replicas) throws IOException {
    for (int id : replicas) {
      stop(id);
    }
    for (int id : replicas) {
      register(id);
    }
    int last = replicas[replicas.length - 1];
    send(heartbeat(last));
    await(
        "the last leader is back",
        () ->
            image().cluster().broker(last).epoch() == epochs.get(last)
                && !image().cluster().broker(last).fenced());

    assertThat(state().leader).as("%s", state()).isEqualTo(last);
  }

  /** Registers a new process that knows of no clean shutdown. */
  private void register(int id) throws IOException {
    BrokerRegistrationRequestData request =
        new BrokerRegistrationRequestData()
            .setBrokerId(id)
            .setClusterId(TestCluster.CLUSTER_ID)
            .setIncarnationId(Uuid.randomUuid())
            .setLogDirs(List.of(new Uuid(1, id)));
    request
        .listeners()
        .add(
            new BrokerRegistrationRequestData.Listener()
                .setName("PLAINTEXT")
                .setHost(brokersPort.getInetAddress().getHostAddress())
                .setPort(brokersPort.getLocalPort()));
    image()
        .cluster()
        .broker(1)
        .supportedFeatures()
        .forEach((name, range) ->
            request
                .features()
                .add(
                    new BrokerRegistrationRequestData.Feature()
                        .setName(name)
                        .setMinSupportedVersion(range.min())
                        .setMaxSupportedVersion(range.max())));
    epochs.put(id, ((BrokerRegistrationResponse) send(request)).data().brokerEpoch());
  }

  /** Fences the broker, and then ends its session. */
  private void stop(int id) throws IOException {
    send(heartbeat(id).setWantFence(true));
    send(heartbeat(id).setWantShutDown(true));
  }

  private BrokerHeartbeatRequestData heartbeat(int id) {
    return new BrokerHeartbeatRequestData()
        .setBrokerId(id)
        .setBrokerEpoch(epochs.get(id))
        .setCurrentMetadataOffset(Integer.MAX_VALUE);
  }

  private AbstractResponse send(ApiMessage request) throws IOException {
    try (RawClient wire = RawClient.connect(cluster.controllerAddress(1))) {
      AbstractResponse response = wire.call(request);
      assertThat(response.errorCounts().keySet())
          .isSubsetOf(Errors.NONE, Errors.NEW_LEADER_ELECTED);
      return response;
    }
  }

  private MetadataImage image() {
    return cluster.broker(1).internals().node().cache().image();
  }

  private PartitionRegistration state() {
    return image().topics().getTopic(TOPIC).partitions().get(PARTITION);
  }

  private int elrSize() {
    return state().elr.length;
  }
}
