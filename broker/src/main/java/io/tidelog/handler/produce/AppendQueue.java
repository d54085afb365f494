package io.tidelog.handler.produce;

import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Workers;
import io.tidelog.replica.Partition;
import io.tidelog.storage.append.Appender;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.append.WorkBudget;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The batches that one event loop has read in its current round. They are appended at the end of
 * the round, so that batches for one partition share a write. Nothing waits for more requests to
 * arrive. Only the loop's thread may use the queue.
 *
 * <p>The loop appends only what is quick. When a log defers an offer, it also defers the later ones
 * of the round, and each connection's deferred offers become an {@link AppendJob}. A connection's
 * later requests wait for that job, so nothing overtakes a deferred batch. The same holds for the
 * offers of a write that has blocked and was left behind. The other logs of its flush go on.
 */
final class AppendQueue implements EventLoop.Writes {
  /** Larger writes are no cheaper, and their bytes would have left the CPU cache. */
  private static final int MAX_RECORD_BYTES = 1_000_000;

  /** Each queued request holds a receive buffer. */
  private static final int MAX_REQUESTS = 256;

  /**
   * Fields other than records take up to a hundred times their size in heap until the response is
   * sent. After this many such bytes in a round, every request is appended at once.
   */
  private static final int MAX_FIELD_BYTES = 64 << 10;

  /** So many ordinary compressed batches fit in one {@link WorkBudget}. */
  private static final int MAX_COMPRESSED_PER_BUDGET = 16;

  /** A queued request. */
  interface Entry {
    List<PartitionAppend> appends();

    Request request();

    /** The logs have accepted or rejected all of its offers. */
    void afterAppend();

    /** An append or {@link #afterAppend} threw. */
    void fail(Throwable cause);
  }

  private final EventLoop loop;
  private final Map<Appender, LogWrite> writes = new LinkedHashMap<>();
  private final Queue<LogWrite> unwritten = new ArrayDeque<>();
  private final Queue<Runnable> afterFlush = new ArrayDeque<>();
  private final Queue<Entry> requests = new ArrayDeque<>();
  private final Workers workers;
  private final Map<Peer, AppendJob> jobs = new IdentityHashMap<>();
  private final WriteStalls stalls = new WriteStalls();
  final PostponedBatches postponed = new PostponedBatches();

  /** The loop's requests that wait for their commit. Any thread may read it. */
  final AtomicInteger delayed = new AtomicInteger();

  private long recordBytes;
  private long fieldBytes;
  private boolean isInRound;
  private boolean isFlushing;
  private long flushBeganNanos;

  /** The requests of one turn share a budget, since the flush runs outside of that turn. */
  private WorkBudget budget;

  private Peer budgetOwner;
  private int compressedOfOwner;

  AppendQueue(EventLoop loop, Workers workers) {
    this.loop = loop;
    this.workers = workers;
  }

  Workers workers() {
    return workers;
  }

  /** The job that a new request of this connection must wait for; null if there is none. */
  AppendJob jobOf(Peer peer) {
    return jobs.isEmpty() ? null : jobs.get(peer);
  }

  /**
   * Whether one more request may wait for this job. While writes stall, requests that would have
   * shared a write on the loop share one in the next job. They continue outside of their
   * connection's turn, so they are limited as a flush is.
   */
  boolean mayGatherBehind(AppendJob job) {
    return stalls.isStalling()
        && job.hasFewerFollowersThan(MAX_COMPRESSED_PER_BUDGET, MAX_RECORD_BYTES);
  }

  /**
   * Queues the offers of a request whose connection has no job. If that reaches a limit, they are
   * flushed before the loop starts another request.
   */
  void add(Entry request) {
    if (!isInRound) {
      loop.execute(this::endRound);
      isInRound = true;
    }
    enqueue(request);
    if (recordBytes >= MAX_RECORD_BYTES
        || requests.size() >= MAX_REQUESTS
        || fieldBytes >= MAX_FIELD_BYTES
        || compressedOfOwner >= MAX_COMPRESSED_PER_BUDGET) {
      flush();
    }
  }

  /** Like {@link #add}, but does not wait for the end of the round. */
  void addAndFlush(Entry request) {
    long fieldBytesOfRound = fieldBytes;
    enqueue(request);
    fieldBytes = fieldBytesOfRound;
    flush();
  }

