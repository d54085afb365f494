package io.tidelog.storage.store;

import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * Finds the data directory of a partition. A new one goes to the requested directory, or to the one
 * with the fewest partitions. Offline directories get none, and cordoned or full ones only if there
 * is no other.
 */
final class Placing {
  private static final int MOST_WISHES = 10_000;

  private final List<DataDirectory> directories;
  private final Map<TopicPartition, DataDirectory> wishes =
      new LinkedHashMap<>() {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<TopicPartition, DataDirectory> eldest) {
          return size() > MOST_WISHES;
        }
      };

  private volatile Predicate<Path> isCordoned = directory -> false;

  Placing(List<DataDirectory> directories) {
    this.directories = directories;
  }

  void cordon(Predicate<Path> isCordoned) {
    this.isCordoned = isCordoned;
  }

  /** The data directory that holds a log. */
  DataDirectory of(PartitionLog log) {
    return at(log.directory().getParent());
  }

  /**
   * The directory with this path.
   *
   * @throws IllegalArgumentException if there is none
   */
  DataDirectory at(Path path) {
    for (DataDirectory directory : directories) {
      if (directory.path().equals(path)) {
        return directory;
      }
    }
    throw new IllegalArgumentException(path + " is not a data directory of this store");
  }

  /** Records the requested directory of a future partition. Evicts the oldest request if full. */
  void wish(TopicPartition partition, DataDirectory directory) {
    synchronized (wishes) {
      wishes.remove(partition);
      wishes.put(partition, directory);
    }
  }

  private DataDirectory takeWish(TopicPartition partition) {
    synchronized (wishes) {
      return wishes.remove(partition);
    }
  }

  /** Starts placing a group of new partitions. */
  Round round(DiskSpace space) throws IOException {
    List<DataDirectory> online = DataDirectory.online(directories);
    if (online.isEmpty()) {
      throw new IOException("All data directories are offline");
    }
    List<DataDirectory> allowed = avoiding(isCordoned, online);
    Map<DataDirectory, Integer> counts = new HashMap<>();
    // Counting takes time linear in the partitions, and one directory leaves no choice.
    allowed.forEach(
        directory -> counts.put(directory, allowed.size() == 1 ? 0 : directory.logs().size()));
    return new Round(avoiding(space::isFull, allowed), counts);
  }

  private static List<DataDirectory> avoiding(Predicate<Path> isAvoided, List<DataDirectory> all) {
    List<DataDirectory> others =
        all.stream().filter(directory -> !isAvoided.test(directory.path())).toList();
    return others.isEmpty() ? all : others;
  }

  /** Counts the partitions of each directory, including those placed in this round. */
  final class Round {
    private final Map<DataDirectory, Integer> counts;
    private final List<DataDirectory> choices;

    private Round(List<DataDirectory> choices, Map<DataDirectory, Integer> counts) {
      this.choices = choices;
      this.counts = counts;
    }

    /** Chooses the data directory for the next partition. */
    Path next(TopicPartition partition) {
      DataDirectory wished = takeWish(partition);
      DataDirectory chosen =
          counts.containsKey(wished)
              ? wished
              : Collections.min(choices, (a, b) -> counts.get(a).compareTo(counts.get(b)));
      counts.merge(chosen, 1, Integer::sum);
      return chosen.path();
    }
  }
}
