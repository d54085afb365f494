package io.tidelog.cluster.fetch;

import io.tidelog.cluster.net.RequestSender;
import io.tidelog.disk.WouldBlockException;
import io.tidelog.replication.Follower;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.LogSyncs;
import io.tidelog.storage.store.LogSelection;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.apache.kafka.server.common.TopicIdPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Fetches a set of partitions from one leader, one request at a time. {@link Follower} decides what
 * a response means for a log; this class decides what is requested, and when. It never waits for
 * the network: a {@link FetcherDriver} carries out its steps. It never syncs either: {@link
 * DiskSteps} has that done, while the other partitions go on.
 *
 * <p>Partitions are added and removed only between requests. So a response always reaches the
 * Follower of the epoch that requested it, and the log fences that Follower if the epoch has ended.
 */
public final class Fetcher {
  private static final Logger LOG = LoggerFactory.getLogger(Fetcher.class);
  private static final long THROTTLE_CHECK_MS = 100;
  private static final long MEMORY_CHECK_MS = 100;
  private static final long REMOTE_CHECK_MS = 50;
  private static final long START_CHECK_MS = 100;
  private static final long POSITION_CHECK_MS = 1000;
  private static final long RETURN_CHECK_MS = 500;
  private static final long IDLE_MS = 60_000;
  private static final Pause NO_PAUSE = new Pause(0);

  /** Fewer errors in a row are normal while a metadata change reaches all brokers. */
  private static final int QUIET_FAILURES = 8;

  private final int leaderId;
  private final FetchHost host;
  private final FetchSettings settings;

  private final Queue<Runnable> changes = new ConcurrentLinkedQueue<>();

  private volatile boolean hasAdditions;
  private volatile boolean isStopped;

  /** Each of them is in the session, is paused or has a disk step, unless its epoch has ended. */
  private final MovedPartitions assigned = new MovedPartitions();

  private final FetchSession session = new FetchSession();
  private final Queue<FollowedPartition> paused =
      new PriorityQueue<>(Comparator.comparingLong(partition -> partition.resumeAtMs));
  private final DiskSteps diskSteps = new DiskSteps();
  private final List<FollowedPartition> fetched = new ArrayList<>();
  private final List<FollowedPartition> outOfRange = new ArrayList<>();
  private final List<FollowedPartition> inRemoteStore = new ArrayList<>();
  private Node leader;
  private long nowMs;
  private long respondedMs;
  private long responses;
  private long mayAbandonAtMs = Long.MIN_VALUE;
  private long checkPositionsAtMs = Long.MIN_VALUE;
  private long walkAtMs = Long.MIN_VALUE;

  /** Whether a log start offset is being saved, which DeleteRecords waits to hear of. */
  private boolean awaitsStart;

  private int failures;

  /** Null unless the requests have failed for long, or in an unusual way. */
  private volatile String lastingFailure;

  /** What the driver does next. */
  sealed interface Step {}

  /** Waits this long or until it is woken, and then calls {@link #begin}. */
  record Pause(long millis) implements Step {}

  /**
   * Sends a request. If that fails, the driver calls {@link #failed(IOException)}.
   *
   * @param isObsolete is asked after a wake-up, while no byte of the response has arrived
   * @param then takes the response, or null if the request was obsolete
   */
  record Call(
      Node leader,
      ApiMessage request,
      short version,
      BooleanSupplier isObsolete,
      Function<ApiMessage, Step> then)
      implements Step {}

  Fetcher(int leaderId, FetchHost host) {
    this.leaderId = leaderId;
    this.host = host;
    this.settings = host.settings();
  }

  FetchSettings settings() {
    return settings;
  }

  // ---- For other threads

  void add(FollowedPartition partition) {
    changes.add(() -> {
      assigned.add(partition);
      resume(partition);
    });
    hasAdditions = true;
  }

  void remove(FollowedPartition partition) {
    changes.add(() -> drop(partition));
  }

  /**
   * Removes a partition, and runs {@code then} on any thread when its follower is no longer in use.
   */
  void handOver(FollowedPartition partition, Runnable then) {
    changes.add(() -> {
      drop(partition);
      diskSteps.afterStepOf(partition, then);
    });
  }

  /** Whether partitions were added, so that the driver should be woken. */
  boolean hasAdditions() {
    return hasAdditions;
  }

  /** Sets how the driver is woken when a partition can be fetched again. */
  void wakeWith(Runnable wakeUp) {
    diskSteps.whenEnded(wakeUp);
  }

