package io.tidelog.broker;

import io.tidelog.disk.Internal;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/** The components that startup has opened. They are closed in reverse order. */
@Internal
public final class Parts implements Closeable {
  private final Deque<Closeable> opened = new ArrayDeque<>();

  /** Registers a component and returns it. */
  public <T extends Closeable> T add(T part) {
    opened.push(part);
    return part;
  }

  /** Closes every component, even if one fails. */
  @Override
  public void close() throws IOException {
    IOException failure = null;
    while (!opened.isEmpty()) {
      try {
        opened.pop().close();
      } catch (IOException | RuntimeException e) {
        IOException here = e instanceof IOException io ? io : new IOException(e);
        if (failure == null) {
          failure = here;
        } else {
          failure.addSuppressed(here);
        }
      }
    }
    if (failure != null) {
      throw failure;
    }
  }
}
