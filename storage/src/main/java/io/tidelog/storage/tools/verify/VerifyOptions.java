package io.tidelog.storage.tools.verify;

import java.util.Optional;

/**
 * The options of a verification.
 *
 * @param depth whether records are checked too
 * @param threads how many threads check segments, and pieces of large segments
 * @param topics reads the cluster metadata
 * @param records checks of the keys and values of some topics; used by {@link Depth#DEEP}
 * @param listener receives the progress
 */
public record VerifyOptions(
    Depth depth,
    int threads,
    TopicCatalog.Source topics,
    RecordCheck.Source records,
    VerifyListener listener) {

  /** How much of each batch is checked. */
  public enum Depth {
    /** Checks every batch's CRC and header, and all other files. */
    BATCHES,
    /** Also decompresses and checks every record. */
    DEEP
  }

  private static final VerifyOptions DEFAULT =
      new VerifyOptions(
          Depth.BATCHES,
          Runtime.getRuntime().availableProcessors(),
          TopicCatalog.Source.NONE,
          RecordCheck.Source.NONE,
          (done, total) -> {});

  public VerifyOptions {
    if (threads < 1) {
      throw new IllegalArgumentException("threads must be at least 1, but is " + threads);
    }
  }

  /** Checks everything except the records, on all processors. */
  public static VerifyOptions batches() {
    return DEFAULT;
  }

  /** Checks everything, on all processors. */
  public static VerifyOptions deep() {
    return new VerifyOptions(
        Depth.DEEP, DEFAULT.threads, DEFAULT.topics, DEFAULT.records, DEFAULT.listener);
  }

  /** Returns a copy with this number of threads. */
  public VerifyOptions withThreads(int others) {
    return new VerifyOptions(depth, others, topics, records, listener);
  }

  /** Returns a copy with this topic metadata. */
  public VerifyOptions withTopics(TopicCatalog catalog) {
    return withTopicsFrom((disk, directories) -> Optional.of(catalog));
  }

  /** Returns a copy that reads the topic metadata from this source. */
  public VerifyOptions withTopicsFrom(TopicCatalog.Source source) {
    return new VerifyOptions(depth, threads, source, records, listener);
  }

  /** Returns a copy with these checks of keys and values. */
  public VerifyOptions withRecords(RecordCheck.Source checks) {
    return new VerifyOptions(depth, threads, topics, checks, listener);
  }

  /** Returns a copy that reports progress to this listener. */
  public VerifyOptions withListener(VerifyListener other) {
    return new VerifyOptions(depth, threads, topics, records, other);
  }
}
