package io.tidelog.storage.store;

import io.tidelog.storage.log.FinalFlush;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.runtime.ParallelWork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.NullMarked;

/** Syncs many logs at once, so that startup and shutdown do not wait for each fsync in turn. */
@NullMarked
record BulkSyncs(Surroundings around, int recoveryThreads) {
  /** Threads that overlap the fsyncs of creating or closing partitions; more gain little. */
  private static final int MOST_WAITING_THREADS = 8;

  SharedSync sharedSync() {
    return new SharedSync(around.disk(), around.platform(), recoveryThreads);
  }

  /** A single recovery thread gives tests a deterministic order of disk calls. */
  int waitingThreads(int partitions) {
    return recoveryThreads == 1 ? 1 : Math.min(partitions, MOST_WAITING_THREADS);
  }

  /** Closes all logs in parallel, even if some fail. */
  void close(Collection<PartitionLog> logs) throws IOException {
    List<FinalFlush> changed = new ArrayList<>();
    for (PartitionLog log : logs) {
      FinalFlush flush = new FinalFlush(log);
      if (flush.isNeeded()) {
        changed.add(flush);
      }
    }
    sharedSync().attempt(changed, FinalFlush.SAVED_SYNCS);
    changed.removeIf(flush -> !flush.isNeeded());
    new SharedSync(around.disk(), around.platform(), waitingThreads(changed.size()))
        .attemptWithFsyncs(changed);
    Queue<IOException> failures = new ConcurrentLinkedQueue<>();
    try (ParallelWork work = ParallelWork.start(around.platform(), waitingThreads(logs.size()))) {
      for (PartitionLog log : logs) {
        work.add(() -> {
          try {
            log.close();
          } catch (IOException e) {
            failures.add(e);
          }
        });
      }
    }
    if (!failures.isEmpty()) {
      throw failures.remove();
    }
  }

  void flushUnsynced(Collection<PartitionLog> logs) throws IOException {
    // A killed process leaves records in the page cache, and a single node has committed them.
    List<PartitionLog> unsynced =
        logs.stream()
            .filter(log -> !log.isClosed() && !log.isReplica() && log.syncs().awaitsSync())
            .toList();
    try (ParallelWork work =
        ParallelWork.start(around.platform(), waitingThreads(unsynced.size()))) {
      for (PartitionLog log : unsynced) {
        work.add(log.syncs()::flushHere);
      }
    }
  }
}
