package io.tidelog.store;

import io.tidelog.checkpoint.TopicPartition;
import io.tidelog.log.PartitionLog;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the data directory of a partition. A new one goes to the requested directory, or to the one
 * with the fewest partitions. Offline directories get none, and full ones only if all are full.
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

  Placing(List<DataDirectory> directories) {
    this.directories = directories;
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
    List<DataDirectory> free = online.stream().filter(each -> !space.isFull(each.path())).toList();
    Map<DataDirectory, Integer> counts = new HashMap<>();
    // Counting takes time linear in the partitions, and one directory leaves no choice.
    online.forEach(
        directory -> counts.put(directory, online.size() == 1 ? 0 : directory.logs().size()));
    return new Round(free.isEmpty() ? online : free, counts);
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
