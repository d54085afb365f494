package io.tidelog.backup.write;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.Point;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.TierSettings;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.feature.BackupSpec;
import io.tidelog.feature.NodeCall;
import io.tidelog.feature.NodeFeature;
import io.tidelog.feature.RegistrySpec;
import io.tidelog.healing.RestoreSource;
import io.tidelog.healing.StoredCopy;
import io.tidelog.health.BackupStatus;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.metrics.BackupProbe;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.objectstore.owner.NewEpochs;
import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.pace.Backoff;
import io.tidelog.storage.runtime.Platform;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.kafka.metadata.BrokerRegistration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs the backup on the live broker with the lowest id. The others only serve the barrier. */
public final class BackupAgent implements BackupProbe, StoredCopy, NodeFeature {
  private static final Logger LOG = LoggerFactory.getLogger(BackupAgent.class);
  private static final long FIRST_RETRY_MS = 50;
  private static final long STANDBY_MS = 500;
  private static final long LAST_POINT_MS = 5_000;
  private static final long STALE_MS = 60_000;

  /** A call that hangs gives no error, so a round that takes this long is reported too. */
  private static final long LATE_MS = 20_000;

  private static final int INTERVALS_PER_CLEANUP = 30;
  private static final int INTERVALS_PER_IDLE_CLEANUP = 360;

  /** An idle node asks the store this often, so that health finds an outage within a minute. */
  private static final int INTERVALS_PER_LOOK = 4;

  private static final int MAX_LAGS_SHOWN = 100;

  private final CombinedNode node;
  private final Surroundings around;
  private final Archive archive;
  private final Barrier barrier;
  private final Backup backup;
  private final UncopiedRecords uncopied;
  private final long intervalMs;
  private final long checkPeriodMs;
  private final ScheduledExecutorService thread;

  /** Healing must not wait for a point, which may be waiting for it. */
  private final Platform.Pool healingThread;

  private final Platform.Pool flushThread;

  private final AtomicBoolean isClosed = new AtomicBoolean();
  private final AtomicBoolean expectsPoints = new AtomicBoolean();
  private final Backoff backoff = new Backoff(FIRST_RETRY_MS);

  /** Null after a round that succeeded. */
  private Long failingSinceMs;

  private long lookDueMs;
  private long checkDueMs;
  private long followDueMs;
  private final AtomicBoolean isFollowing = new AtomicBoolean();

  /** When the last pass of the clean-up ended, and the newest point at that time. */
  private long cleanedMs;

  private long cleanedPoint = -1;
  private boolean isCleaning;
  private boolean mayBeCopy = true;
  private Lasting cleanupFailure;
  private Lasting checkFailure;

  /** A failure that has repeated since a time. */
  private record Lasting(long sinceMs, String message) {}

  private volatile List<Problem> problems = List.of();
  private volatile long point;

  /** By the wall clock: the last moment whose state that point has. */
  private volatile long currentMs;

  /** By the monotonic clock: when a round last succeeded, or was another broker's job. */
  private volatile long lastGoodMs;

  private volatile String error = "";
  private volatile OptionalInt awaitedBroker = OptionalInt.empty();

  private BackupAgent(
      CombinedNode node, Transactions transactions, Surroundings around, Archive archive) {
    this.node = node;
    this.around = around;
    this.archive = archive;
    ServerSettings settings = node.cache().settings();
    flushThread = around.platform().newPool("tidelog-backup-flush-", 1);
    barrier =
        new Barrier(node.cache(), node.store(), transactions, around.scheduler(), flushThread);
    backup =
        new Backup(
            archive,
            new NodeSource(
                node, barrier, around.platform(), () -> point > 0 ? archive.location() : ""),
            settings,
            around.disk(),
            around.clock());
    intervalMs = settings.number(BackupSettings.INTERVAL_MS);
    thread = around.platform().newTimer("tidelog-backup");
    healingThread = around.platform().newPool("tidelog-backup-read-", 1);
    checkPeriodMs = settings.number(BackupSettings.CHECK_PERIOD_MS);
    uncopied = new UncopiedRecords(around, settings);
    lookDueMs = elapsedMs();
    followDueMs = elapsedMs();
    checkDueMs = elapsedMs() + Math.min(checkPeriodMs, STALE_MS);
    standBy();
  }

