package io.tidelog.simulation;

import io.tidelog.cluster.controller.HungBrokers;
import io.tidelog.cluster.net.RaiseEpochsTag;
import io.tidelog.cluster.raft.MetadataSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignablePartition;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData.ReassignableTopic;
import org.apache.kafka.common.message.AlterPartitionResponseData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.controller.SteppedController;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.publisher.MetadataPublisher;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.common.TransactionVersion;

/**
 * The metadata log of a quorum that never loses a record. Kafka's own controller classes make the
 * decisions, and every broker gets the resulting images late but in order.
 */
final class SimController {
  private static final Node NODE = new Node(Network.CONTROLLER, "127.0.0.1", 9093);

  private final Simulation sim;
  private final Events events;
  private final SteppedController kafka;
  private final HungBrokers hung;
  private final List<Source> sources = new ArrayList<>();
  private Change last = new Change(null, MetadataImage.EMPTY);

  private record Change(MetadataDelta delta, MetadataImage image) {}

  SimController(Simulation sim) {
    this.sim = sim;
    this.events = sim.events;
    Time time =
        new Time() {
          @Override
          public long milliseconds() {
            return events.clock.millis();
          }

          @Override
          public long nanoseconds() {
            return TimeUnit.MILLISECONDS.toNanos(events.nowMs());
          }

          @Override
          public void sleep(long ms) {
            throw new UnsupportedOperationException();
          }
        };
    kafka = new SteppedController(Scenario.CLUSTER_ID, time, Scenario.SESSION_MS, this::committed);
    hung = sim.flaw.hungBrokers(events::nowMs);
  }

  void start() {
    if (sim.scenario.has(Scenario.Extra.GROWTH) && !sim.flaw.keepsRemovedReplicasEligible()) {
      kafka.filterElr();
    }
    kafka.write(
        List.of(
            level(MetadataVersion.FEATURE_NAME, MetadataVersion.LATEST_PRODUCTION.featureLevel()),
            level(TransactionVersion.FEATURE_NAME, TransactionVersion.TV_2.featureLevel()),
            level(
                EligibleLeaderReplicasVersion.FEATURE_NAME,
                EligibleLeaderReplicasVersion.ELRV_1.featureLevel())));
    checkSessions();
  }

  private static ApiMessage level(String feature, short level) {
    return new FeatureLevelRecord().setName(feature).setFeatureLevel(level);
  }

  private void checkSessions() {
    if (events.nowMs() >= sim.network.controllerDownUntilMs) {
      kafka.fenceExpiredBrokers();
    }
    events.after(Scenario.SESSION_MS / 8, this::checkSessions);
  }

  /** What the failure detector does when it finds that a process is gone. */
  void expire(int brokerId, long brokerEpoch) {
    kafka.expireSession(brokerId, brokerEpoch);
    kafka.fenceExpiredBrokers();
  }

  ApiMessage handle(RequestHeaderData header, ApiMessage request) {
    if (request instanceof BrokerHeartbeatRequestData heartbeat
        && !sim.scenario.has(Scenario.Extra.OLD_CONTROLLER)) {
      try {
        return hung.heartbeat(
                heartbeat,
                records -> handOver(heartbeat.brokerId(), records.apply(kafka.state())),
                decided ->
                    CompletableFuture.completedFuture(
                        (BrokerHeartbeatResponseData) kafka.handle(header, decided)))
            .join();
      } catch (ApiException e) {
        events.count("report of a disk: " + Errors.forException(e));
        return new BrokerHeartbeatResponseData().setErrorCode(Errors.forException(e).code());
      }
    }
    ApiMessage response = kafka.handle(header, request);
    if (response instanceof AlterPartitionResponseData altered) {
      RaiseEpochsTag.of(request)
          .filter(tag -> altered.errorCode() == Errors.NONE.code())
          .ifPresent(tag -> TierRollback.raiseEpochs(sim, tag, altered));
      altered
          .topics()
          .forEach(topic ->
              topic
                  .partitions()
                  .forEach(
                      each -> events.count("AlterPartition: " + Errors.forCode(each.errorCode()))));
    }
    return response;
  }

  private CompletableFuture<?> handOver(int brokerId, List<ApiMessageAndVersion> changes) {
    changes.forEach(
        change -> sim.hangs.handsOver(brokerId, (PartitionChangeRecord) change.message()));
    if (!changes.isEmpty()) {
      kafka.write(changes.stream().map(ApiMessageAndVersion::message).toList());
    }
    return CompletableFuture.completedFuture(null);
  }

  void write(List<ApiMessage> records) {
    kafka.write(records);
  }

  MetadataImage image() {
    return last.image;
  }

  PartitionRegistration state(History partition) {
    return image().topics().getPartition(partition.topic.id(), partition.index);
  }

  void create(Scenario.TopicPlan topic, List<List<Integer>> assignments) {
    List<ApiMessage> records = new ArrayList<>();
    records.add(new TopicRecord().setName(topic.name()).setTopicId(topic.id()));
    new TreeMap<>(topic.configs())
        .forEach((name, value) -> records.add(config(topic, name, value)));
    for (int index = 0; index < assignments.size(); index++) {
      List<Integer> replicas = assignments.get(index);
      records.add(
          new PartitionRecord()
              .setTopicId(topic.id())
              .setPartitionId(index)
              .setReplicas(replicas)
              .setIsr(replicas)
              .setDirectories(replicas.stream().map(kafka::defaultDirectory).toList())
              .setLeader(replicas.get(0))
              .setLeaderEpoch(0)
              .setPartitionEpoch(0));
    }
    kafka.write(records);
  }

