package io.tidelog.net;

import java.util.HashSet;
import java.util.Set;

/**
 * Whether one loop has lately had a request up to some size, from a connection that is still open.
 * Only the loop's thread may use this.
 */
final class RecentRequests {
  private final int maxBytes;
  private final int maxLargerInARow;

  /** The open connections that have sent one since the last long run of larger requests. */
  private final Set<Connection> senders = new HashSet<>();

  private int largerInARow;

  RecentRequests(int maxBytes, int maxLargerInARow) {
    this.maxBytes = maxBytes;
    this.maxLargerInARow = maxLargerInARow;
  }

  /** True for a new loop, which knows nothing about its clients yet. */
  boolean exist() {
    return largerInARow <= maxLargerInARow;
  }

  void started(Connection connection, int sizeBytes) {
    if (sizeBytes <= maxBytes) {
      largerInARow = 0;
      senders.add(connection);
    } else if (exist() && ++largerInARow > maxLargerInARow) {
      senders.clear();
    }
  }

  void closed(Connection connection) {
    if (senders.remove(connection) && senders.isEmpty()) {
      largerInARow = maxLargerInARow + 1;
    }
  }
}
