package io.tidelog.conformance;

import io.tidelog.config.BrokerConfigDef;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.Setting;
import io.tidelog.replica.Partition;
import io.tidelog.replica.TopicsListener;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import kafka.server.KafkaApis;
import kafka.server.KafkaConfig;
import kafka.server.ReplicaManager;
import kafka.server.SharedServer;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.security.scram.internals.ScramMechanism;
import org.apache.kafka.common.security.token.delegation.internals.DelegationTokenCache;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.KRaftMetadataCache;
import org.apache.kafka.security.CredentialProvider;
import org.apache.kafka.server.BrokerLifecycleManager;
import org.apache.kafka.server.HostedPartition;
import org.apache.kafka.server.log.remote.storage.ClassLoaderAwareRemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteLogManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.storage.internals.log.LogManager;
import org.apache.kafka.storage.internals.log.UnifiedLog;
import scala.Option;
import scala.jdk.javaapi.CollectionConverters;
import scala.jdk.javaapi.OptionConverters;

/**
 * Stands in for Kafka's {@code BrokerServer}, and for the parts of it that tests ask one or two
 * things.
 */
public final class BrokerStub extends ServerStub {
  private final KRaftMetadataCache cache;
  private final CredentialProvider credentials =
      new CredentialProvider(ScramMechanism.mechanismNames(), null);

  public BrokerStub(SharedServer shared) {
    super(shared);
    cache = new KRaftMetadataCache(node.id(), () -> new QuorumStub(node).client().kraftVersion());
  }

  public void startup() throws IOException {
    node.start();
    // Some tests keep a cache and poll it.
    node.internals()
        .node()
        .cache()
        .addListener(
            new TopicsListener() {
              @Override
              public void changed(MetadataDelta delta, MetadataImage image) {
                metadataCache();
                credentialProvider();
              }
            });
  }

  /** Includes the dynamic configs that Tidelog applies, and not those that it only stores. */
  @Override
  public KafkaConfig config() {
    if (!node.isRunning()) {
      return node.config();
    }
    ConfigLookup.Altered altered =
        node.internals().node().cache().configs().altered(node.image().configs());
    Map<String, String> applied = new HashMap<>(altered.onAll());
    applied.putAll(altered.onThis());
    applied
        .keySet()
        .removeIf(name ->
            BrokerConfigDef.find(name)
                .filter(setting -> setting.effect() == Setting.Effect.DYNAMIC)
                .isEmpty());
    Map<String, Object> values = new HashMap<>(node.config().originals());
    values.putAll(applied);
    return applied.isEmpty() ? node.config() : new KafkaConfig(values, false);
  }

  public boolean isShutdown() {
    return !node.isRunning();
  }

  public BrokerState brokerState() {
    return node.isRunning() ? BrokerState.RUNNING : BrokerState.NOT_RUNNING;
  }

  public synchronized KRaftMetadataCache metadataCache() {
    cache.setImage(Nodes.mode() == Mode.SINGLE ? withRegistration(node.image()) : node.image());
    return cache;
  }

  /** A single node does not register itself in its metadata. */
  private MetadataImage withRegistration(MetadataImage image) {
    RegisterBrokerRecord registration =
        new RegisterBrokerRecord().setBrokerId(node.id()).setFenced(!node.isRunning());
    for (Endpoint endpoint :
        CollectionConverters.asJava(config().effectiveAdvertisedBrokerListeners())) {
      registration
          .endPoints()
          .add(
              new RegisterBrokerRecord.BrokerEndpoint()
                  .setName(endpoint.listener())
                  .setHost(endpoint.host())
                  .setPort(node.port(endpoint.listener()))
                  .setSecurityProtocol(endpoint.securityProtocol().id));
    }
    MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
    delta.replay(registration);
    return delta.apply(image.provenance());
  }

  public LogManager logManager() {
    return Stubs.of(LogManager.class, new LogManagerStub(node));
  }

  public ReplicaManager replicaManager() {
    return Stubs.of(ReplicaManager.class, this);
  }

  public Option<UnifiedLog> localLog(TopicPartition partition) {
    return OptionConverters.toScala(logManager().getLog(partition));
  }

  public UnifiedLog localLogOrException(TopicPartition partition) {
    return localLog(partition).get();
  }

  public Option<kafka.cluster.Partition> onlinePartition(TopicPartition partition) {
    return OptionConverters.toScala(
        node.internals()
            .node()
            .cache()
            .find(partition.topic())
            .flatMap(topic -> topic.partition(partition.partition()))
            .filter(replica -> node.isRunning() && replica.isLocal())
            .map(replica ->
                Stubs.of(kafka.cluster.Partition.class, new PartitionStub(node, replica))));
  }

  public HostedPartition<kafka.cluster.Partition> getPartition(TopicPartition partition) {
    Option<kafka.cluster.Partition> hosted = onlinePartition(partition);
    return hosted.isEmpty()
        ? new HostedPartition.None<>()
        : new HostedPartition.Online<>(hosted.get());
  }

  public KafkaApis dataPlaneRequestProcessor() {
    return Stubs.of(KafkaApis.class, this);
  }

  public int brokerId() {
    return node.id();
  }

  public boolean isConsumerGroupProtocolEnabled() {
    return config().getList("group.coordinator.rebalance.protocols").contains("consumer")
        && node.image().features().finalizedVersions().getOrDefault("group.version", (short) 0) > 0;
  }

  public BrokerLifecycleManager lifecycleManager() {
    return Stubs.of(BrokerLifecycleManager.class, this);
  }

  public long brokerEpoch() {
    return node.internals()
        .node()
        .cluster()
        .orElseThrow(() -> new NeedsInternals("a broker epoch"))
        .brokerEpoch();
  }

  public GroupCoordinator groupCoordinator() {
    return Stubs.of(GroupCoordinator.class, this);
  }

  /** The harness creates {@code __consumer_offsets} with these configs. */
  public Map<String, String> groupMetadataTopicConfigs() {
    return node.internals().node().cache().settings().offsetsTopicConfigs();
  }

  public DelegationTokenCache tokenCache() {
    DelegationTokenCache tokens = new DelegationTokenCache(List.of());
    node.image()
        .delegationTokens()
        .tokens()
        .forEach((id, token) -> tokens.addToken(id, token.tokenInformation()));
    return tokens;
  }

  /** Has each SCRAM credential that the node has had. Tests wait there for a new user. */
  public synchronized CredentialProvider credentialProvider() {
    for (var users : node.image().scram().mechanisms().entrySet()) {
      users
          .getValue()
          .forEach((user, data) ->
              credentials.updateCredential(users.getKey(), user, data.toCredential()));
    }
    return credentials;
  }

  public Option<RemoteLogManager> remoteLogManagerOpt() {
    return OptionConverters.toScala(
        node.part(ClassLoaderAwareRemoteStorageManager.class)
            .map(plugin -> Stubs.of(RemoteLogManager.class, this)));
  }

  public RemoteStorageManager storageManager() {
    return node.part(ClassLoaderAwareRemoteStorageManager.class).orElseThrow();
  }

  record PartitionStub(Node node, Partition replica) {
    public int getLeaderEpoch() {
      return replica.leaderEpoch();
    }

    public Option<Integer> leaderReplicaIdOpt() {
      return Option.apply(replica.state().leader);
    }

    public Option<Integer> leaderIdIfLocal() {
      return replica.isLeader() ? Option.apply(node.id()) : Option.empty();
    }

    public Option<UnifiedLog> leaderLogIfLocal() {
      return replica.isLeader() ? Option.apply(LogStub.of(node, replica.log())) : Option.empty();
    }
  }
}
