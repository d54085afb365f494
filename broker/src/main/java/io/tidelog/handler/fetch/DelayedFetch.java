package io.tidelog.handler.fetch;

import io.tidelog.handler.common.LogErrors;
import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.Responder;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * A fetch that waits until it has enough bytes, has an error to return, or times out. It holds no
 * file slices while it waits. Runs on one event loop; any thread may call {@link #logChanged} and
 * {@link #forceComplete}.
 */
final class DelayedFetch implements FetchedPartitions.Waiter {
  /** The delayed fetches of a broker, so that shutdown can complete them. */
  static final class Purgatory {
    private final Set<DelayedFetch> fetches = ConcurrentHashMap.newKeySet();

    /** A fetch reads this after it has added itself, so none can miss {@link #close}. */
    private volatile boolean isClosed;

    void close() {
      isClosed = true;
      fetches.forEach(DelayedFetch::forceComplete);
    }
  }

  private final FetchContext context;
  private final FetchParams params;
  private final LogErrors errors;
  private final Purgatory purgatory;
  private final EventLoop loop;
  private final Responder responder;
  private final AtomicBoolean isRetryQueued = new AtomicBoolean();
  private EventLoop.Timeout timeout;
  private boolean isDone;

  DelayedFetch(
      FetchContext context,
      FetchParams params,
      LogErrors errors,
      Purgatory purgatory,
      EventLoop loop,
      Responder responder) {
    this.context = context;
    this.params = params;
    this.errors = errors;
    this.purgatory = purgatory;
    this.loop = loop;
    this.responder = responder;
  }

  void start() {
    timeout = loop.schedule(this::completeNow, params.maxWaitMs());
    purgatory.fetches.add(this);
    responder.whenAbandoned(this::abandon);
    context.partitions().setWaiter(this);
    tryComplete();
  }

  /** Changes that happen before the loop retries share that one retry. */
  @Override
  public void logChanged() {
    if (isRetryQueued.compareAndSet(false, true)) {
      onLoop(
          () -> {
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
    FetchPass pass = context.newPass(params, errors).readAndWatch();
    if (pass.isSatisfied() || purgatory.isClosed) {
      complete(pass);
    } else {
      pass.discard();
    }
  }

  private void completeNow() {
    if (!isDone) {
      complete(context.newPass(params, errors).read());
    }
  }

  private void complete(FetchPass pass) {
    stopWaiting();
    responder.complete(context.complete(pass));
  }

  private void abandon() {
    stopWaiting();
    context.abandon();
  }

  private void stopWaiting() {
    isDone = true;
    purgatory.fetches.remove(this);
    timeout.cancel();
    context.partitions().removeWaiter(this);
  }
}
