package io.tidelog.storage.store;

import io.tidelog.storage.compaction.Workspace;

/**
 * A store's compaction settings.
 *
 * @param schedule when compaction runs
 * @param threads log.cleaner.threads: how many logs are compacted concurrently
 * @param keyBytes log.cleaner.dedupe.buffer.size: offset map memory, for all threads together
 * @param keyLoad log.cleaner.io.buffer.load.factor: the offset map's maximum load factor
 * @param writeBytes log.cleaner.io.buffer.size: write buffer memory, for all threads together
 * @param maxBytesPerSecond log.cleaner.io.max.bytes.per.second: reads and writes together
 * @param backoffMs log.cleaner.backoff.ms: how long to wait when there is nothing to compact
 */
public record CleanerSettings(
    Schedule schedule,
    int threads,
    long keyBytes,
    double keyLoad,
    int writeBytes,
    double maxBytesPerSecond,
    long backoffMs) {
  private static final int LEAST_WRITE_BYTES = 4096;

  /** log.cleaner.enable. */
  public enum Schedule {
    /** Whenever a log is due. */
    WHEN_DUE,
    /** Only on request. */
    ON_REQUEST
  }

  public static final CleanerSettings DEFAULTS =
      new CleanerSettings(
          Schedule.WHEN_DUE, 1, 128L << 20, 0.9, 512 << 10, Double.MAX_VALUE, 15_000);

  /** Validates the settings. The offset map must have space for at least a few keys. */
  public CleanerSettings {
    if (threads < 1) {
      throw new IllegalArgumentException(
          "log.cleaner.threads is %d, expected 1 or more".formatted(threads));
    }
    if (!(maxBytesPerSecond > 0)) {
      throw new IllegalArgumentException(
          "log.cleaner.io.max.bytes.per.second is %s, expected more than 0"
              .formatted(maxBytesPerSecond));
    }
    limits(keyBytes, threads, keyLoad, writeBytes).requireRoom();
  }

  /** The buffer sizes of one cleaner thread. */
  public Workspace.Limits limits() {
    return limits(keyBytes, threads, keyLoad, writeBytes);
  }

  private static Workspace.Limits limits(
      long keyBytes, int threads, double keyLoad, int writeBytes) {
    return new Workspace.Limits(
        keyBytes / threads, keyLoad, Math.max(writeBytes / threads / 2, LEAST_WRITE_BYTES));
  }
}
