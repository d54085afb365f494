package io.tidelog.log;

import io.tidelog.record.Codecs;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Supplier;

/**
 * A pool of batch validators. Each holds buffers and native codec state, so the pool grows only to
 * the peak number of concurrent appends, regardless of the number of logs.
 */
public final class Validations implements AutoCloseable {
  private final Supplier<Codecs> codecs;
  private final Deque<Validation> idle = new ConcurrentLinkedDeque<>();

  /**
   * @param codecs makes the codecs of one validator
   */
  public Validations(Supplier<Codecs> codecs) {
    this.codecs = codecs;
  }

  /** Borrows a validator for one append. Closing it returns it to the pool. */
  Validation borrow() {
    Validation validation = idle.pollLast();
    return validation != null ? validation : new Validation(this::giveBack, codecs.get());
  }

  private void giveBack(Validation validation) {
    // It may stay idle for ever, and its direct memory is also the memory for receiving requests.
    if (validation.isOversized()) {
      validation.free();
      return;
    }
    idle.addLast(validation);
  }

  /** Frees the native memory of the idle ones. */
  @Override
  public void close() {
    for (Validation each = idle.pollLast(); each != null; each = idle.pollLast()) {
      each.free();
    }
  }
}
