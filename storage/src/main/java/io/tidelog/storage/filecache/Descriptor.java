package io.tidelog.storage.filecache;

import io.tidelog.disk.DiskFile;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * An open file in a cache. The cache has one reference, and each call in progress has another, so
 * nobody closes the file during a call or waits for one. Its creator has acquired it.
 */
@NullMarked
public final class Descriptor extends ClockCache.Entry {
  private final AtomicInteger references = new AtomicInteger(2);
  private final Consumer<IOException> failedEviction;
  private @Nullable DiskFile file;

  /**
   * @param failedEviction receives the error if the cache fails to close the file
   */
  public Descriptor(DiskFile file, Consumer<IOException> failedEviction) {
    this.file = file;
    this.failedEviction = failedEviction;
  }

  /** The caller must hold a reference. */
  public DiskFile file() {
    return Objects.requireNonNull(file);
  }

  public boolean tryAcquire() {
    for (int now = references.get(); now > 0; now = references.get()) {
      if (references.compareAndSet(now, now + 1)) {
        touch();
        return true;
      }
    }
    return false;
  }

  public void release() throws IOException {
    if (references.decrementAndGet() == 0) {
      closeFile();
    }
  }

  public boolean isOpen() {
    return references.get() > 0;
  }

  private void closeFile() throws IOException {
    DiskFile closing = file();
    file = null;
    closing.close();
  }

  @Override
  int weight() {
    return 1;
  }

  @Override
  boolean tryEvict() {
    return references.compareAndSet(1, 0);
  }

  @Override
  void free() {
    try {
      closeFile();
    } catch (IOException e) {
      failedEviction.accept(e);
    }
  }
}
