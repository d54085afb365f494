package io.tidelog.storage.store;

import io.tidelog.disk.DiskFullException;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.journal.Journal;
import io.tidelog.storage.journal.JournalCounts;
import io.tidelog.storage.journal.JournalFiles;
import io.tidelog.storage.journal.JournalReplay;
import io.tidelog.storage.log.SyncService;
import io.tidelog.storage.runtime.Scheduler;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.NullMarked;

/**
 * The journals of a store's data directories: their replay at startup, their use, and their end.
 */
@NullMarked
public final class Journals {
  private final Surroundings around;
  private final List<DataDirectory> directories;
  private final SyncService syncService;

  /** Those of the last run, until the logs are recovered. */
  private volatile Map<Path, JournalReplay> replays = Map.of();

  /** The directories whose journal has records that a log lacks. */
  private final Set<Path> lacking = ConcurrentHashMap.newKeySet();

  private volatile Map<Path, Journal> journals = Map.of();

  Journals(Surroundings around, List<DataDirectory> directories, SyncService syncService) {
    this.around = around;
    this.directories = directories;
    this.syncService = syncService;
  }

  // ---- Startup

  /** Comes before anything else reads or changes a log. */
  void replay(int threads) throws IOException {
    Map<Path, JournalReplay> all = new LinkedHashMap<>();
    for (DataDirectory directory : directories) {
      JournalReplay replay = replay(directory, threads);
      all.put(directory.path(), replay);
      replay
          .damage()
          .ifPresent(damage ->
              tell(
                  "%s, so each log in %s may lack its last acknowledged records"
                      .formatted(damage, directory.path())));
      replay
          .conflicts()
          .values()
          .forEach(why -> tell(why + ", so the journal was not replayed there"));
      if (!replay.restored().isEmpty()) {
        tell(
            "The journal in %s has restored the last records of %d logs"
                .formatted(directory.path(), replay.restored().size()));
      }
    }
    replays = all;
  }

  private JournalReplay replay(DataDirectory directory, int threads) throws IOException {
    try {
      return JournalReplay.run(filesOf(directory), around.platform(), threads);
    } catch (DiskFullException full) {
      tell(
          "The journal in %s needs free space to restore acknowledged records. Do not delete %s*"
              .formatted(directory.path(), JournalFiles.PREFIX));
      throw full;
    }
  }

  private void tell(String sentence) {
    around.events().happened(StoreEvents.Kind.REPAIRED, sentence);
  }

  private JournalFiles filesOf(DataDirectory directory) {
    return new JournalFiles(around.disk(), directory.path());
  }

  /** Whether a log that is being recovered may end before records that a journal acknowledged. */
  boolean endsEarly(Path folder, TopicPartition partition, long end) {
    boolean endsEarly = false;
    for (Map.Entry<Path, JournalReplay> replay : replays.entrySet()) {
      boolean isUnknown =
          replay.getValue().damage().isPresent() && folder.startsWith(replay.getKey());
      // Of every directory, because an operator may have moved the log since the crash.
      if (isUnknown || end < replay.getValue().journaledEnd(partition)) {
        lacking.add(replay.getKey());
        endsEarly = true;
      }
    }
    return endsEarly && !partition.equals(TopicPartition.METADATA);
  }

  /** Call it when the logs are recovered, and before the first append. */
  void endReplay() throws IOException {
    for (Map.Entry<Path, JournalReplay> each : replays.entrySet()) {
      JournalReplay replay = each.getValue();
      Optional<String> suffix = Optional.empty();
      if (replay.damage().isPresent()
          || !replay.conflicts().isEmpty()
          || lacking.contains(each.getKey())) {
        suffix = Optional.of("." + around.clock().millis() + JournalFiles.KEPT_SUFFIX);
        tell(
            "The journal in %s could not restore all logs, and `tidelog health` names those that no replica completes. Accept their loss with `tidelog cluster give-up --all`. Any files of the journal are kept as %s*%s"
                .formatted(each.getKey(), JournalFiles.PREFIX, suffix.get()));
      }
      replay.finish(suffix);
      try {
        new JournalFiles(around.disk(), each.getKey()).removeIfUnused();
      } catch (DiskFullException _) {
        // The next journal or a clean shutdown does that.
      }
    }
    replays = Map.of();
  }

  // ---- Use

  /**
   * Lets the logs share their syncs from now on. A broker calls it once.
   *
   * @param maxFileBytes the limit of each of a journal's two files
   * @param periodMs a lap lasts that long at most, and an unused journal is then removed
   */
  public void use(int maxFileBytes, long periodMs) {
    Map<Path, Journal> all = new LinkedHashMap<>();
    for (DataDirectory directory : DataDirectory.online(directories)) {
      Path path = directory.path();
      all.put(path, new Journal(filesOf(directory), new Host(path), maxFileBytes));
    }
    journals = all;
    around.scheduler().every(periodMs, () -> all.values().forEach(Journal::endPeriod));
  }

  Optional<Journal> of(Path dataDirectory) {
    return Optional.ofNullable(journals.get(dataDirectory));
  }

  /** By data directory. */
  public Map<Path, JournalCounts> counts() {
    Map<Path, JournalCounts> counts = new TreeMap<>();
    journals.forEach((path, journal) -> counts.put(path, journal.counts()));
    return counts;
  }

  /** Adds how long the current rounds have been pending. */
  void addPendingMs(Map<Path, Long> pendingMs) {
    journals.forEach((path, journal) ->
        journal
            .busySinceMs()
            .ifPresent(sinceMs -> pendingMs.merge(path, around.elapsedMs() - sinceMs, Math::max)));
  }

  /** Keeps the entries of deleted logs out of new logs of the same names. */
  void beforeCreation(Collection<TopicPartition> partitions) throws IOException {
    for (Journal journal : online()) {
      journal.voidEntries(partitions);
    }
  }

  private List<Journal> online() {
    return DataDirectory.online(directories).stream()
        .flatMap(directory -> of(directory.path()).stream())
        .toList();
  }

  // ---- Shutdown

  /** For a clean shutdown, after the logs are closed. */
  void remove() throws IOException {
    for (DataDirectory directory : DataDirectory.online(directories)) {
      Optional<Journal> journal = of(directory.path());
      if (journal.isPresent()) {
        journal.get().remove();
      } else {
        filesOf(directory).removeIfUnused();
      }
    }
  }

  /** Leaves the files for the next startup. */
  void close(Path dataDirectory) {
    of(dataDirectory).ifPresent(Journal::close);
  }

  private final class Host implements Journal.Host {
    private final Path directory;

    Host(Path directory) {
      this.directory = directory;
    }

    @Override
    public Scheduler scheduler() {
      return around.scheduler();
    }

    @Override
    public long elapsedMs() {
      return around.elapsedMs();
    }

    @Override
    public long randomId() {
      return around.random().nextLong();
    }

    @Override
    public void awaited(long begunMs) {
      syncService.awaited(directory, begunMs);
    }

    @Override
    public void noticed(String sentence) {
      around.events().happened(StoreEvents.Kind.FAILED, sentence);
    }
  }
}