  /** Does not wait for the store. */
  public static BackupAgent start(CombinedNode node, Transactions transactions, Surroundings around)
      throws IOException {
    Archive archive;
    try {
      archive = Archive.of(node.cache().settings().explicit(), around.disk());
      archive.requireOutside(node.store().directories());
    } catch (IllegalArgumentException e) {
      throw new IOException(e.getMessage(), e);
    }
    BackupAgent agent = new BackupAgent(node, transactions, around, archive);
    agent.backup.startEpochsWith(new NewEpochs(node, around.platform()));
    node.store().expiry().guardWith(agent.uncopied);
    agent.schedule(Math.min(STANDBY_MS, agent.intervalMs));
    return agent;
  }

  /** A point holds the remote records themselves, so it leaves out the list of remote segments. */
  public static boolean copies(String topic) {
    return !topic.equals(TierSettings.METADATA_TOPIC);
  }

  @Override
  public Optional<RestoreSource> sourceFor(PartitionLog log) {
    return copies(log.topicPartition().topic())
        ? Optional.of(
            new BackupSource(backup.newestStored(), log, healingThread, around.scheduler()))
        : Optional.empty();
  }

  private long elapsedMs() {
    return TimeUnit.NANOSECONDS.toMillis(around.platform().nanoTime());
  }

  private void schedule(long delayMs) {
    Future<?> unused = thread.schedule(this::tick, delayMs, TimeUnit.MILLISECONDS);
  }

  private void standBy() {
    point = 0;
    error = "";
    mayBeCopy = mayBeCopy && backup.runsOnCopy();
    problems =
        mayBeCopy && !isWriter()
            ? List.of(
                new Problem(
                    BackupSpec.BACKUP_FAILING,
                    "",
                    "this broker runs on a copy of its files, so it cannot continue the backup",
                    "If it replaces the original, run `tidelog take-over` on it."))
            : List.of();
    failingSinceMs = null;
    lastGoodMs = elapsedMs();
  }

  private void tick() {
    long beganMs = elapsedMs();
    long delayMs = Math.min(STANDBY_MS, intervalMs);
    try {
      followPoints();
      backup.finishTakeOver();
      if (isWriter()) {
        boolean looks = beganMs >= lookDueMs;
        writePoint(hasFailedLong(), looks ? Backup.Look.BRIEFLY_IF_IDLE : Backup.Look.NOT_IF_IDLE);
        lookDueMs =
            looks ? beganMs + Math.min(STALE_MS / 2, INTERVALS_PER_LOOK * intervalMs) : lookDueMs;
        cleanUp(beganMs + intervalMs / 2);
        checkNextPack();
        problems = findProblems();
        delayMs = beganMs + intervalMs - elapsedMs();
      } else {
        standBy();
      }
    } catch (IOException | RuntimeException e) {
      failed(e);
      cleanUp(0); // The store may be full.
      delayMs = backoff.nextMs(Math.min(intervalMs, STALE_MS) / 2);
    } finally {
      schedule(delayMs);
    }
  }

  /**
   * A broker that has not written the newest point reads it, but only while retention waits. So the
   * other brokers of a cluster usually make no request to the store.
   */
  private void followPoints() {
    if (!uncopied.awaitsPoint(node.store())
        || (isWriter() && failingSinceMs == null)
        || elapsedMs() < followDueMs
        || isFollowing.getAndSet(true)) {
      return;
    }
    followDueMs = elapsedMs() + Math.min(intervalMs, STALE_MS / 2);
    healingThread.execute(() -> {
      try {
        backup.newestStored().getOwn().ifPresent(uncopied::stored);
      } catch (IOException e) {
        LOG.debug("Retention keeps waiting, because the newest restore point cannot be read", e);
      } finally {
        isFollowing.set(false);
      }
    });
  }

  /** A change of leaders or topics fails a round too, so a failure must last to count. */
  private boolean hasFailedLong() {
    return failingSinceMs != null && elapsedMs() - failingSinceMs >= LAST_POINT_MS;
  }

