package io.tidelog.net;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Bounds the heap that a broker's unfinished logins hold, which anybody can start. It closes other
 * logins to admit a new one, so that idle connections cannot lock clients out. Thread-safe.
 */
public final class PendingLogins {
  /**
   * An unfinished TLS handshake holds up to about 110 KiB, of which 50 are the buffers of Kafka's
   * layer.
   */
  static final int MAX_LOGINS = 1000;

  static final long MAX_BYTES = 16 << 20;

  /** An unfinished login. */
  interface Pending {
    /** Closes its connection soon. Called on any loop. */
    void evict(String reason);
  }

  /** The bytes of SASL messages that each login has received, the oldest login first. */
  private final Map<Pending, Long> bytesByLogin = new LinkedHashMap<>();

  private long totalBytes;

  synchronized void add(Pending login) {
    bytesByLogin.putIfAbsent(login, 0L);
    if (bytesByLogin.size() > MAX_LOGINS) {
      evict(
          bytesByLogin.keySet().iterator().next(),
          "it is the oldest of more than " + MAX_LOGINS + " unfinished logins");
    }
  }

  synchronized void received(Pending login, int bytes) {
    if (bytesByLogin.computeIfPresent(login, (same, before) -> before + bytes) != null) {
      totalBytes += bytes;
    }
    while (totalBytes > MAX_BYTES) {
      evict(
          Collections.max(bytesByLogin.entrySet(), Map.Entry.comparingByValue()).getKey(),
          "unfinished logins hold more than " + MAX_BYTES + " bytes, and this one holds the most");
    }
  }

  synchronized void remove(Pending login) {
    Long bytes = bytesByLogin.remove(login);
    totalBytes -= bytes == null ? 0 : bytes;
  }

  private void evict(Pending login, String reason) {
    remove(login);
    login.evict(reason);
  }
}