  @SuppressWarnings("ReferenceEquality") // A connection has one Peer.
  private void enqueue(Entry request) {
    Peer peer = request.request().peer();
    if (peer != budgetOwner) {
      budgetOwner = peer;
      budget = new WorkBudget();
      compressedOfOwner = 0;
    }
    WorkBudget allowed =
        isLarge(request) && delaysSmallerOnes(request) ? WorkBudget.spent() : budget;
    requests.add(request);
    fieldBytes += request.request().sizeBytes();
    for (PartitionAppend append : request.appends()) {
      Offer offer = append.offer();
      if (offer != null) {
        offer.setBudget(allowed);
        writeFor(append.partition()).add(offer);
        compressedOfOwner += append.batch().isCompressed() ? 1 : 0;
        recordBytes += offer.sizeBytes();
        fieldBytes -= offer.sizeBytes();
      }
    }
  }

  private LogWrite writeFor(Partition partition) {
    LogWrite write = writes.get(partition.appender());
    if (write == null) {
      write = new LogWrite(partition);
      writes.put(partition.appender(), write);
      unwritten.add(write);
    }
    return write;
  }

  /** Whether its size alone sends it to a worker, if the loop has smaller ones to serve. */
  private boolean isLarge(Entry request) {
    return request.request().sizeBytes() > stalls.maxRequestBytes();
  }

  private boolean delaysSmallerOnes(Entry large) {
    return (stalls.isStalling() && loop.servesTinyRequests())
        || (large.request().sizeBytes() > EventLoop.MAX_SMALL_REQUEST_BYTES
            && loop.servesSmallRequests());
  }

  private void endRound() {
    isInRound = false;
    fieldBytes = 0;
    flush();
  }

  boolean isEmpty() {
    return requests.isEmpty();
  }

  /** Flushes a queue that is not empty, and runs the task before the loop does anything else. */
  void flushThen(Runnable task) {
    afterFlush.add(task);
    flush();
  }

  /** Appends or defers all queued offers. Every request gets a response, whatever is thrown. */
  private void flush() {
    if (!requests.isEmpty() && !isFlushing) {
      isFlushing = true;
      flushBeganNanos = loop.nanoTime();
      loop.write(this);
    }
  }

  @Override
  public EventLoop.Write next() {
    LogWrite write = unwritten.poll();
    if (write == null) {
      endFlush();
    }
    return write;
  }

  private void endFlush() {
    long nowNanos = loop.nanoTime();
    long sizeBytes = recordBytes;
    isFlushing = false;
    recordBytes = 0;
    budgetOwner = null;
    List<AppendJob> newJobs = List.of();
    for (Entry request = requests.poll(); request != null; request = requests.poll()) {
      if (isWritten(request)) {
        finish(request);
        continue;
      }
      newJobs = newJobs.isEmpty() ? new ArrayList<>() : newJobs;
      AppendJob job = jobFor(request.request().peer(), newJobs);
      job.add(request, isLarge(request));
      request.appends().stream()
          .map(this::blockedWrite)
          .filter(Objects::nonNull)
          .forEach(job::await);
    }
    writes.clear();
    // Not earlier, because a job must judge a request's size as enqueue did.
    stalls.appendedOnLoop(sizeBytes, nowNanos - flushBeganNanos, nowNanos);
    newJobs.forEach(AppendJob::start);
    for (int left = afterFlush.size(); left > 0 && !afterFlush.isEmpty(); left--) {
      afterFlush.remove().run();
    }
  }

  private boolean isWritten(Entry request) {
    for (PartitionAppend append : request.appends()) {
      if (blockedWrite(append) != null || append.isDeferred()) {
        return false;
      }
    }
    return true;
  }

  /** The write that was left behind with this batch; null if there is none. */
  private CompletableFuture<Void> blockedWrite(PartitionAppend append) {
    return append.offer() == null ? null : writes.get(append.partition().appender()).pending();
  }

  private AppendJob jobFor(Peer peer, List<AppendJob> newJobs) {
    AppendJob job = jobs.get(peer);
    if (job == null || !newJobs.contains(job)) {
      job = new AppendJob(loop, workers, done -> ended(peer, done));
      jobs.put(peer, job);
      newJobs.add(job);
    }
    return job;
  }

  private void ended(Peer peer, AppendJob job) {
    jobs.remove(peer, job);
    stalls.appendedOnWorker(job.longestDiskStepNanos(), loop.nanoTime());
  }

  /** Continues a request whose offers all have an outcome. */
  static void finish(Entry request) {
    try {
      request.afterAppend();
    } catch (Throwable thrown) {
      request.fail(thrown);
    }
  }
}
