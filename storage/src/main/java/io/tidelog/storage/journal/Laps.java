package io.tidelog.storage.journal;

import io.tidelog.storage.ids.TopicPartition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * The rounds of a {@link Journal} that a replay would need, and the logs that have entries in them.
 *
 * @param previous the lap in the other file, until its logs have synced their segments
 */
@NullMarked
record Laps(Optional<Lap> previous, Lap current) {

  /** The rounds from one sequence on, in one file. Thread-safe. */
  static final class Lap {
    final long first;
    final Map<TopicPartition, JournaledLog> logs =
        Collections.synchronizedMap(new LinkedHashMap<>());

    Lap(long first) {
      this.first = first;
    }

    List<JournaledLog> unsynced() {
      return new ArrayList<>(logs.values()).stream().filter(JournaledLog::needsJournal).toList();
    }
  }

  /** For a journal that has no round yet. */
  Laps() {
    this(Optional.empty(), new Lap(1));
  }

  List<Lap> all() {
    return previous.isPresent() ? List.of(previous.get(), current) : List.of(current);
  }

  /** The sequence of the first round that a replay needs. */
  long oldest() {
    return previous.orElse(current).first;
  }

  boolean lists(TopicPartition partition) {
    return current.logs.containsKey(partition)
        || (previous.isPresent() && previous.get().logs.containsKey(partition));
  }

  /** Makes the current lap the previous one. */
  Laps next(long firstSequence) {
    return new Laps(Optional.of(current), new Lap(firstSequence));
  }

  Laps withoutPrevious() {
    return new Laps(Optional.empty(), current);
  }

  /** Adds the logs of the current lap to the previous one. */
  Laps merged() {
    previous.orElseThrow().logs.putAll(current.logs);
    return new Laps(previous, new Lap(current.first));
  }
}
