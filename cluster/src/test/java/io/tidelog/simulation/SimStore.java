package io.tidelog.simulation;

import io.tidelog.objectstore.Content;
import io.tidelog.objectstore.MissingObjectException;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.StoredObject;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * The bucket of a simulated cluster. It fails, hangs, loses responses and applies requests late.
 */
final class SimStore implements ObjectStore {
  /** A request that has timed out has no effect after this. */
  static final int MAX_LATE_MS = 1000;

  final NavigableMap<String, byte[]> objects = new TreeMap<>();
  final Map<String, Long> putMs = new HashMap<>();
  boolean isFlaky;
  long downUntilMs;

  private final Events events;

  /** The other events run inside a call that hangs, so there is one at a time. */
  private boolean isHanging;

  SimStore(Events events) {
    this.events = events;
  }

  @Override
  public String location() {
    return "sim://bucket";
  }

  @Override
  public void put(String key, Content content) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    content.digest(part -> {
      byte[] copy = new byte[part.remaining()];
      part.get(copy);
      bytes.writeBytes(copy);
    });
    change(() -> {
      objects.put(key, bytes.toByteArray());
      putMs.put(key, events.nowMs());
    });
  }

  @Override
  public void delete(String key) throws IOException {
    change(() -> objects.remove(key));
    events.count("object deleted");
  }

  private void change(Runnable effect) throws IOException {
    arrive(true);
    if (has(2)) {
      events.count("store: late request");
      events.after(events.random.nextInt(MAX_LATE_MS), effect);
      throw new IOException("The request timed out");
    }
    effect.run();
    if (has(2)) {
      events.count("store: lost response");
      throw new IOException("The connection was reset");
    }
  }

  @Override
  public InputStream get(String key, long position, long maxBytes) throws IOException {
    arrive(key.endsWith(".log")); // Readers of the others wait for each other, on this one thread.
    byte[] bytes = objects.get(key);
    if (bytes == null) {
      throw new MissingObjectException(location(), key);
    }
    events.count("object read");
    int from = (int) Math.min(position, bytes.length);
    return new ByteArrayInputStream(bytes, from, (int) Math.min(maxBytes, bytes.length - from));
  }

  private void arrive(boolean mayHang) throws IOException {
    BrokerProcess caller = events.current;
    boolean isDown = events.nowMs() < downUntilMs;
    if (mayHang && !isHanging && caller.isAlive() && (isDown ? events.percent(30) : has(2))) {
      events.count("store: hang");
      isHanging = true;
      try {
        caller.await(new CompletableFuture<Void>(), events.random.nextInt(100, 2500));
      } catch (TimeoutException | ExecutionException | InterruptedException over) {
        // The request goes on.
      } finally {
        isHanging = false;
      }
    }
    if (isDown || !caller.isAlive() || has(2)) {
      events.count("store: error");
      throw new IOException("503 Service Unavailable");
    }
  }

  private boolean has(int percent) {
    return isFlaky && events.percent(percent);
  }

  @Override
  public boolean putIfAbsent(String key, Content content) {
    throw new UnsupportedOperationException();
  }

  @Override
  public List<StoredObject> list(String prefix, String afterKey, int limit) {
    throw new UnsupportedOperationException();
  }

  @Override
  public void check() {
    throw new UnsupportedOperationException();
  }
}
