package io.tidelog.handler.fetch;

import io.tidelog.handler.common.LogErrors;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.WorkerPool;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A fetch that waits: for a worker to read cold records, or until it has enough bytes, has an error
 * to return, or times out. It holds no file slices while it waits for appends. Runs on one event
 * loop; any thread may call {@link #logChanged} and {@link #forceComplete}.
 */
final class DelayedFetch implements FetchedPartitions.Waiter {
  /** The delayed fetches of a broker, so that shutdown can complete them. */
  static final class Purgatory {
    private final Set<DelayedFetch> fetches = ConcurrentHashMap.newKeySet();

    /** A fetch reads this after it has added itself, so none can miss {@link #close}. */
    private volatile boolean isClosed;

    int size() {
      return fetches.size();
    }

    void close() {
      isClosed = true;
      fetches.forEach(DelayedFetch::forceComplete);
    }
  }

  /**
   * A follower's fetch without records waits this long for an append, if a client may be waiting
   * until the follower learns an offset: a new log start offset, or a high watermark when consumers
   * read from followers or the ISR has no replica to spare. Responding at once would double the
   * fetches of a producer that waits for each response. After an empty response the follower is
   * away for a round trip, so a longer wait would delay records that arrive later. Any other high
   * watermark waits for the next response.
   */
  private static final int OFFSETS_DELAY_MS = 1;

  private final FetchContext context;
  private final FetchParams params;
  private final LogErrors errors;
  private final Purgatory purgatory;
  private final WorkerPool readers;
  private final Request request;
  private final EventLoop loop;
  private final Responder responder;
  private final AtomicBoolean isRetryQueued = new AtomicBoolean();
  private EventLoop.Timeout timeout;
  private boolean isDone;

  /** Null unless the fetch has remote reads. It waits for those even if it has enough bytes. */
  private EventLoop.Timeout remoteTimeout;

  private boolean isRemoteExpired;

  /** Whether a remote read had not ended when the current pass began. */
  private boolean wasRemotePending = true;

  /** Whether the timeout was shortened, because a follower has new offsets to learn. */
  private boolean isHurried;

  /** The fetch responds with its current or next pass, however few bytes that has. */
  private boolean isExpired;

  /** The pass that a worker has, and its task; null if there is none. */
  private FetchPass reading;

  private WorkerPool.Task readTask;

  /** Whether an append may have come too late for the pass that the worker has. */
  private boolean mayHaveMissedAppend;

  DelayedFetch(
      FetchContext context,
      FetchParams params,
      LogErrors errors,
      Purgatory purgatory,
      WorkerPool readers,
      Request request,
      Responder responder) {
    this.context = context;
    this.params = params;
    this.errors = errors;
    this.purgatory = purgatory;
    this.readers = readers;
    this.request = request;
    this.loop = request.loop();
    this.responder = responder;
  }

  /**
   * @param first the request's first pass, which has deferred reads or too few bytes
   */
  void start(FetchPass first) {
    isExpired = params.maxWaitMs() <= 0;
    isHurried = first.hasNewOffsetsForFollower();
    timeout =
        loop.schedule(
            this::completeNow, isHurried && !isExpired ? OFFSETS_DELAY_MS : params.maxWaitMs());
    purgatory.fetches.add(this);
    responder.whenAbandoned(this::abandon);
    context.partitions().setWaiter(this);
    // Only a session's first pass watches the logs.
    mayHaveMissedAppend =
        !context.isIncremental() || context.partitions().hasNews() || params.remote().isUsed();
    params.remote().whenRead(this::logChanged);
    continueWith(first);
  }

  /** Changes that happen before the loop retries share that one retry. */
  @Override
  public void logChanged() {
    if (isRetryQueued.compareAndSet(false, true)) {
      onLoop(() -> {
        isRetryQueued.set(false);
        tryComplete();
      });
    }
  }

  @Override
  public void forceComplete() {
    onLoop(this::completeNow);
  }

  private void onLoop(Runnable task) {
    try {
      loop.execute(task);
    } catch (RejectedExecutionException loopEnded) {
      // The connection closed with its loop.
    }
  }

  private void tryComplete() {
    if (isDone) {
      return;
    }
    mayHaveMissedAppend = reading != null;
    if (reading == null) {
      wasRemotePending = !params.remote().isUsed() || params.remote().isPending();
      continueWith(context.newPass(params, errors).read(!isExpired));
    }
  }

  private void completeNow() {
    isExpired = true;
    tryComplete();
  }

  private void continueWith(FetchPass pass) {
    if (pass.hasDeferred()) {
      reading = pass;
      readTask =
          readers.submit(
              request, () -> pass.readDeferred(readers), failure -> returnToLoop(pass, failure));
    } else if (awaitsRemote()) {
      pass.discard();
      responder.setWaitingForOthers(true);
      if (mayHaveMissedAppend) {
        tryComplete();
      }
    } else if (pass.isSatisfied() || isExpired || purgatory.isClosed) {
      complete(pass);
    } else {
      pass.discard();
      responder.setWaitingForOthers(true);
      if (!isHurried && pass.hasNewOffsetsForFollower()) {
        isHurried = true;
        timeout.cancel();
        timeout = loop.schedule(this::completeNow, OFFSETS_DELAY_MS);
      }
      if (mayHaveMissedAppend) {
        tryComplete();
      }
    }
  }

  private boolean awaitsRemote() {
    if (!params.remote().isUsed() || !wasRemotePending || isRemoteExpired || purgatory.isClosed) {
      return false;
    }
    if (remoteTimeout == null) {
      remoteTimeout =
          loop.schedule(
              () -> {
                isRemoteExpired = true;
                tryComplete();
              },
              params.cache().currentSettings().number("remote.fetch.max.wait.ms"));
    }
    return true;
  }

  private void returnToLoop(FetchPass pass, Throwable failure) {
    try {
      loop.execute(() -> afterRead(pass, failure));
    } catch (RejectedExecutionException loopEnded) {
      pass.discard();
    }
  }

  private void afterRead(FetchPass pass, Throwable failure) {
    reading = null;
    readTask = null;
    if (isDone) {
      pass.discard();
    } else if (failure != null) {
      pass.discard();
      abandon();
      responder.fail(failure);
    } else {
      if (!pass.hasDeferred()) {
        pass.collectDeferred();
      }
      continueWith(pass);
    }
  }

  private void complete(FetchPass pass) {
    stopWaiting();
    responder.complete(context.respond(pass, readers));
  }

  private void abandon() {
    stopWaiting();
    if (reading != null && readTask.cancel()) {
      reading.discard();
    }
    context.abandon();
  }

  private void stopWaiting() {
    isDone = true;
    purgatory.fetches.remove(this);
    timeout.cancel();
    if (remoteTimeout != null) {
      remoteTimeout.cancel();
    }
    params.remote().release();
    context.partitions().removeWaiter(this);
  }
}
