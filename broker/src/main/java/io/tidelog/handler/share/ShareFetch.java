package io.tidelog.handler.share;

import io.tidelog.handler.common.LogErrors;
import io.tidelog.handler.common.PartitionLookup;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.RequestQuota;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SliceRecords;
import io.tidelog.share.Demand;
import io.tidelog.share.PartitionId;
import io.tidelog.share.SharePartition;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData.AcquiredRecords;
import org.apache.kafka.common.message.ShareFetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;

/**
 * The part of a ShareFetch that acquires records, and waits while there are none. It responds as
 * soon as it has any and the disk has been read for the other partitions. Runs on one event loop;
 * any thread may call {@link #wake}.
 */
final class ShareFetch implements SharePartition.Waiter {
  static final byte RECORD_LIMIT = 1;

  /** Further partitions have their turn in later requests. */
  private static final int MAX_PARTITIONS_WITH_RECORDS = 256;

  /** About the size of the fixed fields of a response. */
  private static final int HEADER_BYTES = 100;

  /** What all fetches of a broker share. */
  static final class Purgatory {
    private final Set<ShareFetch> fetches = ConcurrentHashMap.newKeySet();

    /** A fetch reads this after it has added itself, so none can miss {@link #close}. */
    private volatile boolean isClosed;

    void close() {
      isClosed = true;
      fetches.forEach(ShareFetch::wake);
    }
  }

  private static final class Target {
    private final PartitionId id;
    private SharePartition share;

    Target(PartitionId id) {
      this.id = id;
    }
  }

  private final ShareCall call;
  private final ShareSessions.Session session;
  private final ShareFetchRequestData data;
  private final Purgatory purgatory;
  private final LogErrors errors;
  private final Executor disk;
  private final EventLoop loop;
  private final int maxBytes;
  private final List<Target> targets = new ArrayList<>();
  private final Map<PartitionId, PartitionData> results = new LinkedHashMap<>();
  private final AtomicBoolean isRetryQueued = new AtomicBoolean();
  private volatile boolean needsMoreBytes;
  private Consumer<Map<PartitionId, PartitionData>> then;
  private EventLoop.Timeout timeout;
  private boolean isExpired;
  private boolean mustRespond;
  private boolean isDone;
  private int bytes;
  private long records;
  private int partitionsWithRecords;

  /** The reads that were under way when the first records were acquired; null until then. */
  private CompletableFuture<?> diskReads;

  /**
   * @param maxBytes the broker's limit
   */
  ShareFetch(
      ShareCall call,
      ShareSessions.Session session,
      ShareFetchRequestData data,
      int maxBytes,
      Purgatory purgatory,
      LogErrors errors,
      Executor disk) {
    this.call = call;
    this.session = session;
    this.data = data;
    this.maxBytes = Math.min(maxBytes, data.maxBytes());
    this.purgatory = purgatory;
    this.errors = errors;
    this.disk = disk;
    this.loop = call.request().loop();
    this.needsMoreBytes = Math.min(data.minBytes(), this.maxBytes) > 1;
  }

  /**
   * @param then gets the partitions with records or errors, unless the fetch is abandoned
   */
  void start(Responder responder, long waitMs, Consumer<Map<PartitionId, PartitionData>> then) {
    this.then = then;
    session.partitionsOfNextFetch().forEach(id -> targets.add(new Target(id)));
    isExpired = waitMs <= 0;
    responder.whenAbandoned(this::abandon); // Runs at once if the connection has closed already.
    tryComplete();
    if (!isDone) {
      timeout = loop.schedule(this::expire, waitMs);
      purgatory.fetches.add(this);
      if (purgatory.isClosed) {
        tryComplete();
      }
    }
  }

  @Override
  public boolean needsMoreBytes() {
    return needsMoreBytes;
  }

  @Override
  public void wake() {
    if (isRetryQueued.compareAndSet(false, true)) {
      try {
        loop.execute(() -> {
          isRetryQueued.set(false);
          tryComplete();
        });
      } catch (RejectedExecutionException loopEnded) {
        // The connection closed with its loop.
      }
    }
  }

  private void expire() {
    isExpired = true;
    tryComplete();
  }

  private void tryComplete() {
    if (isDone) {
      return;
    }
    isExpired |= purgatory.isClosed || !session.isOpen();
    if (needsMoreBytes) {
      needsMoreBytes = !isExpired && !hasMinBytes();
    }
    boolean hasReadDisk = diskReads != null && diskReads.isDone();
    if (!needsMoreBytes && session.isOpen() && (records > 0 || tryAdmit())) {
      acquire();
    }
    boolean isComplete = isExpired || mustRespond || results.size() == targets.size();
    if (isComplete || (records > 0 && (hasReadDisk || isFull() || !awaitDiskReads()))) {
      stopWaiting();
      then.accept(results);
    }
  }

  /**
   * Records count as cold two seconds after their append. Kafka returns them together with newer
   * ones, so the fetch waits for one round of reads.
   *
   * @return false if there is nothing to wait for
   */
  private boolean awaitDiskReads() {
    if (diskReads == null) {
      List<CompletableFuture<?>> reads = new ArrayList<>();
      for (Target target : targets) {
        if (!results.containsKey(target.id)) {
          target.share.diskRead().ifPresent(reads::add);
        }
      }
      if (reads.isEmpty()) {
        return false;
      }
      unwatchAll();
      diskReads = CompletableFuture.allOf(reads.toArray(CompletableFuture<?>[]::new));
      CompletableFuture<?> unused = diskReads.whenComplete((done, failure) -> wake());
    }
    return true;
  }

