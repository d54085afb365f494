package io.tidelog.handler.produce;

import io.tidelog.protocol.EventLoop;
import io.tidelog.protocol.WorkerPool;
import io.tidelog.protocol.Workers;
import io.tidelog.storage.append.Appender;
import io.tidelog.storage.append.Offer;
import io.tidelog.storage.append.WorkBudget;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * The deferred offers of one connection, which the workers of each log's data directory append in
 * order. A job starts on a disk pool, and moves to a compute pool for good when an offer exceeds
 * its {@link WorkBudget}. The loop and the workers take turns with a job, so it needs no lock.
 */
final class AppendJob {
  /** Consecutive offers for one log. */
  private record Step(Appender log, Path dataDirectory, List<Offer> offers) {}

  private final EventLoop loop;
  private final Workers workers;
  private final Consumer<AppendJob> onDone;
  private final List<AppendQueue.Entry> requests = new ArrayList<>();
  private final List<AppendQueue.Entry> withBudget = new ArrayList<>();
  private final List<CompletableFuture<Void>> blockedWrites = new ArrayList<>(0);
  private final Deque<Step> steps = new ArrayDeque<>();
  private boolean needsCompute;
  private long longestDiskStepNanos;

  private final List<Runnable> followers = new ArrayList<>(1);
  private long followerBytes;

  /**
   * @param onDone runs on the loop when no offer is left, before the requests continue
   */
  AppendJob(EventLoop loop, Workers workers, Consumer<AppendJob> onDone) {
    this.loop = loop;
    this.workers = workers;
    this.onDone = onDone;
  }

  /**
   * Adds a request with deferred offers. Call this in request order, before {@link #start}.
   *
   * @param isLarge whether its offers may have had no budget because of its size
   */
  void add(AppendQueue.Entry request, boolean isLarge) {
    requests.add(request);
    if (!isLarge) {
      withBudget.add(request);
    }
  }

  /** Some offers belong to a write that was left behind. It completes on the loop. */
  void await(CompletableFuture<Void> blockedWrite) {
    blockedWrites.add(blockedWrite);
  }

  long longestDiskStepNanos() {
    return longestDiskStepNanos;
  }

  /** Continues a later request of the connection on the loop, after the job and in order. */
  void thenRun(Runnable follower, int requestBytes) {
    followers.add(follower);
    followerBytes += requestBytes;
  }

  boolean hasFewerFollowersThan(int requests, int sizeBytes) {
    return followers.size() < requests && followerBytes < sizeBytes;
  }

  void start() {
    blockedWrites.removeIf(CompletableFuture::isDone);
    if (!blockedWrites.isEmpty()) {
      CompletableFuture<?> unused = blockedWrites.get(0).thenRun(() -> loop.execute(this::start));
      return;
    }
    for (AppendQueue.Entry request : withBudget) {
      for (PartitionAppend append : request.appends()) {
        needsCompute |= append.isDeferred() && append.offer().isOverBudget();
      }
    }
    Map<Appender, Step> byLog = new LinkedHashMap<>();
    for (AppendQueue.Entry request : requests) {
      for (PartitionAppend append : request.appends()) {
        if (append.isDeferred()) {
          Path directory = append.partition().directory().getParent();
          byLog
              .computeIfAbsent(
                  append.partition().appender(), log -> new Step(log, directory, new ArrayList<>()))
              .offers
              .add(append.offer());
        }
      }
    }
    steps.addAll(byLog.values());
    returned(null);
  }

  private void submit() {
    WorkerPool pool = poolForNext();
    pool.submitAndReturn(requests.get(0).request(), () -> work(pool), this::returned);
  }

  private WorkerPool poolForNext() {
    Workers.Appends pools = workers.appends(steps.element().dataDirectory);
    return needsCompute ? pools.compute() : pools.disk();
  }

  /** Appends until the job is done, needs another pool, or should let other connections in. */
  private void work(WorkerPool pool) {
    do {
      if (needsCompute) {
        appendOne(steps.remove());
      } else {
        appendWithinBudget(steps.remove());
      }
    } while (!steps.isEmpty() && pool.equals(poolForNext()) && !pool.shouldYield());
  }

  /** One offer may take a second, so each is a step of its own. */
  private void appendOne(Step step) {
    List<Offer> first = step.offers.subList(0, 1);
    first.get(0).setBudget(null);
    step.log.appendAll(first);
    keep(step, step.offers.subList(1, step.offers.size()));
  }

  /** The offers share a write and an fsync. */
  private void appendWithinBudget(Step step) {
    WorkBudget budget = new WorkBudget();
    step.offers.forEach(offer -> offer.setBudget(budget));
    long beganNanos = loop.nanoTime();
    step.log.appendAll(step.offers);
    longestDiskStepNanos = Math.max(longestDiskStepNanos, loop.nanoTime() - beganNanos);
    needsCompute = step.offers.get(0).isDeferred(); // It had the whole budget to itself.
    keep(step, step.offers.stream().filter(Offer::isDeferred).toList());
  }

  private void keep(Step step, List<Offer> left) {
    if (!left.isEmpty()) {
      steps.addFirst(new Step(step.log, step.dataDirectory, left));
    }
  }

  private void returned(Throwable failure) {
    if (failure == null && !steps.isEmpty()) {
      submit();
      return;
    }
    onDone.accept(this);
    for (AppendQueue.Entry request : requests) {
      if (failure == null) {
        AppendQueue.finish(request);
      } else {
        request.fail(failure);
      }
    }
    followers.forEach(Runnable::run);
  }
}
