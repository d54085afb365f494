package io.tidelog.tiered.log;

import io.tidelog.config.ConfigLookup;
import io.tidelog.feature.LineCall;
import io.tidelog.feature.NodeCall;
import io.tidelog.feature.NodeFeature;
import io.tidelog.healing.RestoreSource;
import io.tidelog.healing.StoredCopy;
import io.tidelog.health.FeatureReport;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Partition;
import io.tidelog.replica.RemoteTier;
import io.tidelog.replica.Topic;
import io.tidelog.replica.TopicsListener;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.log.ChangeMarker.Scope;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.log.RemoteEnd;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.store.LogSelection;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.OffsetAtTime;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.tiered.layout.StorageManagers;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.read.RemoteDamage;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The tiered storage of one broker: finds the tiered replicas and runs their rounds. Thread-safe.
 */
public final class Tier implements RemoteTier, RemoteProbe, StoredCopy, NodeFeature {
  /**
   * Lists the remote segments of a broker's led partitions again, if the argument is "execute". The
   * results are "ok" or "plugin", and then a line for each partition: topic, index, the number of
   * unlisted segments, and any error.
   */
  public static final LineCall RELIST =
      new LineCall("tidelog.remote.relist", "relist", Permission.ALTER_CLUSTER);

  static final String INTERVAL = "remote.log.manager.task.interval.ms";

  /** A fast producer would fill a small disk between two rounds. */
  static final long TICK_MS = 250;

  private static final Logger LOG = LoggerFactory.getLogger(Tier.class);

  private final Services services;
  private final Continuation continuation;
  private final Deleter deleter;
  private final DeletedTopics deletedTopics;
  private final Lookups lookups;
  private final Job storeCheck;
  private final LogSelection changed;
  private final AtomicBoolean isTickQueued = new AtomicBoolean();

  /** Guarded by this, like the generator. */
  private final Map<PartitionLog, TieredLog> logs = new LinkedHashMap<>();

  private final SplittableRandom random;

  private volatile List<String> problems = List.of();

  private Tier(Services services) {
    this.services = services;
    this.continuation = new Continuation(services);
    this.deleter = new Deleter(services);
    this.deletedTopics = new DeletedTopics(services, deleter);
    this.lookups = new Lookups(services);
    this.storeCheck = new Job(services, "The remote store", "a check");
    this.random = new SplittableRandom(services.around.random().nextLong());
    this.changed =
        services.node.store().changes().select("tiered storage", Scope.CONDITION, this::awaitsTick);
  }

  /** Does not wait for the store. Closing the result closes the manager. */
  public static Tier start(CombinedNode node, Surroundings around, RemoteStorageManager manager) {
    Tier tier = new Tier(new Services(node, around, manager));
    tier.followSettings();
    node.cache().remote().start(tier);
    node.cache().addListener(tier.new Changes());
    long intervalMs = tier.services.setting(INTERVAL);
    around.scheduler().every(intervalMs, tier::round);
    around.scheduler().every(TICK_MS, tier::tickSoon);
    around.scheduler().execute(tier::round);
    return tier;
  }

  private final class Changes implements TopicsListener {
    @Override
    public void changed(MetadataDelta delta, MetadataImage image) {
      if (delta.configsDelta() != null) {
        followSettings();
        deletedTopics.configsChanged();
      }
      services.metadata.createTopicIfPossible();
      tickSoon();
    }

    @Override
    public void deleted(Topic topic) {
      deletedTopics.deleted(topic.id());
      services.counters.remove(topic.name());
    }
  }

  private void tickSoon() {
    if (!isTickQueued.getAndSet(true)) {
      services.planner.execute(() -> {
        isTickQueued.set(false);
        tickChanged();
      });
    }
  }

  private void followSettings() {
    services.resizePools();
    services.copyRate.limitTo(
        (double) services.setting("remote.log.manager.copy.max.bytes.per.second"));
    services.fetchRate.limitTo(
        (double) services.setting("remote.log.manager.fetch.max.bytes.per.second"));
  }

  private void round() {
    if (!services.isClosed) {
      checkStore();
      reportMetadata();
      services.planner.execute(this::tickAll);
      CompletableFuture<?> unused = deletedTopics.round(false);
    }
  }

