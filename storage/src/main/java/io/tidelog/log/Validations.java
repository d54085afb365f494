package io.tidelog.log;

import io.tidelog.record.Codecs;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.function.Supplier;

/**
 * Batch validators to borrow. One keeps buffers and native codec states, so there are only as many
 * as appends ever ran at the same time, however many logs there are.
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

  /** A validator for one append; closing it gives it back. */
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