  /** For metrics. It is read without a lock, so it may be a little old. */
  long responses() {
    return responses;
  }

  /** No append begins after this. */
  void stop() {
    isStopped = true;
  }

  // ---- The driver's thread

  /** Begins a round: one Fetch, and ListOffsets if its response calls for that. */
  Step begin() {
    nowMs = host.nowMs();
    applyChanges();
    resumeDue();
    diskSteps.takeEnded().forEach(this::continueAfter);
    long graceMs = diskSteps.graceMs(respondedMs, nowMs);
    if (graceMs > 0) {
      return new Pause(graceMs);
    }
    if (diskSteps.partitions().containsAll(session.members())) {
      return new Pause(
          untilResumeMs(IDLE_MS)); // The session lasts, as no request has to omit them.
    }
    diskSteps.partitions().forEach(session::remove);
    pauseHandedOver();
    if (nowMs >= checkPositionsAtMs) {
      checkPositions();
    }
    if (session.isEmpty()) {
      return new Pause(untilResumeMs(IDLE_MS));
    }
    if (leader == null) {
      leader = host.endpoint(leaderId).orElse(null);
    }
    return leader == null ? failed(new IOException("It has no inter-broker listener")) : fetch();
  }

  private void pauseHandedOver() {
    Set<TopicIdPartition> handedOver = host.handedOver();
    if (!handedOver.isEmpty()) {
      for (FollowedPartition partition : List.copyOf(session.members())) {
        if (handedOver.contains(
            new TopicIdPartition(partition.key.topicId(), partition.key.index()))) {
          pause(partition, RETURN_CHECK_MS);
        }
      }
    }
  }

  private void applyChanges() {
    hasAdditions = false;
    for (Runnable change = changes.poll(); change != null; change = changes.poll()) {
      change.run();
    }
  }

  private void resumeDue() {
    if (untilResumeMs(1) > 0) {
      return;
    }
    List<FollowedPartition> due = new ArrayList<>();
    while (untilResumeMs(1) == 0) {
      due.add(paused.remove());
    }
    due.sort(FetchSession.FAIR_ORDER);
    due.stream().filter(assigned::contains).forEach(this::resume);
  }

  /** Retention and the discovery of a corrupt range change a position without a response. */
  private void checkPositions() {
    checkPositionsAtMs = nowMs + POSITION_CHECK_MS;
    awaitsStart = false;
    if (nowMs >= walkAtMs) {
      walkAtMs = nowMs + LogSelection.WALK_INTERVAL_MS;
      assigned.findUnmarked(session.members());
    }
    for (FollowedPartition partition : assigned.takeMoved()) {
      if (!session.contains(partition)) {
        continue; // It is marked again when it returns.
      }
      try {
        if (!partition.follower.isAtRest()) {
          assigned.mark(partition);
        }
        watchStart(partition);
        if (partition.follower.log().isClosed()) {
          drop(partition); // Its fetches would keep an idle partition in the ISR.
        } else if (partition.updatePosition()) {
          session.put(partition);
        }
      } catch (RuntimeException e) {
        failed(partition, e);
      }
    }
  }

  private void watchStart(FollowedPartition partition) {
    if (partition.follower.log().logStart().hasPlan()) {
      awaitsStart = true;
      assigned.mark(partition);
      checkPositionsAtMs = Math.min(checkPositionsAtMs, nowMs + START_CHECK_MS);
    }
  }

  private long untilResumeMs(long atMostMs) {
    return paused.isEmpty()
        ? atMostMs
        : Math.max(0, Math.min(atMostMs, paused.peek().resumeAtMs - nowMs));
  }

  private void resume(FollowedPartition partition) {
    if (partition.restart != null) {
      restart(partition);
    } else if (partition.follower.mustSync()) {
      sync(partition, this::fetchAgain);
    } else {
      fetchAgain(partition);
    }
  }

  private void fetchAgain(FollowedPartition partition) {
    if (isOverThrottle(partition)) {
      pause(partition, THROTTLE_CHECK_MS);
      return;
    }
    try {
      assigned.mark(partition);
      partition.updatePosition();
      session.put(partition);
    } catch (RuntimeException e) {
      failed(partition, e);
    }
  }