  private void reportMetadata() {
    List<String> now = services.metadata.problems(!services.relisting.isPossible());
    now.stream().filter(problem -> !problems.contains(problem)).forEach(LOG::warn);
    problems = now;
  }

  private void checkStore() {
    ObjectStore store = StorageManagers.storeOf(services.manager).orElse(null);
    RemoteDamage damage = services.reader.damage();
    damage.removeIf(entry -> !isListed(entry.segment()));
    if (services.isStoreSuspect
        || services.hasOtherDirectories()
        || services.isTakingOver()
        || storeCheck.error() != null
        || !damage.all().isEmpty()) {
      services.isStoreSuspect = false;
      CompletableFuture<?> unused =
          storeCheck.start(() ->
              Services.on(
                  services.deleters,
                  () -> {
                    if (store != null) {
                      store.check();
                    }
                    damage.recheck();
                    services.checkOwnership();
                    services.finishTakeOver();
                    return null;
                  }));
    }
  }

  private boolean isListed(RemoteLogSegmentMetadata segment) {
    return services
        .metadata
        .segments(segment.topicIdPartition())
        .flatMap(all -> all.find(segment.remoteLogSegmentId().id()))
        .filter(RemoteSegment::isFinished)
        .isPresent();
  }

  private static boolean needsRemote(PartitionLog log) {
    return log.settings().isTiered() || LogTier.of(log).isHeld() || TieredLog.isTurningOff(log);
  }

  private synchronized boolean awaitsTick(PartitionLog log) {
    TieredLog known = logs.get(log);
    if (log.isClosed()) {
      return known != null;
    }
    return needsRemote(log)
        && services
            .cache
            .replicaOf(log)
            .filter(now -> known == null || known.awaitsTick(now))
            .isPresent();
  }

  private synchronized void tickChanged() {
    for (PartitionLog log : services.isClosed ? Set.<PartitionLog>of() : changed.current()) {
      if (log.isClosed()) {
        logs.remove(log);
      } else {
        services.cache.replicaOf(log).ifPresent(partition -> tick(partition, false));
      }
    }
    services.uploadQueue.startDue();
  }

  /** Returns the replicas that have, or may have, remote segments. */
  private synchronized List<TieredLog> tickAll() {
    List<TieredLog> ticked = new ArrayList<>();
    for (Topic topic : services.isClosed ? List.<Topic>of() : services.cache.all()) {
      boolean wasTiered = deletesOnDisable(topic);
      for (Partition partition : topic.localPartitions()) {
        if (!partition.isClosed() && (wasTiered || needsRemote(partition.log()))) {
          ticked.add(tick(partition, true));
        }
      }
    }
    services.uploadQueue.startDue();
    return ticked;
  }

  private synchronized TieredLog tick(Partition partition, boolean isRound) {
    TieredLog tiered =
        logs.computeIfAbsent(
            partition.log(),
            added -> new TieredLog(services, continuation, deleter, partition, random.split()));
    tiered.tick(partition, isRound);
    return tiered;
  }

  private boolean deletesOnDisable(Topic topic) {
    Map<String, String> own =
        services.cache.image().configs().configMapForResource(ConfigLookup.topic(topic.name()));
    return Boolean.parseBoolean(own.getOrDefault("remote.log.delete.on.disable", "").trim());
  }

  // ---- For the partitions

  @Override
  public CompletableFuture<LogSlice> read(
      PartitionLog log, long offset, int maxBytes, ReadUpTo bound) {
    return lookups.read(log, offset, maxBytes, bound);
  }

  @Override
  public CompletableFuture<OffsetAtTime> search(PartitionLog log, long timestampMs) {
    return lookups.search(log, timestampMs);
  }

  @Override
  public CompletableFuture<Long> lastUploaded(PartitionLog log) {
    return lookups.lastUploaded(log);
  }

  @Override
  public CompletableFuture<Void> settle(PartitionLog log, int leaderEpoch) {
    return continuation
        .settle(log, leaderEpoch)
        .exceptionallyCompose(failure -> {
          String problem =
              services.report(
                  log.topicPartition(), "comparing it with the remote log", failure, "");
          return CompletableFuture.failedFuture(
              new IOException(
                  "It does not lead until it is compared with the remote log: "
                      + Objects.requireNonNullElse(problem, "its role has changed")));
        });
  }

