package io.tidelog.broker.node;

import io.tidelog.feature.NodeFeature.Phase;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Map;

/**
 * The components that startup has opened. They are closed by phase, and in reverse order within a
 * phase.
 */
public final class Parts implements Closeable {
  private final Map<Phase, Deque<Closeable>> phases = new EnumMap<>(Phase.class);

  /** Registers a component for the last phase, and returns it. */
  public <T extends Closeable> T add(T part) {
    return add(Phase.STORAGE, part);
  }

  <T extends Closeable> T add(Phase phase, T part) {
    phases.putIfAbsent(phase, new ArrayDeque<>());
    phases.get(phase).push(part);
    return part;
  }

  /** Closes every component, even if one fails. */
  @Override
  public void close() throws IOException {
    IOException failure = null;
    for (Deque<Closeable> opened : phases.values()) {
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
    }
    if (failure != null) {
      throw failure;
    }
  }
}
