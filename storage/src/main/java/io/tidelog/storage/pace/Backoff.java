package io.tidelog.storage.pace;

/** The pauses between the attempts at one task. Each is twice the last. Not thread-safe. */
public final class Backoff {
  private final long firstMs;
  private long pauseMs;

  public Backoff(long firstMs) {
    this.firstMs = firstMs;
    this.pauseMs = firstMs;
  }

  /** Returns the next pause, which is at most this long. */
  public long nextMs(long maxMs) {
    long currentMs = Math.min(pauseMs, maxMs);
    pauseMs = 2 * currentMs;
    return currentMs;
  }

  /** Whether the next pause is the first one. */
  public boolean isAtStart() {
    return pauseMs == firstMs;
  }

  /** Starts again with the first pause, after a success. */
  public void reset() {
    pauseMs = firstMs;
  }
}
