package io.tidelog.metrics;

import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.LongAdder;

/** The tiered storage of one broker. Thread-safe. No method waits for the store. */
public interface RemoteProbe {
  /** Kafka's meters of one topic, since startup. A request is one call of the storage manager. */
  final class Counters {
    public final LongAdder copyBytes = new LongAdder();
    public final LongAdder copyRequests = new LongAdder();
    public final LongAdder copyErrors = new LongAdder();
    public final LongAdder fetchBytes = new LongAdder();
    public final LongAdder fetchRequests = new LongAdder();
    public final LongAdder fetchErrors = new LongAdder();
    public final LongAdder deleteRequests = new LongAdder();
    public final LongAdder deleteErrors = new LongAdder();
    public final LongAdder buildAuxStateRequests = new LongAdder();
    public final LongAdder buildAuxStateErrors = new LongAdder();
  }

  /**
   * A tiered partition that this broker leads.
   *
   * @param segments those in the store, as is sizeBytes
   * @param copyLagSegments the closed segments that are due for upload
   * @param waitingMs how long one has been due without any upload finishing; 0 if none is due
   * @param error why the last upload failed, in the store's words; null after a success
   */
  record Uploads(
      String topic,
      int partition,
      long segments,
      long sizeBytes,
      long sizeComputationMs,
      long copyLagSegments,
      long copyLagBytes,
      long deleteLagSegments,
      long deleteLagBytes,
      long waitingMs,
      String error) {}

  /** A segment whose upload has finished. Its end offset is that of its last record. */
  record Segment(long startOffset, long endOffset, long sizeBytes, long maxTimestampMs) {}

  /** Why the store cannot be used, in its own words and without credentials; null if it can. */
  String storeError();

  List<Uploads> uploads();

  /** By topic. */
  Map<String, Counters> counters();

  /** The readable segments of a partition that has a replica on this broker, by offset. */
  List<Segment> segments(String topic, int partition);

  /** Starts a round of uploads and retention, for a host that has moved the clock. */
  CompletableFuture<Void> runNow();
}
