package io.tidelog.coordinator.group;

import io.tidelog.coordinator.NoRuntimeMetrics;
import io.tidelog.coordinator.share.GroupSide;
import io.tidelog.replica.CombinedNode;
import java.lang.reflect.Constructor;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntFunction;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.apache.kafka.coordinator.common.runtime.CoordinatorBackgroundThreadPoolExecutor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorEventProcessor;
import org.apache.kafka.coordinator.common.runtime.CoordinatorLoader;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRecord;
import org.apache.kafka.coordinator.common.runtime.CoordinatorRuntime;
import org.apache.kafka.coordinator.common.runtime.CoordinatorTimer;
import org.apache.kafka.coordinator.common.runtime.PartitionWriter;
import org.apache.kafka.coordinator.group.GroupConfigManager;
import org.apache.kafka.coordinator.group.GroupCoordinator;
import org.apache.kafka.coordinator.group.GroupCoordinatorConfig;
import org.apache.kafka.coordinator.group.GroupCoordinatorRecordSerde;
import org.apache.kafka.coordinator.group.GroupCoordinatorService;
import org.apache.kafka.coordinator.group.GroupCoordinatorShard;
import org.apache.kafka.coordinator.group.metrics.GroupCoordinatorMetrics;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.share.persister.Persister;
import org.apache.kafka.server.util.PartitionMetadataClient;
import org.apache.kafka.server.util.timer.Timer;

/**
 * Builds Kafka's group coordinator around an event processor of the broker. Kafka's own builder
 * takes none, so the service's package-private constructor is called by reflection.
 */
record GroupServices(
    int nodeId,
    GroupSettings settings,
    GroupCoordinatorConfig config,
    Map<String, String> pluginSettings,
    Time time,
    Timer timer,
    GroupSide shares,
    GroupCoordinatorMetrics metrics,
    Optional<Plugin<Authorizer>> authorizer) {

  /** Kafka's coordinator, and the runtime on which it runs. */
  record Built(
      GroupCoordinator coordinator,
      CoordinatorRuntime<GroupCoordinatorShard, CoordinatorRecord> runtime) {}

  Built build(
      CoordinatorEventProcessor events,
      PartitionWriter writer,
      CoordinatorLoader<CoordinatorRecord> loader,
      IntFunction<Stalls> stalls,
      CombinedNode node) {
    String name = "GroupCoordinator id=" + nodeId;
    LogContext logging = new LogContext("[" + name + "] ");
    GroupConfigManager groupConfigs = new GroupConfigManager(config, settings.shares().groups());
    NoRuntimeMetrics dropped = new NoRuntimeMetrics();
    CoordinatorRuntime<GroupCoordinatorShard, CoordinatorRecord> runtime =
        new CoordinatorRuntime.Builder<GroupCoordinatorShard, CoordinatorRecord>()
            .withLogPrefix(name)
            .withLogContext(logging)
            .withTime(time)
            .withTimer(timer)
            .withEventProcessor(events)
            .withExecutorService(
                new CoordinatorBackgroundThreadPoolExecutor(
                    "group-coordinator-background-", config.numBackgroundThreads(), time, dropped))
            .withCoordinatorShardBuilderSupplier(() ->
                new ShardBuilder(
                        config,
                        groupConfigs,
                        stalls,
                        shard ->
                            settings.keepsUnreadCommits()
                                ? Optional.of(new UnreadCommits(node, shard))
                                : Optional.empty())
                    .withAuthorizerPlugin(authorizer))
            .withLoader(loader)
            .withPartitionWriter(writer)
            .withSerializer(new GroupCoordinatorRecordSerde())
            .withCompression(Compression.of(config.offsetTopicCompressionType()).build())
            .withAppendLingerMs(config.appendLingerMs())
            .withCachedBufferMaxBytesSupplier(config::cachedBufferMaxBytes)
            .withWriteTimeout(Duration.ofMillis(config.offsetCommitTimeoutMs()))
            .withCoordinatorMetrics(metrics)
            .withCoordinatorRuntimeMetrics(dropped)
            .build();
    try {
      GroupCoordinator coordinator =
          constructor()
              .newInstance(
                  logging,
                  config,
                  runtime,
                  metrics,
                  groupConfigs,
                  shares,
                  timer,
                  shares,
                  Optional.ofNullable(config.streamsGroupTopologyDescriptionPlugin(pluginSettings)),
                  time);
      return new Built(coordinator, runtime);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot create Kafka's group coordinator: " + e, e);
    }
  }

  /** Gives each shard a {@link PatientTimer}. */
  private static final class ShardBuilder extends GroupCoordinatorShard.Builder {
    private final IntFunction<Stalls> stalls;
    private final Function<GroupCoordinatorShard, Optional<UnreadCommits>> unreadOf;
    private CoordinatorTimer<CoordinatorRecord> timer;
    private Optional<UnreadCommits> unread = Optional.empty();

    ShardBuilder(
        GroupCoordinatorConfig config,
        GroupConfigManager configs,
        IntFunction<Stalls> stalls,
        Function<GroupCoordinatorShard, Optional<UnreadCommits>> unreadOf) {
      super(config, configs);
      this.stalls = stalls;
      this.unreadOf = unreadOf;
    }

    @Override
    public GroupCoordinatorShard build() {
      GroupCoordinatorShard shard = super.build();
      unread = unreadOf.apply(shard);
      return shard;
    }

    @Override
    public ShardBuilder withTimer(CoordinatorTimer<CoordinatorRecord> timer) {
      this.timer = timer;
      return this;
    }

    /** The runtime passes the partition after the timer. */
    @Override
    public ShardBuilder withTopicPartition(TopicPartition partition) {
      super.withTimer(
          new PatientTimer(
              Objects.requireNonNull(timer), stalls.apply(partition.partition()), () -> unread));
      super.withTopicPartition(partition);
      return this;
    }
  }

  private static Constructor<GroupCoordinatorService> constructor() throws NoSuchMethodException {
    Constructor<GroupCoordinatorService> constructor =
        GroupCoordinatorService.class.getDeclaredConstructor(
            LogContext.class,
            GroupCoordinatorConfig.class,
            CoordinatorRuntime.class,
            GroupCoordinatorMetrics.class,
            GroupConfigManager.class,
            Persister.class,
            Timer.class,
            PartitionMetadataClient.class,
            Optional.class,
            Time.class);
    constructor.setAccessible(true);
    return constructor;
  }
}
