package io.tidelog.tiered.read;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;

/** Ends a read that would wait for another thread's download. It is repeated after that. */
final class Retry extends RuntimeException {
  private static final long serialVersionUID = 1L;
  private static final ThreadLocal<Boolean> IS_POSSIBLE = ThreadLocal.withInitial(() -> false);

  final transient CompletableFuture<?> after;

  Retry(CompletableFuture<?> after) {
    super(null, null, false, false);
    this.after = after;
  }

  /** Whether this thread's caller repeats the read. */
  static boolean isPossible() {
    return IS_POSSIBLE.get();
  }

  static <T> T allowedIn(Callable<T> work) throws Exception {
    IS_POSSIBLE.set(true);
    try {
      return work.call();
    } finally {
      IS_POSSIBLE.remove();
    }
  }
}
