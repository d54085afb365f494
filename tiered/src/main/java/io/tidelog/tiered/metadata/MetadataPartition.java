package io.tidelog.tiered.metadata;

import static io.tidelog.tiered.metadata.MetadataRecords.TOPIC;

import io.tidelog.config.Limits;
import io.tidelog.replica.PartitionLeader;
import io.tidelog.storage.limit.Holding;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.OffsetNotAvailableException;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Keeps the catalog of one partition of {@code __remote_log_metadata} current. Callers that arrive
 * during a catch-up share the next one. All state belongs to the metadata thread.
 */
final class MetadataPartition {
  private static final int READ_BYTES = 1 << 20;

  /** The partition as of the current cluster metadata. */
  record Source(Uuid topicId, PartitionLeader leader) {}

  private final int index;
  private final Attempts attempts;
  private final Supplier<Optional<Source>> sources;
  private final Limits limits;
  private final Holding heap = new Holding();
  private final SegmentCatalog catalog;
  private List<CompletableFuture<Void>> waiting = new ArrayList<>();
  private boolean isReading;

  /** Null until the topic was seen. */
  private Uuid topicId;

  private volatile boolean isLoaded;

  /** Why the last catch-up failed; null if it did not. */
  private volatile String failure;

  /**
   * @param sources empty while the topic does not exist
   */
  MetadataPartition(
      int index, Attempts attempts, Supplier<Optional<Source>> sources, Limits limits) {
    this.index = index;
    this.attempts = attempts;
    this.sources = sources;
    this.limits = limits;
    this.catalog = new SegmentCatalog(index);
  }

  SegmentCatalog catalog() {
    return catalog;
  }

  void forgetEmpty(Predicate<RemoteSegments> isDeleted) {
    catalog.forgetEmpty(isDeleted);
    countHeap();
  }

  private void countHeap() {
    heap.resize(limits.remoteSegmentBytes(), catalog.heapBytes(), null);
  }

  boolean isLoaded() {
    return isLoaded;
  }

  Optional<String> problem(boolean withGaps) {
    return Optional.ofNullable(failure).or(() -> catalog.problem().filter(gap -> withGaps));
  }

  /** Any thread may call it. */
  CompletableFuture<Void> catchUp() {
    CompletableFuture<Void> result = attempts.newResult();
    attempts.execute(() -> {
      waiting.add(result);
      readIfIdle();
    });
    return result;
  }

  private void readIfIdle() {
    if (isReading || waiting.isEmpty()) {
      return;
    }
    isReading = true;
    List<CompletableFuture<Void>> served = waiting;
    waiting = new ArrayList<>();
    CompletableFuture<?> unused =
        attempts
            .retrying(this::committedEnd)
            .thenCompose(this::readTo)
            .whenCompleteAsync((done, error) -> finish(served, error), attempts);
  }

  private void finish(List<CompletableFuture<Void>> served, Throwable error) {
    isReading = false;
    if (error == null) {
      failure = null;
      isLoaded = true;
      served.forEach(result -> result.complete(null));
    } else {
      Throwable cause = Attempts.cause(error);
      failure = "%s-%d cannot be read: %s".formatted(TOPIC, index, cause.getMessage());
      served.forEach(result -> result.completeExceptionally(cause));
    }
    readIfIdle();
  }

  private CompletableFuture<Long> committedEnd() {
    Optional<Source> source = sources.get();
    Uuid currentId = source.map(Source::topicId).orElse(null);
    if (topicId != null && !topicId.equals(currentId)) {
      rewind("the topic was deleted");
    }
    topicId = currentId;
    if (source.isPresent() && source.get().leader().hasLostRecords()) {
      catalog.markIncomplete("its log has lost records");
    }
    return source.isEmpty()
        ? CompletableFuture.completedFuture(0L)
        : source.get().leader().committedEnd();
  }

  /** Known segments are kept: their objects are still in the store. */
  private void rewind(String reason) {
    catalog.markIncomplete(reason);
    catalog.seek(0);
  }

  private CompletableFuture<Void> readTo(long end) {
    if (end < catalog.nextOffset()) {
      rewind("the log was truncated to offset " + end);
    }
    CompletableFuture<Void> result = new CompletableFuture<>();
    readNext(end, result);
    return result;
  }

  /** Each read is a task of its own, so that a long load does not hold up other partitions. */
  private void readNext(long end, CompletableFuture<Void> result) {
    if (catalog.nextOffset() >= end) {
      result.complete(null);
      return;
    }
    CompletableFuture<?> unused =
        attempts
            .retrying(this::read)
            .whenComplete((done, error) -> {
              if (error == null) {
                readNext(end, result);
              } else {
                result.completeExceptionally(error);
              }
            });
  }

  private CompletableFuture<Void> read() {
    // The topic is not internal, so a client with access to it decides how much it holds.
    if (limits.remoteSegmentBytes().used() > limits.loadableBytes()) {
      throw new IllegalStateException(
          "The list of remote segments needs more than %d bytes, all the heap for stored state. Increase the heap."
              .formatted(limits.loadableBytes()));
    }
    long offset = catalog.nextOffset();
    return sources
        .get()
        .filter(source -> source.topicId().equals(topicId))
        .orElseThrow(() -> new IllegalStateException("The topic was deleted."))
        .leader()
        .read(offset, READ_BYTES)
        .thenAcceptAsync(read -> apply(offset, read), attempts);
  }

  private void apply(long offset, PartitionLeader.Read read) {
    if (offset != catalog.nextOffset()) {
      return; // A response to an attempt that has timed out.
    }
    if (read.from() > offset) {
      catalog.skipTo(read.from());
    }
    for (RecordBatch batch : read.records().batches()) {
      batch.ensureValid();
      catalog.apply(batch);
      countHeap();
    }
    if (catalog.nextOffset() == offset) {
      throw new OffsetNotAvailableException("The leader returned no record at offset " + offset);
    }
  }
}
