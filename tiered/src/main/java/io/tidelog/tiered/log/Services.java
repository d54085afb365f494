package io.tidelog.tiered.log;

import io.tidelog.config.ServerSettings;
import io.tidelog.config.TierSettings;
import io.tidelog.feature.NodeFeature;
import io.tidelog.metadata.Ids;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metrics.RemoteProbe.Counters;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.objectstore.owner.Claim;
import io.tidelog.objectstore.owner.NewEpochs;
import io.tidelog.objectstore.owner.NodeClaims;
import io.tidelog.objectstore.owner.Ownership;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.FencedLogException;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.runtime.Throttle;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.storage.view.LogChangedException;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import io.tidelog.tiered.layout.StorageManagers;
import io.tidelog.tiered.layout.StoreOwner;
import io.tidelog.tiered.layout.TidelogRemoteStorageManager;
import io.tidelog.tiered.metadata.RemoteMetadata;
import io.tidelog.tiered.metadata.RemoteSegments;
import io.tidelog.tiered.read.RemoteReader;
import java.io.Closeable;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What the tiered partitions of a broker share. Thread-safe. */
final class Services implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(Tier.class);

  final CombinedNode node;
  final MetadataCache cache;
  final Surroundings around;
  final RemoteStorageManager manager;
  final StoreOwner owner;
  final StoreWatch watch;
  final Relisting relisting;
  final RemoteMetadata metadata;
  final RemoteReader reader;

  /** For work on local logs. It never calls the store. */
  final Executor local;

  /** Makes the plans of all partitions, and owns the state of each {@link TieredLog}. */
  final Executor planner;

  final Platform.Pool copiers;
  final Platform.Pool deleters;
  final ScheduledExecutorService timer;
  final Throttle copyRate = new Throttle(this::elapsedMs, 0);
  final UploadQueue uploadQueue = new UploadQueue(copyRate);
  final Throttle fetchRate = new Throttle(this::elapsedMs, 0);
  final Map<String, Counters> counters = new ConcurrentHashMap<>();

  /** Whether a call of the store has failed since its last check. */
  volatile boolean isStoreSuspect = true;

  /** Why the last {@link RemoteSource} failed, or null. */
  volatile String restoreError;

  volatile boolean isClosed;

  private final Ownership ownership;
  private volatile Set<String> checkedDirectories = Set.of();

  /** Null for a plugin. */
  private final NodeClaims claims;

  private final String process = Long.toHexString(new SecureRandom().nextLong());

  Services(CombinedNode node, Surroundings around, RemoteStorageManager manager) {
    this.node = node;
    this.cache = node.cache();
    this.around = around;
    this.manager = manager;
    this.owner = new StoreOwner(manager, cache.node().clusterId());
    this.local = around.scheduler()::execute;
    this.planner = new Serial(local);
    ServerSettings settings = cache.settings();
    Platform platform = around.platform();
    Optional<ObjectStore> store = StorageManagers.storeOf(manager);
    this.ownership =
        new Ownership(
            Ownership.Use.TIER,
            StorageManagers.locationOf(manager),
            around.disk(),
            cache.node().directoryIds().keySet());
    ownership.begin();
    if (store.isEmpty()) {
      ownership.claimed(0); // A plugin has no claims, and only a checkpoint makes a copy known.
    }
    ownership.startEpochsWith(new NewEpochs(node, platform));
    this.claims = store.isPresent() ? new NodeClaims(store.get(), ownership, cache.node()) : null;
    this.watch = new StoreWatch(this::elapsedMs, settings.number(Tier.INTERVAL));
    this.relisting = new Relisting(this);
    this.metadata = RemoteMetadata.open(node, around);
    this.reader =
        new RemoteReader(
            manager,
            around.disk(),
            node.store().directories().get(0).resolve("remote-log-index-cache"),
            settings.number("tidelog.remote.cache.bytes"),
            settings.integer(TierSettings.READER_THREADS),
            platform,
            watch);
    this.copiers =
        platform.newPool("tidelog-remote-copy-", settings.integer(TierSettings.COPIER_THREADS));
    this.deleters =
        platform.newPool(
            "tidelog-remote-delete-", settings.integer(TierSettings.EXPIRATION_THREADS));
    this.timer = platform.newTimer("tidelog-remote-timer");
  }

  void resizePools() {
    ServerSettings settings = cache.currentSettings();
    reader.resize(settings.integer(TierSettings.READER_THREADS));
    copiers.resize(settings.integer(TierSettings.COPIER_THREADS));
    deleters.resize(settings.integer(TierSettings.EXPIRATION_THREADS));
  }

  long setting(String name) {
    return cache.currentSettings().number(name);
  }

  int nodeId() {
    return cache.node().nodeId();
  }

  /** The wall clock. */
  long nowMs() {
    return around.clock().millis();
  }

  /** The time by which segments expire. */
  long expiryMs() {
    return node.store().expiry().nowMs();
  }

  /** Work may start until it is a second ahead of its quota. */
  static boolean isExceeded(Throttle rate) {
    return rate.delayMs() > 1000;
  }

  long elapsedMs() {
    return around.elapsedMs();
  }

  /** Work that outlives its topic is not counted, because nothing would remove the entry. */
  Counters countersOf(String topic) {
    Counters kept =
        counters.computeIfAbsent(
            topic, name -> cache.find(name).isPresent() ? new Counters() : null);
    return kept == null ? new Counters() : kept;
  }

  static TopicIdPartition idOf(PartitionLog log) {
    TopicPartition name = log.topicPartition();
    return new TopicIdPartition(Ids.uuid(log.topicId()), name.partition(), name.topic());
  }

  /** Whether no other replica could have offsets that this one lacks. */
  static boolean isSole(PartitionLog log) {
    return LogHealing.of(log).isSole();
  }

  /** The offset below which this replica is known to have been compacted. */
  long compactedBelow(PartitionLog log) {
    return node.store().compactor().compactedBelow(log.topicPartition());
  }

  /** Whether another replica or a backup may have offsets that are neither local nor remote. */
  boolean hasOtherSource(PartitionLog log) {
    // The providers decide, because the backup may start after the first upload.
    return !isSole(log)
        || node.features().all(NodeFeature.Provider.class).stream()
                .filter(provider -> provider.copies(log.topicPartition(), log.settings()))
                .count()
            > 1;
  }

  /** Completes on a thread that must not block. */
  CompletableFuture<RemoteSegments> catchUp(PartitionLog log) {
    return metadata.catchUp(idOf(log));
  }

  static <T> CompletableFuture<T> on(Executor executor, Callable<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      executor.execute(() -> {
        try {
          result.complete(work.call());
        } catch (Exception | LinkageError | VirtualMachineError e) {
          result.completeExceptionally(e);
        }
      });
    } catch (RejectedExecutionException closed) {
      result.completeExceptionally(closed);
    }
    return result;
  }

  /** A call of the storage manager. */
  interface StoreCall<T> {
    T run() throws RemoteStorageException;
  }

  /** The newest finished segment of each partition. Blocks, so only for the store's threads. */
  List<RemoteLogSegmentMetadata> newestSegments() throws IOException {
    return RemoteSegments.newestOf(awaitList(metadata.catchUpAll()));
  }

  /** Blocks, so only for the store's threads. */
  <T> T awaitList(CompletableFuture<T> catchUp) throws IOException {
    try {
      return around.platform().await(catchUp, Integer.MAX_VALUE); // Its attempts have timeouts.
    } catch (ExecutionException | TimeoutException e) {
      throw new IOException(
          "The list of remote segments cannot be read: "
              + Errors.maybeUnwrapException(e).getMessage(),
          e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("Interrupted while the list of remote segments was read", e);
    }
  }

  private Claim ownClaim() {
    NodeIdentity self = cache.node();
    Set<String> directories = Claim.directoriesOf(self, cache.image());
    return new Claim(0, nowMs(), self.clusterId(), self.nodeId(), process, false, directories);
  }

  /** Whether the cluster's directories have changed since {@link #checkOwnership}. */
  boolean hasOtherDirectories() {
    return claims != null
        && cache.find(TierSettings.METADATA_TOPIC).isPresent()
        && !ownClaim().directories().equals(checkedDirectories);
  }

  /**
   * Throws unless the store is this cluster's, and this node is no copy. Blocks. It keeps the claim
   * up to date, because a cluster can replace all its disks between two uploads.
   */
  void checkOwnership() throws IOException {
    owner.check(this::newestSegments);
    Claim own = ownClaim();
    if (claims == null) {
      ownership.require(null, own, cache.node(), false);
    } else if (!claims.isOutdated(own)) {
      claims.require(own, false);
    } else if (newestSegments().isEmpty()) {
      claims.require(own, false);
      return; // It claims after the first upload of any broker, or its copy could delete.
    } else if (!claims.requireAndTryToClaim(own)) {
      return;
    }
    checkedDirectories = own.directories();
  }

  boolean isTakingOver() {
    return ownership.isTakingOver();
  }

  /** Call it when the store is known to be this node's. Blocks. */
  synchronized void finishTakeOver() throws IOException {
    if (isTakingOver()) {
      ownership.finishTakeOver(
          manager instanceof TidelogRemoteStorageManager builtIn
              ? new AbandonedSegments(this, builtIn).record()
              : Map.of());
    }
  }

  private void requireOwnership(StoreWatch.Call kind) throws IOException {
    if (ownership.isCopy()) {
      owner.check(this::newestSegments);
    } else {
      owner.confirm(this::newestSegments);
    }
    if (claims == null) {
      ownership.require(null, ownClaim(), cache.node(), false);
    } else if (kind == StoreWatch.Call.DELETE) {
      claims.requireAndTryToClaim(ownClaim());
    } else {
      Claim own = ownClaim();
      claims.require(own, true);
      checkedDirectories = own.directories();
    }
  }

  /** Uploads or deletes a segment, if this node may. A plugin may throw anything. */
  <T> T changeStore(StoreWatch.Call kind, RemoteLogSegmentMetadata segment, StoreCall<T> call)
      throws IOException {
    return watch.run(
        kind,
        segment.remoteLogSegmentId(),
        kind == StoreWatch.Call.WRITE ? segment.segmentSizeInBytes() : 0,
        () -> {
          try {
            requireOwnership(kind);
            if (kind != StoreWatch.Call.DELETE) { // A full store must still be freed.
              finishTakeOver();
            }
            return call.run();
          } catch (IOException | RemoteStorageException | RuntimeException e) {
            isStoreSuspect = true;
            throw new IOException(StoreWatch.describe(e), e);
          }
        });
  }

  /**
   * Logs a failure, unless it repeats the last one.
   *
   * @return its message; null if it only shows that the log has changed
   */
  String report(Object subject, String work, Throwable failure, String last) {
    Throwable cause = Errors.maybeUnwrapException(failure);
    if (isClosed
        || cause instanceof LogClosedException
        || cause instanceof FencedLogException
        || cause instanceof LogChangedException
        || cause instanceof OffsetOutOfRangeException
        || cause instanceof CancellationException) {
      return null;
    }
    String message = cause.getMessage() == null ? cause.toString() : cause.getMessage();
    if (cause instanceof NullPointerException
        || cause instanceof IndexOutOfBoundsException
        || cause instanceof Broken
        || cause instanceof Error) {
      LOG.error("{}: {} failed with an internal error", subject, work, cause);
    } else if (last == null) {
      LOG.warn("{}: {} failed and is retried: {}", subject, work, message);
    }
    return message;
  }

  /** One of the package's invariants does not hold. */
  static final class Broken extends IllegalStateException {
    private static final long serialVersionUID = 1L;

    private Broken(String message) {
      super(message);
    }
  }

  static void check(boolean holds, String invariant, Object subject) {
    if (!holds) {
      throw new Broken("Expected that " + invariant + ": " + subject);
    }
  }

  /** Does not wait for calls of the store. */
  @Override
  public void close() throws IOException {
    isClosed = true;
    copiers.shutdownNow();
    deleters.shutdownNow();
    timer.shutdownNow();
    reader.close();
    try {
      metadata.close();
    } finally {
      Utils.closeQuietly(manager, "the remote storage manager");
    }
  }
}