  /** Continues after the remote log. */
  private void restart(FollowedPartition partition) {
    CompletableFuture<TieredOffsets.Restart> found = partition.restart;
    if (!found.isDone()) {
      pause(partition, REMOTE_CHECK_MS);
      return;
    }
    partition.restart = null;
    try {
      TieredOffsets.Restart restart = found.join();
      onDisk(
          partition,
          () -> partition.follower.onRemoteEnd(restart.logStartOffset(), restart.remote()),
          Errors.OFFSET_MOVED_TO_TIERED_STORAGE,
          0,
          this::resume);
    } catch (CompletionException e) {
      backOff(
          partition,
          "its next records are in the remote store. " + e.getCause().getMessage(),
          false);
    } catch (RuntimeException e) {
      failed(partition, e);
    }
  }

  /** The throttle never holds back a replica that producers may be waiting for. */
  private boolean isThrottled(FollowedPartition partition) {
    return partition.follower.isCatchingUp()
        && host.isThrottled(partition.topic, partition.key.index());
  }

  private boolean isOverThrottle(FollowedPartition partition) {
    return isThrottled(partition) && host.isThrottleExceeded();
  }

  private Step fetch() {
    short version = host.fetchVersion();
    long maxWaitMs =
        awaitsStart ? Math.min(START_CHECK_MS, settings.maxWaitMs()) : settings.maxWaitMs();
    FetchRequestData request =
        host.newFetch(version)
            .setMinBytes(settings.minBytes())
            .setMaxWaitMs((int) untilResumeMs(Math.min(maxWaitMs, diskSteps.maxWaitMs(nowMs))));
    session.fill(request, settings.partitionBytes());
    return new Call(
        leader,
        request,
        version,
        this::shouldAbandon,
        response -> fetched((FetchResponseData) response));
  }

  private Step fetched(FetchResponseData response) {
    nowMs = host.nowMs();
    if (response == null) {
      session.restart();
      mayAbandonAtMs = nowMs + settings.maxWaitMs();
      return NO_PAUSE;
    }
    session.accept(response);
    if (response.errorCode() != Errors.NONE.code()) {
      return failed(new IOException("It responded with " + Errors.forCode(response.errorCode())));
    }
    succeeded();
    respondedMs = nowMs;
    apply(response);
    Step next = outOfRange.isEmpty() ? NO_PAUSE : listOffsets();
    if (!inRemoteStore.isEmpty()) {
      next = TieredOffsets.ask(leader, host, inRemoteStore, next);
      inRemoteStore.clear();
    }
    return next;
  }

  /**
   * A new leader commits nothing until its followers fetch, so a new partition does not wait for an
   * idle request to end. That costs a new connection and a full request, hence the limit.
   */
  private boolean shouldAbandon() {
    return hasAdditions && host.nowMs() >= mayAbandonAtMs;
  }

  private void apply(FetchResponseData response) {
    responses++;
    boolean hasThrottledBytes = false;
    for (FetchableTopicResponse topic : response.responses()) {
      for (PartitionData data : topic.partitions()) {
        FollowedPartition partition = session.member(topic.topicId(), data.partitionIndex());
        if (partition == null || isStopped) {
          continue;
        }
        int bytes = FetchResponse.recordsSize(data);
        if (bytes > 0) {
          partition.servedIn = responses;
          if (host.isThrottled(partition.topic, data.partitionIndex())) {
            host.recordThrottled(bytes, partition.follower.isCatchingUp());
            hasThrottledBytes = true;
          }
        }
        apply(partition, data);
      }
    }
    // All partitions plan their log start offsets first, to share a write of the checkpoint.
    fetched.forEach(this::syncAndAdvance);
    fetched.clear();
    if (hasThrottledBytes) {
      throttle();
    }
  }

  private void apply(FollowedPartition partition, PartitionData data) {
    if (FetchResponse.isDivergingEpoch(data)) {
      // The follower cannot apply this log start offset yet, and the session would not repeat it.
      session.restart();
    }
    try {
      Follower.Next next = partition.follower.tryOnFetch(partition.fetchOffset, data);
      if (next == Follower.Next.FETCH) {
        fetched.add(partition);
      } else {
        follow(partition, next, Errors.forCode(data.errorCode()));
      }
    } catch (WouldBlockException mustSync) {
      applyOnDisk(partition, data);
    } catch (IOException | RuntimeException e) {
      failed(partition, e);
    }
  }

