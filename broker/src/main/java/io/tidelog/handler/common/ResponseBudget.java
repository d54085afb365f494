package io.tidelog.handler.common;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.storage.limit.Limit;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.BiFunction;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.utils.Utils;

/**
 * Limits the heap of responses that list stored state, until their connections count them. They
 * share half of the request memory. One response at a time may take up to three halves instead, so
 * that one always finishes. Thread-safe.
 */
public final class ResponseBudget {
  /** A row of a listing that shares its strings with the stored state. */
  public static final long ROW_BYTES = 48;

  /** Large responses must not keep a consumer from reading its offsets. */
  private static final long UNCOUNTED_BYTES = 16 << 10;

  private final Limit requestMemory;
  private long sharedBytes;

  /** Null while all responses fit the shared half. */
  private Claim large;

  public ResponseBudget(Limit requestMemory) {
    this.requestMemory = requestMemory;
  }

  /** What encoding adds to a row with this string, which it copies twice. */
  public static long encodingBytes(String text) {
    return text.isEmpty() ? 24 : 80 + 2L * Utils.utf8Length(text);
  }

  /** A handler that builds each response under a claim of its own. */
  public RequestHandler handler(
      BiFunction<Request, Claim, CompletableFuture<? extends ApiMessage>> build) {
    return (request, responder) -> {
      Claim claim = new Claim(request);
      CompletableFuture<?> unused =
          CompletableFuture.completedFuture(claim)
              .thenCompose(own -> build.apply(request, own))
              .whenComplete((body, failure) -> {
                if (failure == null) {
                  responder.complete(body);
                } else {
                  responder.fail(Errors.maybeUnwrapException(failure));
                }
              })
              .whenComplete((body, failure) -> claim.releaseOnLoop());
    };
  }

  /** The heap of one response. Its fields are guarded by the budget. */
  public final class Claim {
    private final Request request;
    private long bytes;

    private Claim(Request request) {
      this.request = request;
    }

    /**
     * Adds a part that the client can request again on its own.
     *
     * @return false if it does not fit now
     * @throws PolicyViolationException if it can never fit
     */
    public boolean tryAdd(long moreBytes) {
      requirePossible(moreBytes);
      synchronized (ResponseBudget.this) {
        long total = bytes + moreBytes;
        long others = sharedBytes - sharedPart();
        boolean isLarge = total > UNCOUNTED_BYTES && others + total > requestMemory.max() / 2;
        if (isImpossible(total) || (isLarge && large != null && large != this)) {
          return false;
        }
        if (isLarge) {
          large = this;
        }
        bytes = total;
        sharedBytes = others + sharedPart();
        return true;
      }
    }

    /** Adds to a coordinator's listing, or throws the error for the whole response. */
    public void add(long moreBytes) {
      synchronized (ResponseBudget.this) {
        requirePossible(bytes + moreBytes);
        if (!tryAdd(moreBytes)) {
          throw Errors.COORDINATOR_LOAD_IN_PROGRESS.exception();
        }
      }
    }

    private long sharedPart() {
      return large == this || bytes <= UNCOUNTED_BYTES ? 0 : bytes;
    }

    private boolean isImpossible(long total) {
      return total / 3 > requestMemory.max() / 2;
    }

    private void requirePossible(long total) {
      if (isImpossible(total)) {
        throw new PolicyViolationException(requestMemory.reject("the response to " + request));
      }
    }

    /** The loop hands the response to its connection first. */
    private void releaseOnLoop() {
      try {
        if (bytes > UNCOUNTED_BYTES) {
          request.loop().execute(this::release);
        }
      } catch (RejectedExecutionException stopped) {
        release();
      }
    }

    private void release() {
      synchronized (ResponseBudget.this) {
        sharedBytes -= sharedPart();
        if (large == this) {
          large = null;
        }
      }
    }
  }
}
