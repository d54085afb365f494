package org.apache.kafka.controller;

import io.tidelog.cluster.controller.ControllerState;
import io.tidelog.cluster.controller.CorrectedRecords;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.function.ObjLongConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.AllocateProducerIdsRequestData;
import org.apache.kafka.common.message.AllocateProducerIdsResponseData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionRequestData;
import org.apache.kafka.common.message.AssignReplicasToDirsRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.BrokerRegistrationResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.metadata.BrokerRegistrationChangeRecord;
import org.apache.kafka.common.metadata.ConfigRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.MetadataRecordType;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.metadata.PartitionRecord;
import org.apache.kafka.common.metadata.ProducerIdsRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.controller.metrics.QuorumControllerMetrics;
import org.apache.kafka.metadata.BrokerHeartbeatReply;
import org.apache.kafka.metadata.BrokerRegistrationReply;
import org.apache.kafka.metadata.KafkaConfigSchema;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.ProducerIdsBlock;
import org.apache.kafka.timeline.SnapshotRegistry;

/**
 * Kafka's controller without its threads and its Raft client: each call decides and commits at
 * once. The managers that decide are package-private, hence this package.
 */
public final class SteppedController {
  private final ObjLongConsumer<List<ApiMessage>> committed;
  private final FeatureControlManager features;
  private final ConfigurationControlManager configs;
  private final ClusterControlManager cluster;
  private final ReplicationControlManager replication;
  private final ProducerIdControlManager producerIds;
  private final Time time;
  private final long sessionNanos;
  private long nextOffset = 1;
  private boolean filtersElr;

  /**
   * Creates an active controller with no metadata.
   *
   * @param committed gets each batch of records and its last offset
   */
  public SteppedController(
      String clusterId, Time time, long sessionMs, ObjLongConsumer<List<ApiMessage>> committed) {
    this.committed = committed;
    this.time = time;
    this.sessionNanos = TimeUnit.MILLISECONDS.toNanos(sessionMs);
    LogContext log = new LogContext();
    SnapshotRegistry snapshots = new SnapshotRegistry(log);
    features =
        new FeatureControlManager.Builder()
            .setSnapshotRegistry(snapshots)
            .setQuorumFeatures(
                new QuorumFeatures(0, QuorumFeatures.defaultSupportedFeatureMap(false), List.of(0)))
            .build();
    configs =
        new ConfigurationControlManager.Builder()
            .setSnapshotRegistry(snapshots)
            .setKafkaConfigSchema(schema())
            .setFeatureControl(features)
            .build();
    cluster =
        new ClusterControlManager.Builder()
            .setClusterId(clusterId)
            .setTime(time)
            .setSnapshotRegistry(snapshots)
            .setSessionTimeoutNs(sessionNanos)
            .setFeatureControlManager(features)
            .setBrokerShutdownHandler(this::brokerRestarted)
            .setMetrics(new QuorumControllerMetrics(Optional.empty(), time, (int) sessionMs))
            .build();
    replication =
        new ReplicationControlManager.Builder()
            .setSnapshotRegistry(snapshots)
            .setLogContext(log)
            .setConfigurationControl(configs)
            .setClusterControl(cluster)
            .setFeatureControl(features)
            .build();
    producerIds =
        new ProducerIdControlManager.Builder()
            .setSnapshotRegistry(snapshots)
            .setClusterControlManager(cluster)
            .build();
    cluster.activate();
  }

  private static KafkaConfigSchema schema() {
    ConfigDef topic =
        new ConfigDef()
            .define("min.insync.replicas", ConfigDef.Type.INT, 1, ConfigDef.Importance.HIGH, "")
            .define(
                "unclean.leader.election.enable",
                ConfigDef.Type.BOOLEAN,
                false,
                ConfigDef.Importance.HIGH,
                "");
    return new KafkaConfigSchema(
        Map.of(ConfigResource.Type.TOPIC, topic, ConfigResource.Type.BROKER, topic), Map.of());
  }

  private void brokerRestarted(int brokerId, boolean isClean, List<ApiMessageAndVersion> records) {
    replication.handleBrokerShutdown(brokerId, isClean, records);
  }

  /** Serves a request of a broker. */
  public ApiMessage handle(RequestHeaderData header, ApiMessage request) {
    try {
      return decide(header, request);
    } catch (ApiException e) {
      short version = header.requestApiVersion();
      return AbstractRequest.parseRequest(
              ApiKeys.forId(request.apiKey()),
              version,
              MessageUtil.toByteBufferAccessor(request, version))
          .request
          .getErrorResponse(e)
          .data();
    }
  }