  /** The next response overwrites the records, so they are copied. */
  private void applyOnDisk(FollowedPartition partition, PartitionData data) {
    int bytes = FetchResponse.recordsSize(data);
    if (bytes > 0 && diskSteps.heldBytes() >= settings.responseBytes()) {
      pause(partition, MEMORY_CHECK_MS);
      return;
    }
    data.setRecords(
        data.records() instanceof MemoryRecords records
            ? MemoryRecords.readableRecords(ByteBuffer.allocate(bytes).put(records.buffer()).flip())
            : MemoryRecords.EMPTY);
    long fetchOffset = partition.fetchOffset;
    onDisk(
        partition,
        () -> partition.follower.onFetch(fetchOffset, data),
        Errors.forCode(data.errorCode()),
        bytes,
        FetchResponse.isDivergingEpoch(data)
            ? truncated ->
                advanceOrBackOff(
                    truncated, "The leader reports a divergence that truncation does not end")
            : this::syncAndAdvance);
  }

  /**
   * Runs a step of a follower as a job of its log.
   *
   * @param error what the leader has responded
   * @param bytes the size of the records that the step holds
   * @param then gets the partition if the step says to fetch, or to ask the leader for more
   */
  private void onDisk(
      FollowedPartition partition,
      LogSyncs.Job<Follower.Next> step,
      Errors error,
      int bytes,
      Consumer<FollowedPartition> then) {
    Consumer<Follower.Next> outcome =
        next -> {
          if (next == Follower.Next.STOP || next == Follower.Next.BACK_OFF) {
            follow(partition, next, error);
          } else {
            then.accept(partition);
          }
        };
    LogSyncs syncs = partition.follower.log().syncs();
    diskSteps.begin(
        partition,
        syncs.submit(() -> isStopped ? Follower.Next.STOP : step.run()),
        outcome,
        nowMs,
        bytes);
  }

  private void continueAfter(DiskSteps.Step ended) {
    if (!assigned.contains(ended.partition())) {
      return;
    }
    try {
      ended.then().accept(ended.result().join());
    } catch (CompletionException e) {
      failed(ended.partition(), e.getCause());
    } catch (RuntimeException e) {
      failed(ended.partition(), e);
    }
  }

  private void sync(FollowedPartition partition, Consumer<FollowedPartition> then) {
    onDisk(partition, partition.follower::sync, Errors.NONE, 0, then);
  }

  private void follow(FollowedPartition partition, Follower.Next next, Errors error) {
    partition.isDenied = error.exception() instanceof AuthorizationException;
    switch (next) {
      case LIST_OFFSETS -> outOfRange.add(partition);
      case ASK_REMOTE -> {
        inRemoteStore.add(partition);
        pause(partition, 0);
      }
      case STOP -> drop(partition);
      default -> backOff(partition, partition.follower.problem(), error == Errors.NONE);
    }
  }

  /** The next request acknowledges the fetched records. */
  private void syncAndAdvance(FollowedPartition partition) {
    LogSyncs syncs = partition.follower.log().syncs();
    Optional<CompletableFuture<Void>> round =
        syncs.awaitsSync() ? syncs.tryJournal() : Optional.empty();
    if (round.isEmpty()) {
      syncRestAndAdvance(partition);
      return;
    }
    diskSteps.begin(
        partition,
        round.get().thenApply(_ -> Follower.Next.FETCH),
        _ -> syncRestAndAdvance(partition),
        nowMs,
        0);
  }

  private void syncRestAndAdvance(FollowedPartition partition) {
    if (partition.follower.mustSync()) {
      sync(partition, this::advance);
    } else {
      advance(partition);
    }
  }

  private void advance(FollowedPartition partition) {
    try {
      partition
          .follower
          .log()
          .logStart()
          .applyPlanSoon(); // DeleteRecords waits, producers must not.
      watchStart(partition);
      if (!session.contains(partition) || isOverThrottle(partition)) {
        fetchAgain(partition);
      } else if (partition.updatePosition()) {
        session.put(partition);
      }
      partition.failures = 0;
      if (partition.follower.stallReason() != null) {
        partition.follower.setStallReason(null);
        LOG.info("{} is fetched from broker {} again", partition, leaderId);
      }
    } catch (RuntimeException e) {
      failed(partition, e);
    }
  }

  /** The same request would get the same response at once. */
  private void advanceOrBackOff(FollowedPartition partition, String problem) {
    if (partition.updatePosition()) {
      resume(partition);
    } else {
      backOff(partition, problem, false);
    }
  }