  @Override
  public CompletableFuture<RemoteEnd> endOf(
      PartitionLog log, int leaderEpoch, long offset, int attempt) {
    return continuation.endOf(log, leaderEpoch, offset, attempt);
  }

  @Override
  public Optional<RestoreSource> sourceFor(PartitionLog log) {
    return log.settings().isTiered()
        ? Optional.of(new RemoteSource(services, log))
        : Optional.empty();
  }

  // ---- For metrics and health

  @Override
  public FeatureReport report() {
    return TierFindings.of(this, services.reader.damage().all());
  }

  @Override
  public List<NodeCall> calls() {
    return List.of(RELIST.servedBy(arguments -> relist(arguments.contains("execute"))));
  }

  /** Returns the results of {@link #RELIST}. */
  public CompletableFuture<List<String>> relist(boolean executes) {
    List<String> lines =
        new ArrayList<>(List.of(services.relisting.isPossible() ? "ok" : "plugin"));
    CompletableFuture<Void> done = CompletableFuture.completedFuture(null);
    for (Topic topic : services.relisting.isPossible() ? services.cache.all() : List.<Topic>of()) {
      for (Partition partition : topic.ledPartitions()) {
        if (partition.settings().isTiered()) {
          done = done.thenCompose(none -> relist(partition.log(), executes)).thenAccept(lines::add);
        }
      }
    }
    return done.thenApply(none -> lines);
  }

  private CompletableFuture<String> relist(PartitionLog log, boolean executes) {
    String name = log.topicPartition().topic() + " " + log.topicPartition().partition() + " ";
    return (executes
            ? services.relisting.run(log)
            : services
                .relisting
                .search(log, Relisting.neededBelow(log))
                .thenApply(found -> found.segments().size()))
        .handle((count, failure) ->
            name
                + (failure == null
                    ? count + " "
                    : "0 " + StoreWatch.describe(Errors.maybeUnwrapException(failure))));
  }

  @Override
  public Phase shutdownPhase() {
    return Phase.STORAGE;
  }

  @Override
  public synchronized String storeError() {
    return Stream.of(
            Stream.ofNullable(storeCheck.error()),
            services.watch.failure().stream(),
            problems.stream(),
            logs.values().stream().map(TieredLog::storeError).filter(Objects::nonNull))
        .flatMap(errors -> errors)
        .findFirst()
        .orElse(null);
  }

  @Override
  public synchronized List<Uploads> uploads() {
    return logs.entrySet().stream()
        .filter(entry -> entry.getKey().settings().isTiered())
        .map(entry -> entry.getValue().stats())
        .filter(Objects::nonNull)
        .sorted(Comparator.comparing(Uploads::topic).thenComparingInt(Uploads::partition))
        .toList();
  }

  @Override
  public Map<String, Counters> counters() {
    return Map.copyOf(services.counters);
  }

  @Override
  public List<Segment> segments(String topic, int partition) {
    Partition found =
        services
            .cache
            .find(topic)
            .flatMap(each -> each.partition(partition))
            .filter(Partition::isLocal)
            .orElse(null);
    return found == null
        ? List.of()
        : services.metadata.segments(Services.idOf(found.log())).stream()
            .flatMap(segments -> new Lineage(found.log(), segments.finished()).pieces().stream())
            .map(Lineage.Piece::segment)
            .map(each ->
                new Segment(
                    each.startOffset(), each.endOffset(), each.sizeBytes(), each.maxTimestampMs()))
            .toList();
  }

  @Override
  public CompletableFuture<Void> runNow() {
    checkStore();
    reportMetadata();
    return Services.on(
            services.planner,
            () -> tickAll().stream().map(TieredLog::runNow).toArray(CompletableFuture<?>[]::new))
        .thenCompose(CompletableFuture::allOf)
        .thenCompose(none -> deletedTopics.round(true))
        .thenCompose(none -> storeCheck.idle());
  }

  @Override
  public void close() throws IOException {
    services.close();
  }
}