  private boolean isFull() {
    return records >= data.maxRecords()
        || bytes >= maxBytes
        || partitionsWithRecords == MAX_PARTITIONS_WITH_RECORDS;
  }

  /**
   * During a debt, the quota admits only a member that has no backlog. It is asked before records
   * are acquired, because their locks would run while the connection is muted.
   */
  private boolean tryAdmit() {
    RequestQuota quota = call.request().quota();
    if (quota == null || !quota.isOverByteRate()) {
      return true;
    }
    long readable = readableBytes(maxBytes);
    if (readable == 0 && !isExpired) {
      return false;
    }
    boolean isAdmitted = quota.admitsFetched(readable + HEADER_BYTES, readable >= maxBytes);
    mustRespond |= !isAdmitted;
    return isAdmitted;
  }

  private boolean hasMinBytes() {
    int minBytes = Math.min(data.minBytes(), maxBytes);
    return readableBytes(minBytes) >= minBytes;
  }

  /** Stops counting when it has found enough. */
  private long readableBytes(int enough) {
    long missing = enough;
    for (int i = 0; i < targets.size() && missing > 0; i++) {
      Target target = targets.get(i);
      PartitionLookup found = open(target);
      try {
        int probeBytes = (int) Math.min(maxBytes, 2 * missing + (1 << 20));
        missing -= found == null ? 0 : target.share.readableBytes(probeBytes, this);
      } catch (IOException | RuntimeException e) {
        fail(target, found, e);
      }
    }
    return enough - missing;
  }

  private void acquire() {
    for (Target target : targets) {
      PartitionLookup found = open(target);
      if (found == null || isFull()) {
        continue;
      }
      Demand demand =
          new Demand(
              session.member(),
              (int) (data.maxRecords() - records),
              data.batchSize(),
              data.shareAcquireMode() == RECORD_LIMIT);
      try {
        boolean isFirst = records == 0;
        SharePartition.Waiter waiter = isFirst && !isExpired ? this : null;
        SharePartition.Fetched fetched =
            target.share.fetch(demand, maxBytes - bytes, isFirst, waiter, disk);
        if (fetched != null) {
          add(target, found, fetched);
          partitionsWithRecords++;
        }
      } catch (IOException | RuntimeException e) {
        fail(target, found, e);
      }
    }
  }

  /** Finds the target's share partition. Returns null if the target has an error. */
  private PartitionLookup open(Target target) {
    if (results.containsKey(target.id)) {
      return null;
    }
    PartitionLookup found = call.lookUp(target.id);
    if (found.isUsable() && found.partition().isClosed()) {
      found = found.withError(errors.ofClosedLog(found));
    }
    if (!found.isUsable()) {
      fail(target, found.error(), null);
      return null;
    }
    try {
      if (target.share == null
          || (!target.share.follow(found.partition()) && target.share.isReplaceable())) {
        target.share = session.group().open(target.id, found.partition());
      }
      return found;
    } catch (RuntimeException e) {
      fail(target, found, e);
      return null;
    }
  }

  private void add(Target target, PartitionLookup found, SharePartition.Fetched fetched) {
    for (AcquiredRecords each : fetched.acquired()) {
      records += each.lastOffset() - each.firstOffset() + 1;
    }
    bytes += fetched.records().sizeInBytes();
    found.topic().traffic().fetched(fetched.records().sizeInBytes(), false);
    results.put(
        target.id,
        ShareResponses.empty(target.id)
            .setRecords(fetched.records())
            .setAcquiredRecords(fetched.acquired()));
  }

  private void fail(Target target, PartitionLookup found, Exception cause) {
    found.topic().traffic().fetched(0, true);
    String message = cause instanceof ApiException ? cause.getMessage() : null;
    fail(target, errors.ofConsumerRead(cause, found), message);
  }

  /** As in Kafka, the fetch still waits for the other partitions, unless a leader has moved. */
  private void fail(Target target, Errors error, String message) {
    if (target.share != null) {
      target.share.unwatch(this);
    }
    mustRespond |= error == Errors.NOT_LEADER_OR_FOLLOWER;
    results.put(
        target.id,
        ShareResponses.empty(target.id).setErrorCode(error.code()).setErrorMessage(message));
  }

  /**
   * Closing the connection closes the session, which releases the locks of the acquired records.
   */
  private void abandon() {
    if (!isDone) {
      stopWaiting();
      for (PartitionData result : results.values()) {
        if (result.records() instanceof SliceRecords slice) {
          slice.release();
        }
      }
    }
  }

  private void stopWaiting() {
    isDone = true;
    if (timeout != null) {
      timeout.cancel();
      purgatory.fetches.remove(this);
    }
    unwatchAll();
  }

  private void unwatchAll() {
    for (Target target : targets) {
      if (target.share != null) {
        target.share.unwatch(this);
      }
    }
  }
}
