package io.tidelog.metrics;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A broker's part in the continuous backup. Thread-safe. */
public interface BackupProbe {
  /** The first key of a DescribeConfigs request that carries a step of the backup's barrier. */
  String BARRIER = "tidelog.backup.barrier";

  /**
   * The backup as this broker knows it. Only the writer's values describe the store.
   *
   * @param writer the id of the broker that writes the backup, or -1
   * @param point the number of the newest restore point; 0 if none is known
   * @param ageMs since the last moment whose state that point has; -1 if none is known
   * @param isStale whether several intervals have passed without a point
   * @param error why no point can be written; empty if nothing fails, or only for a moment
   */
  record Status(int writer, long point, long ageMs, boolean isStale, String error) {}

  Status status();

  boolean isWriter();

  long uploadedBytes();

  long requests();

  /** Runs a step of the barrier for the writer. */
  CompletableFuture<List<String>> barrier(List<String> step);

  /** Completes when a restore point has all that is committed now. Only for the writer. */
  CompletableFuture<Void> runNow();
}
