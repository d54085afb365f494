package io.tidelog.disk;

import java.nio.ByteBuffer;
import org.jspecify.annotations.NullMarked;

/**
 * A read-only memory map of a file, for any number of threads.
 *
 * <p>A read of a closed map throws {@link IllegalStateException}. A read of a page that was
 * truncated, or that the disk cannot deliver, returns an arbitrary value, and the JVM throws {@link
 * InternalError} at some later point. So a reader calls {@link #throwPendingFault} before it uses a
 * value.
 */
@NullMarked
public interface FileMap extends AutoCloseable {
  /** The mapped bytes. Threads share the buffer, so they must use absolute positions. */
  ByteBuffer bytes();

  /** Throws the {@link InternalError} of this thread's earlier reads, if one has failed. */
  void throwPendingFault();

  /** Unmaps the file. Call it once. */
  @Override
  void close();
}
