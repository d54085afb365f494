package io.tidelog.storage.append;

import io.tidelog.record.Codecs;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.function.Supplier;
import java.util.jar.JarFile;

/**
 * A pool of batch validators. Each holds buffers and native codec state, so the pool grows only to
 * the peak number of concurrent appends, regardless of the number of logs. A thread looks in its
 * own slot first, so busy threads share no memory here.
 */
public final class Validations implements AutoCloseable {
  /** Each slot has its own cache lines. */
  private static final int SLOT_DISTANCE = 32;

  private final int slots = Math.max(16, 2 * Runtime.getRuntime().availableProcessors());
  private final AtomicReferenceArray<Validation> idle =
      new AtomicReferenceArray<>(slots * SLOT_DISTANCE);
  private final Supplier<Codecs> codecs;

  /** zstd-jni's classes for Java 22 link their functions for a quarter of a second. */
  private final AtomicBoolean isZstdQuick =
      new AtomicBoolean(JarFile.runtimeVersion().feature() < 22);

  /**
   * @param codecs makes the codecs of one validator
   */
  public Validations(Supplier<Codecs> codecs) {
    this.codecs = codecs;
  }

  /** Borrows a validator for one append. Closing it returns it to the pool. */
  public Validation borrow() {
    Validation validation = poll();
    return validation != null
        ? validation
        : new Validation(this::giveBack, codecs.get(), isZstdQuick);
  }

  private Validation poll() {
    for (int step = 0; step < slots; step++) {
      int index = indexOf(step);
      Validation validation = idle.get(index);
      if (validation != null && idle.compareAndSet(index, validation, null)) {
        return validation;
      }
    }
    return null;
  }

  private void giveBack(Validation validation) {
    // It may stay idle for ever, and its direct memory is also the memory for receiving requests.
    if (validation.isOversized() || !offer(validation)) {
      validation.free();
    }
  }

  private boolean offer(Validation validation) {
    for (int step = 0; step < slots; step++) {
      int index = indexOf(step);
      if (idle.get(index) == null && idle.compareAndSet(index, null, validation)) {
        return true;
      }
    }
    return false;
  }

  /** The loops of a listener have consecutive ids, and so different slots. */
  private int indexOf(int step) {
    return (int) ((Thread.currentThread().threadId() + step) % slots) * SLOT_DISTANCE;
  }

  /** Frees the native memory of the idle ones. */
  @Override
  public void close() {
    for (Validation each = poll(); each != null; each = poll()) {
      each.free();
    }
  }
}
