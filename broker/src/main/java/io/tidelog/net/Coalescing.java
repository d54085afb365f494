package io.tidelog.net;

/**
 * Decides how long a loop pauses between two rounds, so that pipelined requests share a wake-up,
 * their socket calls and a file write. Only the loop's thread may use it.
 *
 * <p>Rounds start at least an interval apart. The interval grows while requests arrive quickly and
 * every client has room for more requests in flight. It is halved after a round in which a client
 * may have been waiting for the loop. So clients that send one request at a time keep it at zero,
 * and a loop whose rounds are longer than the interval never pauses.
 */
final class Coalescing {
  /** A larger request gains nothing, and its socket buffer may be full. */
  static final int MAX_REQUEST_BYTES = 128 << 10;

  private static final int STEPS = 32;

  /** A shorter pause costs more than it saves. */
  private static final long MIN_PAUSE_NANOS = 20_000;

  private final long maxIntervalNanos;
  private long intervalNanos;
  private int requests;
  private boolean mayHaveDelayedClient;

  /** When the first request of this round started, and that of the last round with requests. */
  private long startNanos;

  private long lastStartNanos;

  /** How many requests one connection has recently sent in a single round. */
  static final class Depth {
    /** A depth is remembered for this many rounds of its connection, and at most twice as many. */
    private static final int ROUNDS = 512;

    private long round = -1;
    private int requests;
    private int rounds;
    private int recent;
    private int earlier;

    /** Counts a request. Returns whether the client is known to keep more than that in flight. */
    private boolean count(long inRound) {
      if (inRound != round) {
        round = inRound;
        requests = 0;
        if (++rounds == ROUNDS) {
          rounds = 0;
          earlier = recent;
          recent = 0;
        }
      }
      requests++;
      recent = Math.max(recent, requests);
      return requests < Math.max(recent, earlier);
    }
  }

  /**
   * @param maxIntervalNanos 0 for a loop that never pauses
   */
  Coalescing(long maxIntervalNanos) {
    this.maxIntervalNanos = maxIntervalNanos;
  }

  /** Counts a request of the connection that has this depth. */
  void started(Depth depth, long round, int sizeBytes, long nowNanos) {
    if (requests++ == 0) {
      startNanos = nowNanos;
    }
    mayHaveDelayedClient |= !depth.count(round) || sizeBytes > MAX_REQUEST_BYTES;
  }

  /** Returns how long the loop may pause before the next round, or 0. */
  long endRound(long nowNanos) {
    if (requests == 0) {
      return 0;
    }
    // A pause is worth it only if it collects at least two requests.
    boolean isFrequent = startNanos - lastStartNanos <= requests * (maxIntervalNanos / 2);
    intervalNanos =
        isFrequent && !mayHaveDelayedClient
            ? Math.min(maxIntervalNanos, intervalNanos + maxIntervalNanos / STEPS)
            : intervalNanos / 2;
    lastStartNanos = startNanos;
    requests = 0;
    mayHaveDelayedClient = false;
    long pauseNanos = intervalNanos - (nowNanos - startNanos);
    return pauseNanos < MIN_PAUSE_NANOS ? 0 : pauseNanos;
  }
}
