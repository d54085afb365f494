package io.tidelog.cluster.controller;

import io.tidelog.broker.node.Parts;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.config.ServerSettings;
import io.tidelog.metrics.ControllerMetrics;
import io.tidelog.security.acl.AccessControl;
import java.io.Closeable;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.controller.QuorumFeatures;
import org.apache.kafka.metadata.VersionRange;

/** Assembles the controller of a node. */
public final class ControllerNode {
  private ControllerNode() {}

  /**
   * Starts the controller and opens its listeners. It does not wait for the quorum.
   *
   * @param ownBrokerEpoch of the broker in this process; -1 if none has registered
   * @return stops the controller. Call it after the Raft client has resigned.
   */
  public static Closeable start(NodeContext context, RaftNode raft, LongSupplier ownBrokerEpoch)
      throws IOException {
    Parts parts = new Parts();
    try {
      assemble(context, raft, ownBrokerEpoch, parts);
      return parts;
    } catch (IOException | RuntimeException e) {
      Utils.closeQuietly(parts, "the controller");
      throw e;
    }
  }

  private static void assemble(
      NodeContext context, RaftNode raft, LongSupplier ownBrokerEpoch, Parts parts)
      throws IOException {
    AccessControl access = context.host().openAuthorizer(context.identity());
    ControllerImage image = new ControllerImage(context, raft);
    TokenCache tokens = new TokenCache(context);
    image.cache().addListener(tokens);
    BrokerSessions.Clock clock = new BrokerSessions.Clock(context);
    QuorumController controller = build(context, raft, image, tokens, clock);
    parts.add(() -> Utils.closeQuietly(controller, "the controller"));
    access.authorizer().ifPresent(authorizer -> image.feed(authorizer, controller));
    BrokerSessions sessions =
        parts.add(new BrokerSessions(context, controller, image, clock, ownBrokerEpoch));
    image.cache().addListener(parts.add(new ControllerRegistrar(context, raft)));
    ControllerApis apis = new ControllerApis(context, raft, controller, image, sessions, access);
    parts.add(context.host().listenAsController(apis, image.cache()));
    // Last, so that every listener of the cache gets the first image.
    raft.loader().installPublishers(List.of(image));
    parts.add(image);
  }

  private static QuorumController build(
      NodeContext context, RaftNode raft, ControllerImage image, TokenCache tokens, Time time)
      throws IOException {
    ServerSettings settings = context.settings();
    Map<String, VersionRange> features = new HashMap<>();
    context
        .host()
        .supportedFeatures()
        .forEach(
            (name, range) -> features.put(name, VersionRange.of(range.lowest(), range.highest())));
    long idleMs = settings.number("metadata.max.idle.interval.ms");
    long balanceS = settings.number("leader.imbalance.check.interval.seconds");
    // The controller's thread can append before build() returns.
    CompletableFuture<ControllerInternals> built = new CompletableFuture<>();
    ControllerMetrics metrics = new ControllerMetrics(image::current, context.time());
    raft.metrics().setController(metrics);
    QuorumController.Builder builder =
        new QuorumController.Builder(context.nodeId(), context.clusterId())
            .setTime(time)
            .setThreadNamePrefix(context.threadPrefix() + "controller-")
            .setRaftClient(
                new CheckedAppends(
                        raft.client(), context.host().limits().metadataBytes(), built::join)
                    .proxy())
            .setFatalFaultHandler(context.fatal())
            .setNonFatalFaultHandler((message, cause) -> {
              metrics.failed();
              return context.logged().handleFault(message, cause);
            })
            .setMetrics(new MeasuredEvents(metrics, time))
            .setBootstrapMetadata(Bootstrap.metadata(context, raft.logDirectory().getParent()))
            .setQuorumFeatures(
                new QuorumFeatures(
                    context.nodeId(), features, List.copyOf(context.cluster().voters().keySet())))
            .setConfigSchema(ControllerConfigs.schema())
            .setConfigurationValidator(new ControllerConfigs(image.cache()))
            .setCreateTopicPolicy(context.host().policies().topics())
            .setAlterConfigPolicy(context.host().policies().configs())
            .setStaticConfig(Map.copyOf(settings.explicit()))
            // Kafka logs an error for each event that waits 2 s, as all do without a majority.
            .setControllerPerformanceAlwaysLogThresholdMs(TimeUnit.DAYS.toMillis(1))
            .setDefaultNumPartitions(settings.partitions())
            .setDefaultReplicationFactor((short) settings.integer("default.replication.factor"))
            .setSessionTimeoutNs(
                TimeUnit.MILLISECONDS.toNanos(settings.number("broker.session.timeout.ms")))
            .setMaxIdleIntervalNs(period(idleMs > 0, TimeUnit.MILLISECONDS.toNanos(idleMs)))
            .setLeaderImbalanceCheckIntervalNs(
                period(
                    settings.flag("auto.leader.rebalance.enable"),
                    TimeUnit.SECONDS.toNanos(balanceS)))
            .setUncleanLeaderElectionCheckIntervalMs(settings.uncleanElectionIntervalMs())
            .setDelegationTokenCache(tokens.contents())
            .setDelegationTokenSecretKey(tokens.secretKey())
            .setDelegationTokenMaxLifeMs(settings.number("delegation.token.max.lifetime.ms"))
            .setDelegationTokenExpiryTimeMs(settings.number("delegation.token.expiry.time.ms"))
            .setDelegationTokenExpiryCheckIntervalMs(
                settings.number("delegation.token.expiry.check.interval.ms"));
    try {
      QuorumController controller = builder.build();
      built.complete(new ControllerInternals(controller));
      return controller;
    } catch (Exception e) {
      throw new IOException("The controller could not be created: " + e.getMessage(), e);
    }
  }

  /** The controller adds the period to its clock, which must not overflow. */
  private static OptionalLong period(boolean isOn, long nanos) {
    return isOn ? OptionalLong.of(Math.min(nanos, Long.MAX_VALUE / 4)) : OptionalLong.empty();
  }
}