  void configure(Scenario.TopicPlan topic, String name, String value) {
    kafka.write(List.of(config(topic, name, value)));
  }

  private static ConfigRecord config(Scenario.TopicPlan topic, String name, String value) {
    return new ConfigRecord()
        .setResourceType(ConfigResource.Type.TOPIC.id())
        .setResourceName(topic.name())
        .setName(name)
        .setValue(value);
  }

  /** A clean election of this replica, if it is in the ISR. */
  void elect(History partition, int brokerId) {
    PartitionRegistration state = state(partition);
    if (state.leader != brokerId
        && Replicas.contains(state.isr, brokerId)
        && kafka.canLead(brokerId, state.directory(brokerId))) {
      kafka.write(
          List.of(
              new PartitionChangeRecord()
                  .setTopicId(partition.topic.id())
                  .setPartitionId(partition.index)
                  .setLeader(brokerId)));
    }
  }

  /** What {@code kafka-leader-election --election-type unclean} does. */
  void electUncleanly(History partition) {
    ElectLeadersRequestData request =
        new ElectLeadersRequestData().setElectionType(ElectionType.UNCLEAN.value);
    request
        .topicPartitions()
        .add(
            new ElectLeadersRequestData.TopicPartitions()
                .setTopic(partition.topic.name())
                .setPartitions(List.of(partition.index)));
    kafka.handle(new RequestHeaderData(), request);
  }

  /**
   * Starts a reassignment.
   *
   * @param replicas null cancels the one in progress
   */
  void reassign(History partition, List<Integer> replicas) {
    ReassignablePartition wanted =
        new ReassignablePartition().setPartitionIndex(partition.index).setReplicas(replicas);
    kafka.reassign(
        new AlterPartitionReassignmentsRequestData()
            .setTopics(
                List.of(
                    new ReassignableTopic()
                        .setName(partition.topic.name())
                        .setPartitions(List.of(wanted)))));
  }

  private void committed(List<ApiMessage> records, long lastOffset) {
    MetadataImage before = image();
    MetadataDelta delta = new MetadataDelta.Builder().setImage(before).build();
    records.forEach(delta::replay);
    last =
        new Change(
            delta, delta.apply(new MetadataProvenance(lastOffset, 1, events.clock.millis(), true)));
    describe(delta);
    sources.removeIf(source -> !source.process.isAlive());
    sources.forEach(source -> source.send(last));
    sim.metadataChanged();
  }

  private void describe(MetadataDelta delta) {
    if (delta.clusterDelta() != null) {
      for (int id : delta.clusterDelta().changedBrokers().keySet()) {
        BrokerRegistration broker = image().cluster().broker(id);
        events.note(
            "controller: broker "
                + id
                + " has epoch "
                + broker.epoch()
                + (broker.fenced()
                    ? ", fenced"
                    : broker.inControlledShutdown() ? ", shutting down" : ", active"));
      }
    }
    if (delta.topicsDelta() != null) {
      delta
          .topicsDelta()
          .changedTopics()
          .values()
          .forEach(topic ->
              topic
                  .partitionChanges()
                  .forEach((index, state) ->
                      events.note(
                          "controller: " + topic.name() + "-" + index + " " + describe(state))));
    }
  }

  String describe(PartitionRegistration state) {
    StringBuilder text = new StringBuilder("leader ").append(state.leader);
    text.append(" in epoch ").append(state.leaderEpoch);
    text.append(", replicas ").append(Arrays.toString(state.replicas));
    text.append(", ISR ").append(Arrays.toString(state.isr));
    if (state.elr.length + state.lastKnownElr.length > 0) {
      text.append(", ELR ").append(Arrays.toString(state.elr));
      text.append(", last known ").append(Arrays.toString(state.lastKnownElr));
    }
    for (int id : state.replicas) {
      if (!image().cluster().broker(id).hasOnlineDir(state.directory(id))) {
        text.append(", offline on ").append(id);
      }
    }
    return text.toString();
  }

  MetadataSource sourceFor(BrokerProcess process) {
    return new Source(process);
  }

  private final class Source implements MetadataSource {
    private final BrokerProcess process;
    private final Queue<Change> underWay = new ArrayDeque<>();
    private MetadataPublisher publisher;
    private MetadataImage loaded = MetadataImage.EMPTY;

    Source(BrokerProcess process) {
      this.process = process;
    }

    @Override
    public void publishTo(MetadataPublisher target) {
      publisher = target;
      sources.add(this);
      send(last);
    }

    void send(Change change) {
      underWay.add(change);
      if (underWay.size() == 1) {
        events.after(process, sim.network.latencyMs(), this::load);
      }
    }

    private void load() {
      Machine machine = process.machine;
      long waitMs = Math.max(machine.deafUntilMs, machine.isolatedUntilMs) - events.nowMs();
      if (waitMs <= 0) {
        Change next = underWay.remove();
        loaded = next.image;
        publisher.onMetadataUpdate(next.delta, next.image, null);
      }
      if (!underWay.isEmpty()) {
        events.after(
            process,
            Math.max(
                waitMs,
                events.random.nextInt(events.fault(machine.deafUntilMs > 0 ? 30 : 5) ? 200 : 3)),
            this::load);
      }
    }

    @Override
    public MetadataImage image() {
      return loaded;
    }

    @Override
    public Optional<Node> leader() {
      return Optional.of(NODE);
    }

    @Override
    public LeaderAndEpoch leaderAndEpoch() {
      return new LeaderAndEpoch(OptionalInt.of(NODE.id()), 1);
    }

    @Override
    public short kraftVersion() {
      return 0;
    }
  }
}
