package io.tidelog.controller;

import io.tidelog.config.Limits;
import io.tidelog.metadata.MetadataBatch;
import io.tidelog.metadata.MetadataLog;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.runtime.Platform;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.KafkaStorageException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs metadata changes in order on one thread: decide, prepare, append to the metadata log, fsync,
 * publish, respond. Changes that are queued at the same time share one batch and one fsync.
 */
final class ControllerEventQueue implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(ControllerEventQueue.class);

  /** A partition takes several fsyncs to create; this many still fit into a quick response. */
  private static final int FEW_PARTITIONS = 3;

  private final MetadataLog log;
  private final ChangePublisher publisher;
  private final Limits limits;
  private final MetadataShares shares;
  private final Platform.Pool thread;
  private final Queue<Event<?>> queue = new ConcurrentLinkedQueue<>();
  private final AtomicLong pendingPartitions = new AtomicLong();

  /** Includes the prepared changes that are not durable yet. Only the queue's thread writes it. */
  private volatile MetadataImage latest;

  /** Why the metadata log cannot be written any more, or null. Confined to the queue's thread. */
  private Throwable logFailure;

  ControllerEventQueue(
      MetadataLog log,
      MetadataImage image,
      ChangePublisher publisher,
      Limits limits,
      Platform platform) {
    this.limits = limits;
    this.shares = new MetadataShares(limits.metadataBytes());
    count(MetadataSize.of(image), 1, image.configs().resourceData().keySet(), image);
    this.log = log;
    this.latest = image;
    this.publisher = publisher;
    this.thread = platform.newPool("tidelog-metadata", 1);
    thread.keepThreads();
  }

  /** Queues a change that creates and deletes no partitions. */
  <T> CompletableFuture<T> submit(Function<MetadataImage, ControllerResult<T>> change) {
    return submit(0, change);
  }

  /**
   * Queues a change. The future completes on the queue's thread.
   *
   * @param partitions an estimate of the partitions that the change creates or deletes
   * @param change has no side effects, because it may run twice; throws an ApiException to reject
   *     the whole request
   */
  <T> CompletableFuture<T> submit(
      long partitions, Function<MetadataImage, ControllerResult<T>> change) {
    return submit(new Event<>(partitions, change, true));
  }

  /** Queues a change that startup needs, which no limit may reject. */
  <T> CompletableFuture<T> submitUnlimited(Function<MetadataImage, ControllerResult<T>> change) {
    return submit(new Event<>(0, change, false));
  }

  private <T> CompletableFuture<T> submit(Event<T> event) {
    pendingPartitions.addAndGet(event.partitions.get());
    queue.add(event);
    try {
      thread.execute(this::drain);
    } catch (RejectedExecutionException e) {
      event.fail(new KafkaStorageException("The broker is shutting down."));
    }
    return event.future;
  }

  /** Whether the pending changes create or delete more than a few partitions. */
  boolean isBusy() {
    return pendingPartitions.get() > FEW_PARTITIONS;
  }

  MetadataShares shares() {
    return shares;
  }

  MetadataImage latestImage() {
    return latest;
  }

  private void drain() {
    Deque<Event<?>> events = new ArrayDeque<>();
    for (Event<?> next = queue.poll(); next != null; next = queue.poll()) {
      events.add(next);
    }
    while (!events.isEmpty()) {
      runBatch(events);
    }
    snapshotIfDue();
  }

  /** Runs the first event and all following ones that do not depend on its publication. */
  private void runBatch(Deque<Event<?>> events) {
    List<Event<?>> batch = new ArrayList<>();
    try {
      MetadataImage before = latest;
      while (!events.isEmpty()
          && !wouldDelay(batch, events.peek())
          && prepare(events.peek(), batch)) {
        batch.add(events.poll());
      }
      commit(batch, before);
    } catch (Throwable e) {
      logFailure = e;
      LOG.error(
          "The metadata log failed. Metadata changes are rejected until the broker restarts.", e);
      batch.forEach(event -> event.fail(logFailed()));
    }
    batch.stream().filter(event -> !event.future.isDone()).forEach(this::publish);
  }

  /**
   * A large change starts a new batch: the fsync it would share saves less than it makes others
   * wait.
   */
  private static boolean wouldDelay(List<Event<?>> batch, Event<?> next) {
    return !batch.isEmpty() && next.partitions.get() > FEW_PARTITIONS;
  }

  /** Returns false if the event must wait until the batch is published. */
  private boolean prepare(Event<?> event, List<Event<?>> batch) {
    try {
      if (logFailure != null) {
        throw logFailed();
      }
      List<ApiMessageAndVersion> records = event.decide(latest);
      if (event.isLimited) {
        MetadataBatch.check(records, limits.metadataBytes());
      }
      if (!records.isEmpty()) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(latest).build();
        records.forEach(record -> delta.replay(record.message()));
        MetadataImage next = delta.apply(latest.provenance());
        if (batch.stream().anyMatch(Event::isPrepared)
            && publisher.dependsOnEarlierChanges(delta, next)) {
          return false;
        }
        MetadataSize growth = MetadataSize.growth(delta, next);
        if (event.isLimited) {
          checkRoom(delta, growth);
        }
        Runnable rollback = publisher.prepare(delta, next);
        count(growth, 1, MetadataSize.configuredBy(delta), next);
        event.rollback =
            () -> {
              count(growth, -1, Set.of(), next);
              rollback.run();
            };
        event.delta = delta;
        latest = next;
      }
    } catch (ApiException e) {
      event.fail(e);
    } catch (IOException | RuntimeException e) {
      event.fail(toClientError(e));
    }
    return true;
  }

  /** A change is of one kind. {@link TokenShares} has checked a new token. */
  private void checkRoom(MetadataDelta delta, MetadataSize growth) {
    Set<ConfigResource> configured = MetadataSize.configuredBy(delta);
    if (!configured.isEmpty()) {
      if (!createsOnlyInternalTopics(delta)) {
        shares.checkConfigs(growth.bytes(), shares.writerOf(configured.iterator().next()));
      }
    } else if (delta.delegationTokenDelta() == null) {
      shares.checkSecurity(growth.bytes(), delta.image());
    }
  }

  /** Internal topics come with configs, and groups and transactions need them. */
  private static boolean createsOnlyInternalTopics(MetadataDelta delta) {
    return delta.topicsDelta() != null
        && !delta.topicsDelta().changedTopics().isEmpty()
        && delta.topicsDelta().changedTopics().values().stream()
            .allMatch(topic -> Topic.isInternal(topic.name()));
  }

  private void count(
      MetadataSize size, int sign, Set<ConfigResource> configured, MetadataImage result) {
    limits.partitions().add(sign * size.partitions());
    shares.count(sign * size.bytes(), configured, result);
  }

  /**
   * Appends all records as one batch and syncs it. A power failure can therefore tear only the last
   * batch, which lets startup distinguish a torn write from corruption.
   */
  private void commit(List<Event<?>> batch, MetadataImage before) throws IOException {
    List<Event<?>> prepared = batch.stream().filter(Event::isPrepared).toList();
    if (prepared.isEmpty()) {
      return;
    }
    try {
      MetadataProvenance last =
          log.append(prepared.stream().flatMap(event -> event.result.records().stream()).toList());
      prepared.forEach(event -> event.image = event.delta.apply(last));
      latest = prepared.get(prepared.size() - 1).image;
    } catch (IOException | RuntimeException e) {
      latest = before;
      prepared.forEach(event -> event.rollback.run());
      // The total is right again; this corrects who holds it.
      prepared.forEach(event -> shares.count(0, MetadataSize.configuredBy(event.delta), before));
      RuntimeException error = toClientError(e);
      // Events without records fail too: they were decided on an image that is now rolled back.
      batch.forEach(event -> event.fail(error));
      return;
    }
    log.flush();
  }

  private void publish(Event<?> event) {
    try {
      if (event.isPrepared()) {
        publisher.publish(event.delta, event.image);
      }
      event.succeed();
    } catch (Throwable e) {
      LOG.error("A metadata change is in the metadata log but could not be applied", e);
      event.fail(e);
    }
  }

  /** A failed snapshot only leaves the log longer. */
  private void snapshotIfDue() {
    try {
      if (logFailure == null) {
        log.snapshotIfDue(latest);
      }
    } catch (Throwable e) {
      LOG.warn("Could not write a metadata snapshot: {}", e.getMessage());
    }
  }

  private static RuntimeException toClientError(Exception cause) {
    if (cause instanceof IOException || cause instanceof LogClosedException) {
      LOG.error("Could not write a metadata change to disk: {}", cause.getMessage());
      return new KafkaStorageException(
          "Could not write the change to disk: " + cause.getMessage(), cause);
    }
    LOG.error("A metadata change failed", cause);
    return (RuntimeException) cause;
  }

  private KafkaStorageException logFailed() {
    return new KafkaStorageException(
        "The metadata log cannot be written: " + logFailure.getMessage(), logFailure);
  }

  /** Completes the queued changes and rejects new ones. */
  @Override
  public void close() {
    thread.shutdown();
    try {
      thread.awaitTermination(1, TimeUnit.MINUTES);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private final class Event<T> {
    private final Function<MetadataImage, ControllerResult<T>> change;
    private final CompletableFuture<T> future = new CompletableFuture<>();
    private final AtomicLong partitions;
    private final boolean isLimited;
    private ControllerResult<T> result;
    private MetadataDelta delta;
    private Runnable rollback;
    private MetadataImage image;

    Event(long partitions, Function<MetadataImage, ControllerResult<T>> change, boolean isLimited) {
      this.isLimited = isLimited;
      this.partitions = new AtomicLong(partitions);
      this.change = change;
    }

    List<ApiMessageAndVersion> decide(MetadataImage current) {
      result = change.apply(current);
      return result.records();
    }

    boolean isPrepared() {
      return delta != null;
    }

    void succeed() {
      release();
      future.complete(result.response());
    }

    void fail(Throwable cause) {
      release();
      future.completeExceptionally(cause);
    }

    /** Runs before completion, so that a caller's next request does not count its previous one. */
    private void release() {
      pendingPartitions.addAndGet(-partitions.getAndSet(0));
    }
  }
}