  private ApiMessage decide(RequestHeaderData header, ApiMessage request) {
    if (request instanceof BrokerHeartbeatRequestData heartbeat) {
      return heartbeat(heartbeat);
    } else if (request instanceof BrokerRegistrationRequestData registration) {
      BrokerRegistrationReply reply =
          commit(
              cluster.registerBroker(
                  registration, nextOffset, features.finalizedFeatures(Long.MAX_VALUE), true));
      return new BrokerRegistrationResponseData().setBrokerEpoch(reply.epoch());
    } else if (request instanceof AlterPartitionRequestData proposals) {
      return commit(
          replication.alterPartition(
              new ControllerRequestContext(header, KafkaPrincipal.ANONYMOUS, OptionalLong.empty()),
              proposals));
    } else if (request instanceof AssignReplicasToDirsRequestData assignments) {
      return commit(replication.handleAssignReplicasToDirs(assignments));
    } else if (request instanceof AllocateProducerIdsRequestData ids) {
      ProducerIdsBlock block =
          commit(producerIds.generateNextProducerId(ids.brokerId(), ids.brokerEpoch()));
      return new AllocateProducerIdsResponseData()
          .setProducerIdStart(block.firstProducerId())
          .setProducerIdLen(block.size());
    } else if (request instanceof ElectLeadersRequestData elections) {
      return commit(replication.electLeaders(elections));
    }
    throw new UnsupportedOperationException(ApiKeys.forId(request.apiKey()).name);
  }

  private ApiMessage heartbeat(BrokerHeartbeatRequestData request) {
    cluster.trackBrokerHeartbeat(request.brokerId(), request.brokerEpoch());
    long registeredAt =
        cluster
            .registerBrokerRecordOffset(request.brokerId())
            .orElseThrow(Errors.STALE_BROKER_EPOCH::exception);
    BrokerHeartbeatReply reply = commit(replication.processBrokerHeartbeat(request, registeredAt));
    if (reply.inControlledShutdown()) {
      cluster
          .heartbeatManager()
          .maybeUpdateControlledShutdownOffset(request.brokerId(), nextOffset - 1);
    }
    return new BrokerHeartbeatResponseData()
        .setIsCaughtUp(reply.isCaughtUp())
        .setIsFenced(reply.isFenced())
        .setShouldShutDown(reply.shouldShutDown());
  }

  public ControllerState state() {
    return new ControllerState(replication, nextOffset - 1);
  }

  public void fenceExpiredBrokers() {
    boolean mayBeMore = true;
    while (mayBeMore) {
      mayBeMore = commit(replication.maybeFenceOneStaleBroker());
    }
  }

  public void expireSession(int brokerId, long brokerEpoch) {
    BrokerHeartbeatTracker sessions = cluster.heartbeatManager().tracker();
    BrokerIdAndEpoch session = new BrokerIdAndEpoch(brokerId, brokerEpoch);
    if (sessions.contactTime(session).isPresent()) {
      sessions.updateContactTime(session, time.nanoseconds() - sessionNanos - 1);
    }
  }

  public void reassign(AlterPartitionReassignmentsRequestData request) {
    commit(replication.alterPartitionReassignments(request));
  }

  public boolean canLead(int brokerId, Uuid directory) {
    return cluster.isActive(brokerId) && cluster.hasOnlineDir(brokerId, directory);
  }

  public Uuid defaultDirectory(int brokerId) {
    return cluster.defaultDir(brokerId);
  }

  /** From now on it decides as Tidelog's controller does, instead of Kafka's. */
  public void filterElr() {
    filtersElr = true;
  }

  private <T> T commit(ControllerResult<T> result) {
    if (filtersElr) {
      CorrectedRecords.correct(result.records(), replication::getPartition);
    }
    if (!result.records().isEmpty()) {
      write(result.records().stream().map(ApiMessageAndVersion::message).toList());
    }
    return result.response();
  }

  /** Commits a batch of metadata records. */
  public void write(List<ApiMessage> records) {
    records.forEach(record -> replay(record, nextOffset++));
    committed.accept(records, nextOffset - 1);
  }

  private void replay(ApiMessage record, long offset) {
    switch (MetadataRecordType.fromId(record.apiKey())) {
      case FEATURE_LEVEL_RECORD -> features.replay((FeatureLevelRecord) record);
      case CONFIG_RECORD -> configs.replay((ConfigRecord) record);
      case REGISTER_BROKER_RECORD -> cluster.replay((RegisterBrokerRecord) record, offset);
      case BROKER_REGISTRATION_CHANGE_RECORD ->
          cluster.replay((BrokerRegistrationChangeRecord) record);
      case TOPIC_RECORD -> replication.replay((TopicRecord) record);
      case REMOVE_TOPIC_RECORD -> replication.replay((RemoveTopicRecord) record);
      case PARTITION_RECORD -> replication.replay((PartitionRecord) record);
      case PARTITION_CHANGE_RECORD -> replication.replay((PartitionChangeRecord) record);
      case PRODUCER_IDS_RECORD -> producerIds.replay((ProducerIdsRecord) record);
      case CLIENT_QUOTA_RECORD -> {} // Only brokers use it.
      default -> throw new UnsupportedOperationException(record.toString());
    }
  }
}
