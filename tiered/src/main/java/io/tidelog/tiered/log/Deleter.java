package io.tidelog.tiered.log;

import io.tidelog.metrics.RemoteProbe.Counters;
import io.tidelog.objectstore.StoreWatch;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;

/**
 * Deletes remote segments in two steps. The first makes a segment unreadable. The second removes
 * its objects after a delay, which outlasts the reads and uploads in progress.
 */
final class Deleter {
  /** The rest wait for the next run. */
  private static final int MAX_SEGMENTS = 1000;

  private static final int MAX_FAILURES = 5;

  private final Services services;
  private final long delayMs;

  Deleter(Services services) {
    this.services = services;
    this.delayMs = services.setting("tidelog.remote.delete.delay.ms");
  }

  static boolean isMarked(RemoteSegment segment) {
    return segment.state() == RemoteLogSegmentState.DELETE_SEGMENT_STARTED;
  }

  /** Marks the doomed segments of a partition, and removes those that are due. */
  CompletableFuture<Void> run(RemoteSegments segments, Predicate<RemoteSegment> isDoomed) {
    // A mark has this broker's time, and the delay counts from it on every broker.
    if (!services.node.store().clockCheck().confirms(services.nowMs())) {
      return CompletableFuture.completedFuture(null);
    }
    CompletableFuture<?>[] marks =
        segments.all().stream()
            .filter(each -> !isMarked(each) && isDoomed.test(each))
            .limit(MAX_SEGMENTS)
            .toList()
            .stream()
            .map(each -> write(each, RemoteLogSegmentState.DELETE_SEGMENT_STARTED))
            .toArray(CompletableFuture<?>[]::new);
    return CompletableFuture.allOf(marks).thenCompose(none -> removeDue(segments));
  }

  private CompletableFuture<Void> removeDue(RemoteSegments segments) {
    List<RemoteSegment> due =
        segments.all().stream().filter(this::isDue).limit(MAX_SEGMENTS).toList();
    CompletableFuture<Void> done = new CompletableFuture<>();
    removeNext(due.iterator(), 0, null, done);
    return done;
  }

  /**
   * One segment that cannot be deleted does not hold up the others, but a store that is down does.
   */
  private void removeNext(
      Iterator<RemoteSegment> due,
      int failuresInARow,
      Throwable lastFailure,
      CompletableFuture<Void> done) {
    if (due.hasNext() && failuresInARow < MAX_FAILURES) {
      RemoteSegment segment = due.next();
      CompletableFuture<?> unused =
          Services.on(services.deleters, () -> remove(segment))
              .thenCompose(gone -> write(gone, RemoteLogSegmentState.DELETE_SEGMENT_FINISHED))
              .whenComplete((none, failure) ->
                  removeNext(
                      due,
                      failure == null ? 0 : failuresInARow + 1,
                      failure == null ? lastFailure : failure,
                      done));
    } else if (lastFailure == null) {
      done.complete(null);
    } else {
      done.completeExceptionally(lastFailure);
    }
  }

  private boolean isDue(RemoteSegment segment) {
    return isMarked(segment) && services.expiryMs() - segment.eventTimestampMs() >= delayMs;
  }

  private RemoteSegment remove(RemoteSegment segment) throws IOException {
    Services.check(isMarked(segment), "only a marked segment is removed", segment.id());
    RemoteLogSegmentMetadata described = segment.toKafka();
    Counters counters = services.countersOf(segment.partition().topic());
    counters.deleteRequests.increment();
    try {
      services.changeStore(
          StoreWatch.Call.DELETE,
          described,
          () -> {
            services.manager.deleteLogSegmentData(described);
            return null;
          });
    } catch (IOException e) {
      counters.deleteErrors.increment();
      throw e;
    }
    services.reader.forget(described.remoteLogSegmentId());
    return segment;
  }

  private CompletableFuture<Void> write(RemoteSegment segment, RemoteLogSegmentState state) {
    return services.metadata.write(segment.update(state, services.nowMs(), services.nodeId()));
  }
}
