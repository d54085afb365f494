package io.tidelog.storage.log.schedules;

import io.tidelog.storage.log.LogHost;
import io.tidelog.storage.log.PartitionLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A host without checkpoints or background work, so that only the steps use the log. */
final class IdleHost implements LogHost {
  final List<String> reports = new ArrayList<>();

  @Override
  public void repaired(String sentence) {
    reports.add(sentence);
  }

  @Override
  public void noticed(String sentence) {
    reports.add(sentence);
  }

  @Override
  public boolean takeKnownRoom(Path directory, int batchBytes) {
    return true;
  }

  @Override
  public void takeRoom(Path directory, int batchBytes) {}

  @Override
  public void saveStart(PartitionLog log) {}

  @Override
  public void saveRecoveryPoint(PartitionLog log) {}

  @Override
  public void flushed(Path directory, int segmentBytes) {}

  @Override
  public void cutting(PartitionLog log, long end) {}

  @Override
  public void later(long delayMs, Runnable work) {}
}
