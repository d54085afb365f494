package io.tidelog.handler.config;

import io.tidelog.disk.GuardedBy;
import io.tidelog.storage.limit.Limit;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.NullMarked;

/**
 * Limits the private calls in progress, also those whose connection has closed. They share twice
 * the request memory, and a client may use three quarters of what the others leave. Thread-safe.
 */
@NullMarked
final class CallBudget {
  /** For each client and call, so that calls that wait for a disk keep no other call out. */
  static final int MAX_CALLS = 128;

  /** Large calls must not keep the nodes from comparing their clocks. */
  private static final long SMALL_BYTES = 64 << 10;

  private record Kind(String client, String call) {}

  private final Limit requestMemory;

  @GuardedBy("this")
  private final Map<Kind, Integer> calls = new HashMap<>();

  @GuardedBy("this")
  private final Map<String, Long> bytesByClient = new HashMap<>();

  @GuardedBy("this")
  private long totalBytes;

  CallBudget(Limit requestMemory) {
    this.requestMemory = requestMemory;
  }

  /**
   * Admits a call. The caller must release the claim once.
   *
   * @throws TimeoutException if the client has too many, so that it tries again
   */
  synchronized Claim admit(String client, String call) {
    Kind kind = new Kind(client, call);
    if (calls.getOrDefault(kind, 0) == MAX_CALLS) {
      throw new TimeoutException(
          "Rejected the call %s: a client may have %d of them in progress."
              .formatted(call, MAX_CALLS));
    }
    calls.merge(kind, 1, Integer::sum);
    return new Claim(kind);
  }

  private synchronized void add(Claim claim, long bytes) {
    double maxBytes = 2.0 * requestMemory.max();
    long own = bytesByClient.getOrDefault(claim.kind.client, 0L);
    long needed = claim.bytes + bytes;
    if (needed > SMALL_BYTES && own + bytes > 0.75 * (maxBytes - (totalBytes - own))) {
      String reason = requestMemory.reject("the call " + claim.kind.call, claim.kind.client);
      throw needed > 0.75 * maxBytes
          ? new PolicyViolationException(reason)
          : new TimeoutException(reason);
    }
    count(claim, bytes);
  }

  private synchronized void release(Claim claim) {
    count(claim, -claim.bytes);
    calls.computeIfPresent(claim.kind, (_, count) -> count == 1 ? null : count - 1);
  }

  private synchronized void count(Claim claim, long bytes) {
    claim.bytes += bytes;
    totalBytes += bytes;
    bytesByClient.merge(claim.kind.client, bytes, Long::sum);
    bytesByClient.remove(claim.kind.client, 0L);
  }

  /** The heap of one call. The budget guards it. */
  final class Claim {
    private final Kind kind;
    private long bytes;

    private Claim(Kind kind) {
      this.kind = kind;
    }

    /**
     * Adds heap that the call is about to hold.
     *
     * @throws TimeoutException if it does not fit now
     * @throws PolicyViolationException if the call can never fit
     */
    void add(long moreBytes) {
      CallBudget.this.add(this, moreBytes);
    }

    void release() {
      CallBudget.this.release(this);
    }
  }
}
