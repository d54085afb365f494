package io.tidelog.share;

import static io.tidelog.share.Range.NEVER;

import io.tidelog.config.Printable;
import io.tidelog.coordinator.share.ShareGroupSettings;
import io.tidelog.disk.WouldBlockException;
import io.tidelog.metrics.ShareWindow;
import io.tidelog.protocol.SliceRecords;
import io.tidelog.replica.Partition;
import io.tidelog.replica.PartitionListener;
import io.tidelog.share.InFlightRecords.Letters;
import io.tidelog.storage.pace.Backoff;
import io.tidelog.storage.runtime.Scheduler.Lane;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.LogView;
import io.tidelog.storage.view.OffsetOutOfRangeException;
import io.tidelog.storage.view.ReadUpTo;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.PartitionResult;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The delivery state of one share group for one partition, under one leader. It does the I/O for
 * {@link InFlightRecords}: each method changes that state under the lock, and then {@link #proceed}
 * starts what has become due. At most one state write, one batch of dead letters and one slow read
 * are under way. Thread-safe.
 *
 * <p>A write stores the start offset from before its acknowledgements, because Kafka's tools show
 * that value. A group's share partitions are unloaded with its last session, because altering a
 * group's offsets need not raise the state epoch. One with a delay or a pending dead letter stays
 * loaded, and compares itself with the stored state before it continues. So does an idle one when a
 * session opens, because the other sessions may belong to dead members.
 */
public final class SharePartition implements PartitionListener {
  private static final Logger LOG = LoggerFactory.getLogger(SharePartition.class);
  private static final long MIN_BACKOFF_MS = 100;
  private static final long MAX_BACKOFF_MS = 10_000;

  /** How long the result of a slow read waits for a fetch. */
  private static final long KEEP_READ_MS = 5_000;

  private static final CompletableFuture<ApiError> DONE =
      CompletableFuture.completedFuture(ApiError.NONE);

  /** A fetch that waits. Waiters are woken one at a time, in order of arrival. */
  public interface Waiter {
    /** Makes the fetch try again or {@link #unwatch}. It must be quick. */
    void wake();

    /** Whether it may leave the records where they are, until the log has grown. */
    boolean needsMoreBytes();
  }

  /** Records that a member has acquired, and the batches that hold them. */
  public record Fetched(List<AcquiredRecords> acquired, SliceRecords records) {}

  private final ShareHost host;
  private final String group;
  private final PartitionId id;
  private final BatchReader reader;
  private final SharePartitions.Group owner;
  private final Set<Waiter> waiters = new LinkedHashSet<>();

  /** The scheduler cannot cancel, so a timer is added only before all of these. */
  private final TreeSet<Long> timersMs = new TreeSet<>();

  /** The leader epoch of the last load. Records are acquired only while it lasts. */
  private volatile Partition source;

  private volatile boolean hasWaiters;
  private volatile boolean isClosed;

  /** Null until it is loaded, and once it is closed. */
  private InFlightRecords state;

  private int stateEpoch;

  /** The start offset that the share coordinator last confirmed; -1 if it has none. */
  private long storedStart;

  private boolean isLoading;
  private ApiException loadFailure;
  private int countedRanges;

  /** For the acknowledgements that the next write will store; null if there are none. */
  private CompletableFuture<ApiError> nextWrite;

  private CompletableFuture<ReadBatches> slowRead;
  private ReadUpTo slowReadBound;
  private boolean isSlowReadLocal;

  /** When a finished slow read is dropped, or the pause after an empty one ends. */
  private long slowReadEndMs = NEVER;

  private boolean isWritingLetters;
  private long lettersDueMs = Long.MIN_VALUE;
  private final Backoff lettersBackoff = new Backoff(MIN_BACKOFF_MS);
  private String lettersError;

  SharePartition(ShareHost host, SharePartitions.Group owner, PartitionId id, Partition source) {
    this.host = host;
    this.group = owner.name();
    this.id = id;
    this.source = source;
    this.reader = new BatchReader(source);
    this.owner = owner;
  }

  PartitionId id() {
    return id;
  }

  boolean isClosed() {
    return isClosed;
  }

  /**
   * Whether it serves this replica. If only the leader epoch has risen, as when a follower is
   * reassigned, the members keep their locks.
   */
  public boolean follow(Partition current) {
    Partition known = source;
    if (isClosed || !known.isSameReplica(current)) {
      return false;
    }
    if (known.leaderEpoch() == current.leaderEpoch()) {
      return true;
    }
    if (!known.hasStayedLeader()) {
      return false;
    }
    if (known.leaderEpoch() < current.leaderEpoch()) {
      // Only a read stores the epoch, and the next leader drops state beyond the stored epoch's
      // end.
      load(current);
    }
    return true;
  }

  private boolean hasLostLeadership() {
    Partition known = source;
    return known.isClosed() || (known.isFenced() && !known.hasStayedLeader());
  }

  /** Whether it has closed for a reason that a new one may not have. */
  public synchronized boolean isReplaceable() {
    return isClosed && loadFailure == null;
  }

  // ---- Loading and closing

  /**
   * Reads the stored state. If it has state already, that is kept unless the group's offsets were
   * altered or deleted meanwhile.
   */
  void load() {
    load(source);
  }

  private void load(Partition current) {
    boolean expectsBatches;
    boolean isFirst;
    long minStart;
    synchronized (this) {
      if (isClosed || isLoading) {
        return;
      }
      isLoading = true;
      if (current.leaderEpoch() > source.leaderEpoch()) {
        source = current;
      }
      expectsBatches = state != null && state.hasWaitingRecords();
      minStart = storedStart;
      isFirst = state == null;
      if (isFirst) {
        source.addListener(this);
      }
    }
    CompletableFuture<Errors> checked =
        isFirst
            ? host.services().dropTruncatedState(group, id.topicId(), source)
            : CompletableFuture.completedFuture(Errors.NONE);
    CompletableFuture<?> unused =
        checked
            .thenCompose(error -> {
              forClient(error).maybeThrow();
              return host.services()
                  .readState(group, id.topicId(), id.index(), source.leaderEpoch());
            })
            .thenCompose(stored ->
                startOf(stored)
                    .thenAccept(start -> loaded(stored, start, expectsBatches, minStart)))
            .whenComplete((done, failure) -> {
              if (failure != null) {
                failLoad(Errors.maybeUnwrapException(failure));
              }
            });
  }

  private CompletableFuture<Long> startOf(PartitionResult stored) {
    if (stored.errorCode() != Errors.NONE.code()) {
      throw forClient(Errors.forCode(stored.errorCode())).exception(stored.errorMessage());
    }
    return stored.startOffset() >= 0
        ? CompletableFuture.completedFuture(stored.startOffset())
        : StartOffsets.of(source, host.services().settingsOf(group).offsetReset(), host.around());
  }

  private void loaded(PartitionResult stored, long start, boolean expectsBatches, long minStart) {
    boolean isStale;
    synchronized (this) {
      // Altering the offsets removes the batches, but need not change the epoch.
      isStale =
          state != null
              && (stored.stateEpoch() != stateEpoch
                  || stored.startOffset() < minStart
                  || stored.startOffset() > state.start()
                  || (expectsBatches && stored.stateBatches().isEmpty()));
      isLoading = isStale;
      if (state == null && !isClosed) {
        ShareGroupSettings settings = host.services().settingsOf(group);
        state = new InFlightRecords(start, stored, settings, host.counters(), host.nowMs());
        stateEpoch = stored.stateEpoch();
        storedStart = stored.startOffset();
      }
    }
    if (isStale) {
      close();
    }
    proceed();
  }

  private void failLoad(Throwable cause) {
    if (!(cause instanceof ApiException) && !source.isClosed()) {
      LOG.error("Failed to load {}", this, cause);
    }
    synchronized (this) {
      loadFailure =
          cause instanceof ApiException known ? known : Errors.KAFKA_STORAGE_ERROR.exception();
    }
    close();
  }

  /** Kafka's error for a failure of the share coordinator. */
  private static Errors forClient(Errors error) {
    return switch (error) {
      case NONE, GROUP_ID_NOT_FOUND, UNKNOWN_TOPIC_OR_PARTITION -> error;
      case FENCED_LEADER_EPOCH, FENCED_STATE_EPOCH -> Errors.NOT_LEADER_OR_FOLLOWER;
      case NOT_COORDINATOR,
          COORDINATOR_NOT_AVAILABLE,
          COORDINATOR_LOAD_IN_PROGRESS,
          NETWORK_EXCEPTION,
          REQUEST_TIMED_OUT ->
          Errors.COORDINATOR_NOT_AVAILABLE;
      default -> Errors.UNKNOWN_SERVER_ERROR;
    };
  }

  /** Whether loading it again would lose nothing. */
  synchronized boolean isAtRest() {
    return !isLoading && !isWritingLetters && (state == null || state.isAtRest());
  }

  /** Whether no member holds records or waits for some. */
  synchronized boolean isIdle() {
    return state != null && waiters.isEmpty() && !state.hasLocks();
  }

  void closeIfFenced() {
    if (hasLostLeadership()) {
      close();
    }
  }

  /** Forgets the locks. The next leader delivers those records again. */
  void close() {
    CompletableFuture<ApiError> unsent;
    synchronized (this) {
      if (isClosed) {
        return;
      }
      isClosed = true;
      state = null;
      host.ranges().add(-countedRanges);
      unsent = nextWrite;
      dropSlowRead();
      waiters.forEach(Waiter::wake);
      waiters.clear();
    }
    source.removeListener(this);
    if (unsent != null) {
      unsent.complete(new ApiError(Errors.NOT_LEADER_OR_FOLLOWER));
    }
    owner.unloadIfUnused(this);
  }

  // ---- Fetching

  /**
   * Acquires records without blocking.
   *
   * @param isFirst whether the first batch may exceed {@code maxBytes}
   * @param waiter is woken when another try may succeed, if this one does not; may be null
   * @param disk for reads of cold records
   * @return null if there are no records now
   */
  public Fetched fetch(Demand demand, int maxBytes, boolean isFirst, Waiter waiter, Executor disk)
      throws IOException {
    try {
      synchronized (this) {
        watch(waiter);
        Fetched fetched = isReady() ? acquire(demand, maxBytes, isFirst, disk) : null;
        if (fetched != null) {
          waiters.remove(waiter);
        }
        return fetched;
      }
    } finally {
      proceed();
    }
  }

  /** Watches before it reads the log's offsets, so that no append is missed. */
  private void watch(Waiter waiter) {
    if (loadFailure != null) {
      throw loadFailure;
    }
    if (isClosed) {
      throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
    }
    if (waiter != null) {
      waiters.add(waiter);
      hasWaiters = true;
    }
  }

  private boolean isReady() {
    return state != null && !isLoading;
  }

  private Fetched acquire(Demand demand, int maxBytes, boolean isFirst, Executor disk)
      throws IOException {
    long nowMs = refresh();
    state.logStartsAt(source.offsets().start(), nowMs);
    ReadBatches read = read(demand, maxBytes, disk);
    if (read == null) {
      return null;
    }
    List<AcquiredRecords> acquired = List.of();
    try {
      // A log that has lost its role may have been truncated during the read.
      if (source.isFenced()) {
        throw Errors.NOT_LEADER_OR_FOLLOWER.exception();
      }
      List<Batch> batches = read.within(maxBytes, isFirst);
      if (!batches.isEmpty()) {
        acquired = state.acquire(demand, read.offset(), batches, nowMs);
      } else if (read.batches().isEmpty()) {
        slowReadEndMs = nowMs + MIN_BACKOFF_MS; // The last offsets are lost, or a quota is used up.
      }
    } finally {
      if (acquired.isEmpty()) {
        read.release();
      }
    }
    if (acquired.isEmpty()) {
      return null;
    }
    long last = acquired.get(acquired.size() - 1).lastOffset();
    return new Fetched(acquired, read.records(acquired.get(0).firstOffset(), last));
  }

  /** Null if there is nothing to read, or if the read completes later. */
  private ReadBatches read(Demand demand, int maxBytes, Executor disk) throws IOException {
    if (!canRead()) {
      return null;
    }
    try {
      if (slowRead != null && slowReadBound == bound()) {
        return takeSlowRead();
      }
      dropSlowRead();
      long offset = state.nextOffset();
      long count = state.lastNeeded(demand.maxRecords()) - offset + 1;
      try {
        return reader.tryRead(offset, count, maxBytes, bound());
      } catch (WouldBlockException cold) {
        slowReadBound = bound();
        isSlowReadLocal = !source.isRemote(offset);
        slowRead = reader.readLater(offset, count, maxBytes, slowReadBound, disk);
        CompletableFuture<?> unused = slowRead.whenComplete((read, failure) -> afterSlowRead());
        return null;
      }
    } catch (OffsetOutOfRangeException deletedMeanwhile) {
      slowReadEndMs = host.nowMs() + MIN_BACKOFF_MS;
      return null;
    }
  }

  /** The read from the local disk that the next fetch will take, if there is one. */
  public synchronized Optional<CompletableFuture<?>> diskRead() {
    return isSlowReadLocal ? Optional.ofNullable(slowRead) : Optional.empty();
  }

  private void afterSlowRead() {
    if (!Thread.holdsLock(this)) { // Otherwise the holder proceeds.
      proceed();
    }
  }

  private ReadBatches takeSlowRead() throws IOException {
    CompletableFuture<ReadBatches> done = slowRead;
    slowRead = null;
    slowReadEndMs = NEVER;
    Throwable failure = done.handle((read, thrown) -> thrown).join();
    if (failure instanceof RuntimeException unchecked) {
      throw unchecked;
    }
    if (failure != null) {
      throw failure instanceof IOException known ? known : new IOException(failure);
    }
    return done.join();
  }

  private void dropSlowRead() {
    if (slowRead != null && !slowRead.cancel(false) && !slowRead.isCompletedExceptionally()) {
      slowRead.join().release();
    }
    slowRead = null;
    slowReadEndMs = NEVER;
  }

  private boolean canRead() {
    if (slowRead != null ? !slowRead.isDone() : slowReadEndMs != NEVER) {
      return false;
    }
    long offset = state.nextOffset();
    return offset >= 0 && offset < source.offsets().bound(bound());
  }

  private ReadUpTo bound() {
    return state.settings().isReadCommitted()
        ? ReadUpTo.LAST_STABLE_OFFSET
        : ReadUpTo.HIGH_WATERMARK;
  }

  /** About how many bytes follow the next available record, for a fetch with a minimum size. */
  public synchronized int readableBytes(int maxBytes, Waiter waiter) throws IOException {
    watch(waiter);
    if (!isReady() || !canRead()) {
      return 0;
    }
    try {
      LogSlice slice = source.tryRead(state.nextOffset(), maxBytes, bound());
      slice.release();
      return slice.hasMore() ? maxBytes : slice.sizeBytes();
    } catch (WouldBlockException | OffsetOutOfRangeException notRecent) {
      return maxBytes;
    }
  }

  /** The fetch has ended. If it was woken, the next one gets its turn. */
  public synchronized void unwatch(Waiter waiter) {
    waiters.remove(waiter);
    wakeNext(false);
  }

  @Override
  public void changed() {
    if (hasLostLeadership()) {
      close();
    } else if (hasWaiters) {
      synchronized (this) {
        wakeNext(true);
      }
    }
  }

  private void wakeNext(boolean mayHaveMoreBytes) {
    if (!waiters.isEmpty() && isReady() && canRead()) {
      for (Iterator<Waiter> each = waiters.iterator(); each.hasNext(); ) {
        Waiter waiter = each.next();
        boolean takesRecords = !waiter.needsMoreBytes();
        if (takesRecords || mayHaveMoreBytes) {
          each.remove();
          waiter.wake();
        }
        if (takesRecords) {
          break;
        }
      }
    }
    hasWaiters = !waiters.isEmpty();
  }

  // ---- Acknowledging

  /** Completes when the acknowledgements are stored or have failed. */
  public CompletableFuture<ApiError> acknowledge(String member, List<Acknowledgement> all) {
    try {
      synchronized (this) {
        if (state == null) {
          throw (isClosed ? Errors.NOT_LEADER_OR_FOLLOWER : Errors.INVALID_RECORD_STATE)
              .exception();
        }
        long nowMs = refresh();
        return afterNextWrite(state.acknowledge(member, all, nowMs));
      }
    } catch (ApiException rejected) {
      return CompletableFuture.completedFuture(
          new ApiError(Errors.forException(rejected), rejected.getMessage()));
    } finally {
      proceed();
    }
  }

  /** Releases the records of a member whose session has ended. */
  public CompletableFuture<ApiError> release(String member) {
    try {
      synchronized (this) {
        return state == null ? DONE : afterNextWrite(state.release(member, refresh()));
      }
    } finally {
      proceed();
    }
  }

  private CompletableFuture<ApiError> afterNextWrite(boolean waits) {
    if (waits && nextWrite == null) {
      nextWrite = new CompletableFuture<>();
    }
    return waits ? nextWrite : DONE;
  }

  /** Gives the state the current settings, and returns the time. */
  private long refresh() {
    state.configure(host.services().settingsOf(group), host.ranges().max() - host.ranges().used());
    return host.nowMs();
  }

  // ---- What follows a change

  private void proceed() {
    PartitionData write;
    CompletableFuture<ApiError> waiting = null;
    List<Letters> letters = List.of();
    ShareGroupSettings settings;
    long timerMs;
    long nowMs;
    synchronized (this) {
      if (state == null) {
        return;
      }
      nowMs = host.nowMs();
      settings = state.settings();
      state.expire(nowMs);
      if (slowReadEndMs <= nowMs) {
        dropSlowRead();
      } else if (slowReadEndMs == NEVER && slowRead != null && slowRead.isDone()) {
        slowReadEndMs = nowMs + KEEP_READ_MS;
      }
      write = state.takeWrite(nowMs);
      if (write != null) {
        write.setPartition(id.index()).setStateEpoch(stateEpoch);
        waiting = nextWrite;
        nextWrite = null;
      }
      if (!isWritingLetters && !isLoading && lettersDueMs <= nowMs) {
        letters = state.dueLetters(DeadLetterWriter.MAX_LETTERS);
        isWritingLetters = !letters.isEmpty();
      }
      host.ranges().add(state.rangeCount() - countedRanges);
      countedRanges = state.rangeCount();
      wakeNext(true);
      timerMs = claimTimer(nowMs);
    }
    if (timerMs != NEVER) {
      host.around()
          .scheduler()
          .lane(Lane.REQUESTS)
          .after(Math.max(0, timerMs - nowMs), () -> onTimer(timerMs));
    }
    if (write != null) {
      store(write.setLeaderEpoch(source.leaderEpoch()), waiting);
    }
    if (!letters.isEmpty()) {
      writeLetters(letters, settings);
    }
    owner.unloadIfUnused(this);
  }

  private long claimTimer(long nowMs) {
    long dueMs = Math.min(state.nextDeadlineMs(), slowReadEndMs);
    dueMs = lettersDueMs > nowMs ? Math.min(dueMs, lettersDueMs) : dueMs;
    if (dueMs == NEVER || timersMs.floor(dueMs) != null) {
      return NEVER;
    }
    timersMs.add(dueMs);
    return dueMs;
  }

  private void onTimer(long dueMs) {
    boolean retriesLetters;
    synchronized (this) {
      retriesLetters = lettersError != null && !isWritingLetters;
      timersMs.remove(dueMs);
      if (state != null) {
        refresh();
      }
    }
    if (retriesLetters && !owner.hasSessions()) {
      load(); // The write after the letters must not undo a change of the group's offsets.
    }
    proceed();
  }

  private void store(PartitionData write, CompletableFuture<ApiError> waiting) {
    CompletableFuture<?> unused =
        host.services()
            .writeState(group, id.topicId(), write)
            .thenAccept(result -> {
              int epoch = source.leaderEpoch();
              if (result == Errors.FENCED_LEADER_EPOCH
                  && write.leaderEpoch() < epoch
                  && !isClosed) {
                // Our own load has overtaken the write.
                store(write.duplicate().setLeaderEpoch(epoch), waiting);
              } else {
                stored(write.startOffset(), result, waiting);
              }
            })
            .exceptionally(this::closeAfterBug);
  }

  private void stored(long start, Errors result, CompletableFuture<ApiError> waiting) {
    Errors error = forClient(result);
    try {
      synchronized (this) {
        if (state != null) {
          state.written(error == Errors.NONE, host.nowMs());
          storedStart = error == Errors.NONE ? start : storedStart;
        }
      }
      if (error != Errors.NONE) {
        host.counters().stateWriteErrors.increment();
        boolean isDeleted = result == Errors.INVALID_REQUEST;
        if (isDeleted
            || (error != Errors.COORDINATOR_NOT_AVAILABLE
                && error != Errors.UNKNOWN_SERVER_ERROR)) {
          close(); // Another leader or the operator has changed the stored state.
        }
      }
      proceed();
    } finally {
      if (waiting != null) {
        waiting.complete(error == Errors.NONE ? ApiError.NONE : new ApiError(error));
      }
    }
  }

  private void writeLetters(List<Letters> due, ShareGroupSettings settings) {
    CompletableFuture<?> unused =
        new DeadLetterWriter(host, group, source, due)
            .write(settings)
            .handle((last, failure) -> {
              lettersEnded(due, last, failure);
              proceed();
              return (Void) null;
            })
            .exceptionally(this::closeAfterBug);
  }

  private synchronized void lettersEnded(List<Letters> due, Long last, Throwable failure) {
    isWritingLetters = false;
    if (state == null) {
      return;
    }
    if (failure == null) {
      state.deadLettersWritten(due, last, host.nowMs());
      lettersError = null;
      lettersBackoff.reset();
      return;
    }
    Throwable cause = Errors.maybeUnwrapException(failure);
    String error = Objects.requireNonNullElse(cause.getMessage(), cause.toString());
    if (lettersError == null) {
      LOG.warn("Failed to write dead letters of {}, and will retry: {}", this, Printable.of(error));
    }
    lettersError = error;
    host.counters().deadLetterErrors.increment();
    lettersDueMs = host.nowMs() + lettersBackoff.nextMs(MAX_BACKOFF_MS);
  }

  private Void closeAfterBug(Throwable cause) {
    LOG.error("Unloaded {} after an internal error", this, cause);
    close();
    return null;
  }

  // ---- The view

  /** Null unless it is loaded. */
  synchronized ShareWindow window(int maxRanges) {
    if (state == null) {
      return null;
    }
    long nowMs = host.nowMs();
    List<ShareWindow.Range> ranges = state.unfinished(nowMs);
    LogView log = source.offsets();
    return new ShareWindow(
        group,
        source.topicPartition().topic(),
        id.index(),
        state.start(),
        state.end(),
        state.end() < log.bound(bound()) ? state.blockedMs(nowMs) : -1,
        count(ranges, ShareWindow.State.ACQUIRED),
        count(ranges, ShareWindow.State.AVAILABLE),
        count(ranges, ShareWindow.State.DELAYED),
        count(ranges, ShareWindow.State.ARCHIVING),
        lettersError,
        new ArrayList<>(ranges.subList(0, Math.min(maxRanges, ranges.size()))));
  }

  private static long count(List<ShareWindow.Range> ranges, ShareWindow.State state) {
    return ranges.stream()
        .filter(range -> range.state() == state)
        .mapToLong(range -> range.lastOffset() - range.firstOffset() + 1)
        .sum();
  }

  @Override
  public String toString() {
    return source.topicPartition() + " in share group " + Printable.of(group);
  }
}
