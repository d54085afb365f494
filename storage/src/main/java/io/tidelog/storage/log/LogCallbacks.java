package io.tidelog.storage.log;

import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/**
 * The calls that pass the whole log to its {@link LogHost} or its listeners. The parts of a log
 * make them here, so they need not know {@link PartitionLog}.
 */
@NullMarked
record LogCallbacks(PartitionLog log, LogHost host, ListenerSet<LogListener> listeners) {
  void saveStart() throws IOException {
    host.saveStart(log);
  }

  void saveRecoveryPoint() throws IOException {
    host.saveRecoveryPoint(log);
  }

  void lowerSavedRecoveryPoint() throws IOException {
    host.saveRecoveryPoint(log, 0);
  }

  void beforeTruncation(long end) throws IOException {
    host.cutting(log, end);
  }

  boolean allowsGaps() {
    return host.allowsGaps(log);
  }

  void notifyListeners() {
    List<LogListener> all = listeners.snapshot();
    for (int i = 0; i < all.size(); i++) {
      all.get(i).moved(log);
    }
  }
}