  private void throttle() {
    if (host.isThrottleExceeded()) {
      for (FollowedPartition partition : List.copyOf(session.members())) {
        if (isThrottled(partition)
            && !outOfRange.contains(partition)
            && !diskSteps.partitions().contains(partition)) {
          pause(partition, THROTTLE_CHECK_MS);
        }
      }
    }
  }

  /** OFFSET_OUT_OF_RANGE does not say where the leader's log begins and ends. */
  private Step listOffsets() {
    List<FollowedPartition> partitions = List.copyOf(outOfRange);
    outOfRange.clear();
    LeaderOffsets offsets = new LeaderOffsets(leader, host.nodeId(), partitions);
    return offsets.at(
        ListOffsetsRequest.EARLIEST_TIMESTAMP,
        starts ->
            offsets.at(
                ListOffsetsRequest.LATEST_TIMESTAMP,
                ends -> reposition(partitions, offsets, starts, ends)));
  }

  private Step reposition(
      List<FollowedPartition> partitions,
      LeaderOffsets offsets,
      Map<FollowedPartition, Long> starts,
      Map<FollowedPartition, Long> ends) {
    for (FollowedPartition partition : partitions) {
      if (!starts.containsKey(partition) || !ends.containsKey(partition)) {
        backOff(partition, "ListOffsets failed with " + offsets.errorOf(partition), false);
        continue;
      }
      onDisk(
          partition,
          () -> partition.follower.onLeaderOffsets(starts.get(partition), ends.get(partition)),
          Errors.NONE,
          0,
          moved -> advanceOrBackOff(moved, "The leader rejects an offset that is within its log"));
    }
    return NO_PAUSE;
  }

  // ---- Errors

  private void failed(FollowedPartition partition, Throwable e) {
    if (e instanceof LogClosedException || partition.follower.log().isClosed()) {
      drop(partition); // It was deleted, or the store has logged the disk failure.
      return;
    }
    if (!(e instanceof IOException) && partition.follower.stallReason() == null) {
      LOG.error("Replication of {} failed with an internal error", partition, e);
    }
    backOff(partition, e.toString(), true);
  }

  /**
   * @param isLocal whether this broker rejected the records, which is never normal
   */
  private void backOff(FollowedPartition partition, String problem, boolean isLocal) {
    partition.failures++;
    if (partition.follower.stallReason() == null
        && (isLocal || partition.failures > QUIET_FAILURES)) {
      partition.follower.setStallReason(problem);
      LOG.warn(
          "{} cannot be fetched from broker {} at offset {}, and is retried: {}",
          partition,
          leaderId,
          partition.follower.position(),
          problem);
    }
    pause(partition, settings.backoffAfter(partition.failures));
  }

  private void pause(FollowedPartition partition, long pauseMs) {
    session.remove(partition);
    partition.resumeAtMs = nowMs + pauseMs;
    paused.add(partition);
  }

  private void drop(FollowedPartition partition) {
    assigned.remove(partition);
    session.remove(partition);
  }

  /** Ends a round whose request has failed. */
  Pause failed(IOException e) {
    session.restart();
    failures++;
    if (!isStopped && (failures > QUIET_FAILURES || isUnusual(e))) {
      String failure =
          "broker %d%s failed and is retried: %s"
              .formatted(
                  leaderId,
                  leader == null ? "" : " at " + RequestSender.addressOf(leader),
                  e.getMessage() == null ? "The connection was closed" : e.getMessage());
      if (lastingFailure == null) {
        LOG.warn("Fetching from {}", failure);
      }
      lastingFailure = failure;
    }
    leader = null; // It may have registered with another address.
    return new Pause(settings.backoffAfter(failures));
  }

  /** What the log has warned of, until a fetch works again. For any thread. */
  Optional<String> lastingFailure(FollowedPartition partition) {
    if (partition.isDenied && partition.follower.stallReason() != null) {
      return Optional.of(
          "broker %d denies its fetches; it needs ClusterAction on the cluster"
              .formatted(leaderId));
    }
    return Optional.ofNullable(lastingFailure).map(failure -> "fetching from " + failure);
  }

  /** A timeout or a failed login is not the ordinary sign of a leader that has stopped. */
  private static boolean isUnusual(IOException e) {
    return e instanceof SocketTimeoutException || e.getCause() != null;
  }

  private void succeeded() {
    failures = 0;
    if (lastingFailure != null) {
      lastingFailure = null;
      LOG.info("Fetching from broker {} works again", leaderId);
    }
  }
}
