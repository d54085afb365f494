package io.tidelog.storage.store;

import io.tidelog.disk.Disk;
import io.tidelog.disk.FileSystemSync;
import io.tidelog.storage.log.FinalFlush;
import io.tidelog.storage.log.StagedWrite;
import io.tidelog.storage.runtime.ParallelWork;
import io.tidelog.storage.runtime.Platform;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Collectors;

/**
 * Makes the writes of many partitions durable with two syncs of the file system, if the disk
 * supports that. It reports no error, because a failed sync may concern another program's file. A
 * write that did not reach {@link StagedWrite#synced} is left to its owner's fsyncs, which do.
 *
 * <p>On its own, a partition takes two fsyncs to create and nine to close after a write. With
 * thousands of partitions, those decide how long CreateTopics and a clean shutdown take. Records
 * still get an fsync through their own descriptor, so that a failed write is reported for its
 * partition.
 *
 * @param threads how many threads write
 */
record SharedSync(Disk disk, Platform platform, int threads) {

  @FunctionalInterface
  private interface Step<W> {
    void run(W write) throws IOException;
  }

  /** Runs as many of the writes as it can; each saves this many fsyncs. */
  void attempt(Collection<? extends StagedWrite> writes, int savedSyncsEach) {
    Map<Path, List<StagedWrite>> byDataDirectory =
        writes.stream()
            .collect(
                Collectors.groupingBy(
                    write -> write.directory().getParent(),
                    LinkedHashMap::new,
                    Collectors.toList()));
    for (Map.Entry<Path, List<StagedWrite>> group : byDataDirectory.entrySet()) {
      Optional<FileSystemSync> opened =
          disk.openFileSystem(group.getKey(), savedSyncsEach * group.getValue().size());
      if (opened.isPresent()) {
        try (FileSystemSync fileSystem = opened.get()) {
          run(group.getValue(), fileSystem);
        } catch (IOException leftToTheOwners) {
          // See the class comment.
        }
      }
    }
  }

  /**
   * The same steps with an fsync of each file. All partitions finish a step before the next, so a
   * file system with a journal commits their names together.
   */
  void attemptWithFsyncs(Collection<FinalFlush> flushes) throws IOException {
    Collection<FinalFlush> written = passing(flushes, FinalFlush::write);
    Collection<FinalFlush> synced = passing(written, FinalFlush::syncFiles);
    passing(passing(synced, FinalFlush::rename), FinalFlush::syncDirectory);
  }

  private void run(List<StagedWrite> writes, FileSystemSync fileSystem) throws IOException {
    Collection<StagedWrite> written =
        passing(
            writes,
            write -> {
              if (!fileSystem.covers(write.directory())) {
                throw new IOException(write.directory() + " is on another file system");
              }
              write.write();
            });
    fileSystem.sync();
    Collection<StagedWrite> renamed = passing(written, StagedWrite::rename);
    fileSystem.sync();
    for (StagedWrite write : renamed) {
      write.synced();
    }
  }

  private <W> Collection<W> passing(Collection<W> writes, Step<W> step) throws IOException {
    Queue<W> passed = new ConcurrentLinkedQueue<>();
    try (ParallelWork work = ParallelWork.start(platform, Math.min(threads, writes.size()))) {
      for (W write : writes) {
        work.add(() -> {
          try {
            step.run(write);
            passed.add(write);
          } catch (IOException leftToItsOwner) {
            // See the class comment.
          }
        });
      }
    }
    return passed;
  }
}
