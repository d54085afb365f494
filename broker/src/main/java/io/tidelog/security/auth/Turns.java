package io.tidelog.security.auth;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Supplier;
import org.jspecify.annotations.NullMarked;

/**
 * Queues that take turns, in rounds. Each has one turn in a round, and a new queue waits for the
 * next round, so no queue starves. Within a round the newest goes first: when more clients connect
 * than can be served within their timeout, the oldest are about to leave. Not thread-safe.
 */
@NullMarked
final class Turns<K, Q> {
  private final Supplier<Q> newQueue;
  private final SequencedMap<K, Q> thisRound = new LinkedHashMap<>();
  private final SequencedMap<K, Q> nextRound = new LinkedHashMap<>();

  Turns(Supplier<Q> newQueue) {
    this.newQueue = newQueue;
  }

  /** The queue of this key, which is added if there is none. */
  Q of(K key) {
    Q queue = thisRound.get(key);
    return queue != null ? queue : nextRound.computeIfAbsent(key, _ -> newQueue.get());
  }

  /** The queue whose turn it is. There must be one. */
  Q next() {
    if (thisRound.isEmpty()) {
      thisRound.putAll(nextRound);
      nextRound.clear();
    }
    Map.Entry<K, Q> turn = thisRound.pollLastEntry();
    nextRound.putFirst(turn.getKey(), turn.getValue());
    return turn.getValue();
  }

  void remove(K key) {
    thisRound.remove(key);
    nextRound.remove(key);
  }

  boolean isEmpty() {
    return thisRound.isEmpty() && nextRound.isEmpty();
  }
}
