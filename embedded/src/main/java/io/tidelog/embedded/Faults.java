package io.tidelog.embedded;

import io.tidelog.embedded.bridge.Node;
import java.time.Duration;
import java.util.Objects;

/**
 * Injects faults into one broker. Thread-safe.
 *
 * <p>APIs and errors have the names of Kafka's protocol guide, such as {@code Produce} and {@code
 * NOT_ENOUGH_REPLICAS}; case and underscores do not matter. The faults of one API apply in the
 * order of the calls, one to each request, whichever client sends it.
 */
public final class Faults {
  private static final Duration MAX_DELAY = Duration.ofDays(1);

  private final Node node;

  Faults(Node node) {
    this.node = node;
  }

  /** Rejects the next requests of an API with this error, without executing them. */
  public Faults failNext(String api, int count, String error) {
    node.failNext(api, positive(count), Objects.requireNonNull(error, "error"));
    return this;
  }

  /** Like {@link #failNext(String, int, String)}, with the error's numeric code. */
  public Faults failNext(String api, int count, int errorCode) {
    return failNext(api, count, Integer.toString(errorCode));
  }

  /**
   * Executes the next requests of an API, and holds each response back. The delay is real time, up
   * to a day; advancing the clock does not shorten it.
   */
  public Faults delayNext(String api, int count, Duration delay) {
    if (delay.isNegative() || delay.compareTo(MAX_DELAY) > 0) {
      throw new IllegalArgumentException("Invalid delay " + delay + ": expected zero to one day.");
    }
    node.delayNext(api, positive(count), delay.toMillis());
    return this;
  }

  /**
   * Executes the next requests of an API, and closes the connection in place of each response. The
   * client cannot know that its request was executed.
   */
  public Faults dropNext(String api, int count) {
    node.dropNext(api, positive(count));
    return this;
  }

  /** Closes all client connections. Clients can connect again at once. */
  public Faults closeConnections() {
    node.closeConnections();
    return this;
  }

  /** Makes the broker's disk appear full until {@link #freeDisk}. The real disk is not filled. */
  public Faults fillDisk() {
    node.setDiskFull(true);
    return this;
  }

  /** Ends {@link #fillDisk}. The broker accepts writes when this returns. */
  public Faults freeDisk() {
    node.setDiskFull(false);
    return this;
  }

  /** How many of the requested errors, delays and drops have not met a request yet. */
  public long pending() {
    return node.pendingFaults();
  }

  /** Cancels the pending errors, delays and drops, and frees the disk. */
  public void clear() {
    node.clearFaults();
    node.setDiskFull(false);
  }

  private static int positive(int count) {
    if (count < 1) {
      throw new IllegalArgumentException("Invalid count " + count + ": expected 1 or more.");
    }
    return count;
  }
}
