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

  /** The directory that a log lies in. */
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

  /** Remembers where a partition is to be created; the oldest wish goes when there are too many. */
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

  /** Places some partitions one after another. */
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

  /** Knows how many partitions each directory holds, with those that it has placed. */
  final class Round {
    private final Map<DataDirectory, Integer> counts;
    private final List<DataDirectory> choices;

    private Round(List<DataDirectory> choices, Map<DataDirectory, Integer> counts) {
      this.choices = choices;
      this.counts = counts;
    }

    /** The data directory for the next one. */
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