  private void writePoint(boolean mayLag, Backup.Look look) throws IOException {
    currentMs = backup.writePoint(mayLag, look);
    failingSinceMs = null;
    problems = findProblems();
    Point newest = backup.newest().orElseThrow();
    long number = newest.number();
    if (number != point || !error.isEmpty()) {
      uncopied.stored(newest);
    }
    if (point == 0 || !error.isEmpty()) {
      LOG.info("The backup in {} is current, with restore point {}", archive.location(), number);
    }
    point = number;
    error = "";
    lastGoodMs = elapsedMs();
    backoff.reset();
  }

  private void failed(Exception failure) {
    failingSinceMs = failingSinceMs == null ? Long.valueOf(elapsedMs()) : failingSinceMs;
    if (isClosed.get()
        || elapsedMs() - lastGoodMs < (point == 0 ? 0 : intervalMs) + LAST_POINT_MS) {
      return;
    }
    if (point == 0) {
      backup
          .newest()
          .ifPresent(last -> {
            currentMs = last.timeMs();
            point = last.number();
          });
    }
    if (error.isEmpty()) {
      LOG.warn(
          "The backup cannot write a restore point, and keeps trying: {}",
          StoreWatch.describe(failure));
    }
    error = StoreWatch.describe(failure);
    awaitedBroker =
        Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
            .filter(NodeSource.BrokerFailure.class::isInstance)
            .mapToInt(cause -> ((NodeSource.BrokerFailure) cause).broker)
            .findFirst();
  }

  /** It takes at least a tenth of an interval, so that it also advances under a heavy load. */
  private void cleanUp(long untilMs) {
    long endMs = Math.max(untilMs, elapsedMs() + intervalMs / 10);
    try {
      isCleaning |=
          cleanedPoint < 0 || elapsedMs() - cleanedMs >= intervalsPerCleanup() * intervalMs;
      while (isCleaning && backup.newest().isPresent() && elapsedMs() < endMs && !isClosed.get()) {
        isCleaning = backup.cleanUp();
        if (!isCleaning) {
          cleanedMs = elapsedMs();
          cleanedPoint = point;
          cleanupFailure = null;
        }
      }
    } catch (IOException | RuntimeException e) {
      cleanupFailure = lasting(cleanupFailure, "cannot delete old objects", e);
    }
  }

  private int intervalsPerCleanup() {
    return !error.isEmpty()
        ? INTERVALS_PER_LOOK
        : point == cleanedPoint ? INTERVALS_PER_IDLE_CLEANUP : INTERVALS_PER_CLEANUP;
  }

  /** Spreads the packs over the period, with at most one in each interval. */
  private void checkNextPack() {
    if (checkPeriodMs > 0 && elapsedMs() >= checkDueMs) {
      try {
        checkDueMs = elapsedMs() + checkPeriodMs / backup.checkNextPack();
        checkFailure = null;
      } catch (IOException e) {
        checkFailure = lasting(checkFailure, "cannot read its objects", e);
      }
    }
  }

  private Lasting lasting(Lasting before, String what, Exception failure) {
    String message = "the backup " + what + ": " + StoreWatch.describe(failure);
    if (before == null && !isClosed.get()) {
      LOG.warn("The backup {}, and keeps trying: {}", what, StoreWatch.describe(failure));
    }
    return new Lasting(before == null ? elapsedMs() : before.sinceMs, message);
  }

