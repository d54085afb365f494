package io.tidelog.storage.journal;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskLockedException;
import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/**
 * What a crash has left in the journal of a directory, for programs that read the directory without
 * starting it. Its invariant: <b>whoever would miss an acknowledged record gets an error.</b>
 *
 * <p>The segments of a running broker have every record, and so do those of a killed one. Only a
 * power cut takes some. Finding that out reads the journal, so do it once for a directory.
 */
@NullMarked
public final class LeftJournal {
  private final Path directory;

  /** Empty if there is no journal, or if a broker uses it. */
  private final Optional<JournalReplay> replay;

  private LeftJournal(Path directory, Optional<JournalReplay> replay) {
    this.directory = directory;
    this.replay = replay;
  }

  /** Changes nothing. */
  public static LeftJournal in(Disk disk, Path directory) throws IOException {
    JournalFiles files = new JournalFiles(disk, directory);
    if (!files.exist() || isInUse(disk, directory)) {
      return new LeftJournal(directory, Optional.empty());
    }
    return new LeftJournal(directory, Optional.of(JournalReplay.look(files)));
  }

  /** Whether a broker or the library has a data directory open. */
  public static boolean isInUse(Disk disk, Path directory) {
    Path lock = directory.resolve(".lock");
    if (!disk.exists(lock)) {
      return false;
    }
    try {
      disk.lock(lock).close();
      return false;
    } catch (DiskLockedException _) {
      return true;
    } catch (IOException _) {
      return false; // Nobody has it, or this user may not even read it.
    }
  }

  /** What is wrong, if the journal is corrupt, missing or foreign. */
  public Optional<String> damage() {
    return replay.flatMap(JournalReplay::damage);
  }

  /** For a reader of all logs. */
  public void requireNothingMissing() throws IOException {
    require(_ -> true, JournalReplay::restored);
  }

  /** For a reader of one log. */
  public void requireNothingMissing(TopicPartition partition) throws IOException {
    require(partition::equals, JournalReplay::restored);
  }

  /** For a reader that replays the journal in memory. */
  public void requireReplayable() throws IOException {
    require(_ -> true, _ -> Set.of());
  }

  private void require(
      Predicate<TopicPartition> isRead, Function<JournalReplay, Set<TopicPartition>> lacking)
      throws IOException {
    if (replay.isEmpty()) {
      return;
    }
    if (damage().isPresent()) {
      throw rejection(
          "The logs in %s may lack their last acknowledged records: %s."
              .formatted(directory, damage().get()));
    }
    SortedSet<TopicPartition> missed = new TreeSet<>(lacking.apply(replay.get()));
    missed.addAll(replay.get().conflicts().keySet());
    missed.removeIf(isRead.negate());
    if (!missed.isEmpty()) {
      throw rejection(
          "After a power cut, only the journal in %s has the last acknowledged records of %s."
              .formatted(directory, describe(missed)));
    }
  }

  private IOException rejection(String sentence) {
    return new IOException(
        "%s Start the broker on it, or run `tidelog repair --apply %s`."
            .formatted(sentence, directory));
  }

  /** Names the first of some logs, and counts the others. */
  public static String describe(SortedSet<TopicPartition> logs) {
    return logs.first() + (logs.size() == 1 ? "" : " and %d more".formatted(logs.size() - 1));
  }
}
