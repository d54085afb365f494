package io.tidelog.backup.write;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.objectstore.Content;
import io.tidelog.objectstore.MissingObjectException;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.StoredObject;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongFunction;

/** A store in memory whose calls fail: without effect, after it, or with an effect much later. */
final class FailingStore implements ObjectStore {
  enum Fault {
    NONE,
    REJECTED,
    RESPONSE_LOST,
    LATE
  }

  final NavigableMap<String, byte[]> objects;
  LongFunction<Fault> faults = call -> Fault.NONE;
  long calls;
  boolean isFull;
  boolean allowsRepairs;
  private final List<Runnable> late = new ArrayList<>();

  FailingStore(NavigableMap<String, byte[]> objects) {
    this.objects = objects;
  }

  synchronized void deliverLate() {
    late.forEach(Runnable::run);
    late.clear();
  }

  private synchronized void call(Runnable effect) throws IOException {
    Fault fault = faults.apply(calls++);
    if (fault == Fault.LATE) {
      late.add(effect);
    } else if (fault != Fault.REJECTED) {
      effect.run();
    }
    if (fault != Fault.NONE) {
      throw new IOException("injected");
    }
  }

  @Override
  public String location() {
    return "memory";
  }

  @Override
  public void put(String key, Content content) throws IOException {
    byte[] bytes = content.source().open().readAllBytes();
    if (isFull) {
      throw new IOException("injected");
    }
    if (key.endsWith("/progress")) {
      call(() -> objects.put(key, bytes)); // No point needs it.
      return;
    }
    if (allowsRepairs) {
      objects.remove(key);
    }
    call(() ->
        assertThat(Arrays.equals(objects.computeIfAbsent(key, absent -> bytes), bytes))
            .as("no object is replaced")
            .isTrue());
  }

  @Override
  public boolean putIfAbsent(String key, Content content) throws IOException {
    byte[] bytes = content.source().open().readAllBytes();
    AtomicBoolean isNew = new AtomicBoolean();
    call(() -> isNew.set(objects.putIfAbsent(key, bytes) == null));
    return isNew.get();
  }

  @Override
  public InputStream get(String key, long position, long maxBytes) throws IOException {
    call(() -> {});
    if (!objects.containsKey(key)) {
      throw new MissingObjectException(location(), key);
    }
    return new ByteArrayInputStream(objects.get(key), (int) position, (int) maxBytes);
  }

  @Override
  public List<StoredObject> list(String prefix, String afterKey, int limit) throws IOException {
    call(() -> {});
    return objects.tailMap(afterKey, false).entrySet().stream()
        .filter(one -> one.getKey().startsWith(prefix))
        .limit(limit)
        .map(one -> new StoredObject(one.getKey(), one.getValue().length, 0))
        .toList();
  }

  @Override
  public void delete(String key) throws IOException {
    call(() -> objects.remove(key));
  }

  @Override
  public void check() {}
}