  private List<Problem> findProblems() {
    List<Problem> found = new ArrayList<>();
    backup.lags().entrySet().stream()
        .sorted(Comparator.comparing(lag -> lag.getKey().partition()))
        .limit(MAX_LAGS_SHOWN)
        .forEach(lag ->
            found.add(
                new Problem(
                    BackupSpec.BACKUP_LAGGING,
                    lag.getKey().topic(),
                    "the restore points have %s: %s"
                        .formatted(lag.getValue().describe(lag.getKey()), lag.getValue().reason()),
                    "The other partitions are backed up, and a restore can %s. Remove the cause, and it catches up."
                        .formatted(
                            lag.getKey().topic().equals(RegistrySpec.TOPIC)
                                ? "lack the newest schemas of their records"
                                : "split their transactions with this one"),
                    OptionalInt.of(lag.getKey().index()))));
    for (Lasting failure : Arrays.asList(cleanupFailure, checkFailure)) {
      if (failure != null && elapsedMs() - failure.sinceMs >= LAST_POINT_MS) {
        found.add(
            new Problem(
                BackupSpec.BACKUP_FAILING,
                "",
                failure.message,
                "Points are still written. Check the store's permissions and its lifecycle rules."));
      }
    }
    backup
        .damage()
        .ifPresent(damage ->
            found.add(
                new Problem(
                    BackupSpec.BACKUP_DAMAGED,
                    "",
                    "the restore points up to %d may be damaged: %s"
                        .formatted(damage.getKey(), damage.getValue()),
                    "Later points have the records that the node still has. `tidelog backup verify --all` checks each point. Find out what has changed the store.")));
    if (backup.lacksSecrets()) {
      found.add(
          new Problem(
              BackupSpec.BACKUP_LACKS_SECRETS,
              "",
              "the backup leaves out SCRAM users, delegation tokens and dynamic TLS and SASL configs",
              "Set %s on every broker, and keep a copy of it. To do without them, set %s=true."
                  .formatted(BackupSettings.SECRETS_KEY, BackupSettings.WITHOUT_SECRETS)));
    }
    return List.copyOf(found);
  }

  private int writer() {
    return node.cluster().isEmpty()
        ? node.cache().node().nodeId()
        : node.cache().image().cluster().brokers().values().stream()
            .filter(broker -> !broker.fenced() && !broker.inControlledShutdown())
            .mapToInt(BrokerRegistration::id)
            .min()
            .orElse(-1);
  }

  @Override
  public boolean isWriter() {
    return writer() == node.cache().node().nodeId();
  }

  @Override
  public long ageMs() {
    return point == 0 ? -1 : Math.max(0, around.clock().millis() - currentMs);
  }

  @Override
  public FeatureReport report() {
    List<Problem> all = Stream.concat(problems.stream(), uncopied.problem().stream()).toList();
    return new FeatureReport(Set.of(BackupSpec.CHECK), all, status());
  }

  /** Its last restore point needs the transaction coordinator. */
  @Override
  public Phase shutdownPhase() {
    return Phase.LAST_WRITES;
  }

  @Override
  public List<NodeCall> calls() {
    return node.cluster().isEmpty() ? List.of() : List.of(Barrier.CALL.servedBy(this::barrier));
  }

  public BackupStatus status() {
    long sinceGoodMs = elapsedMs() - lastGoodMs;
    boolean isLate = error.isEmpty() && sinceGoodMs > intervalMs + LATE_MS;
    return new BackupStatus(
        writer(),
        point,
        ageMs(),
        sinceGoodMs > Math.max(STALE_MS, 3 * intervalMs),
        isLate ? BackupStatus.UPLOADING : error,
        error.isEmpty() ? OptionalInt.empty() : awaitedBroker);
  }

  @Override
  public long uploadedBytes() {
    return archive.uploadedBytes();
  }

  @Override
  public long requests() {
    return archive.requests();
  }

  @Override
  public long healingBytes() {
    return backup.newestStored().readBytes.sum();
  }

  private CompletableFuture<List<String>> barrier(List<String> step) {
    if (step.contains(archive.location()) && !expectsPoints.getAndSet(true)) {
      thread.execute(backup::expectPoints);
    }

    return barrier.run(step);
  }

  /** Completes when a restore point has all that is committed now. Only for the writer. */
  public CompletableFuture<Void> runNow() {
    return CompletableFuture.runAsync(
        () -> {
          try {
            writePoint(hasFailedLong(), Backup.Look.ALWAYS);
          } catch (IOException e) {
            throw new CompletionException(e);
          }
        },
        thread);
  }

  /** A single node writes a last point. In a cluster, the next broker takes over. */
  @Override
  public void close() throws IOException {
    if (isClosed.getAndSet(true)) {
      return;
    }
    try (archive) {
      if (node.cluster().isEmpty()) {
        around.platform().await(runNow(), LAST_POINT_MS);
      }
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn(
          "The last changes are not backed up until the next startup: {}",
          e.getCause() == null ? "the upload takes too long" : StoreWatch.describe(e.getCause()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      healingThread.shutdown();
      flushThread.shutdown();
      thread.shutdown(); // An interrupt would close the file of a segment that it reads.
    }
  }
}
