package io.tidelog.objectstore;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Finds the lasting failures of a store's calls. It follows each object by itself, because a store
 * may reject only some, such as those in an archive class. Thread-safe.
 */
public final class StoreWatch {
  private static final long LASTING_MS = 10_000;
  private static final long HANGING_MS = 20_000;

  /** About 1 MiB a second. */
  private static final long SLOWEST_BYTES_PER_MS = 1_000;

  private static final int MAX_FAILURES = 1_000;

  /** The kinds of calls. */
  public enum Call {
    READ("reads"),
    WRITE("uploads"),
    DELETE("deletions");

    private final String plural;

    Call(String plural) {
      this.plural = plural;
    }
  }

  /** One call of the store. */
  @FunctionalInterface
  public interface Work<T> {
    T run() throws IOException;
  }

  private record Key(Call call, Object subject) {}

  private record Failure(long firstMs, long lastMs, String message) {}

  private record Running(Call call, long beganMs, long allowedMs) {}

  private final LongSupplier elapsedMs;
  private final long forgetMs;
  private final Map<Key, Failure> failures = new LinkedHashMap<>();
  private final List<Running> running = new ArrayList<>();

  /**
   * @param retryMs the longest time after which its caller repeats a failed call
   */
  public StoreWatch(LongSupplier elapsedMs, long retryMs) {
    this.elapsedMs = elapsedMs;
    this.forgetMs = LASTING_MS + 2 * Math.min(retryMs, Integer.MAX_VALUE);
  }

  /** A missing or corrupt object is no failure of the store. */
  public <T> T run(Call call, Object subject, Work<T> work) throws IOException {
    return run(call, subject, 0, work);
  }

  /** For a call that sends this many bytes, and so may take longer. */
  public <T> T run(Call call, Object subject, long sentBytes, Work<T> work) throws IOException {
    Running began = begin(call, HANGING_MS + sentBytes / SLOWEST_BYTES_PER_MS);
    String failure = null;
    try {
      return work.run();
    } catch (IOException e) {
      failure = DamagedObjectException.isIn(e) ? null : describe(e);
      throw e;
    } finally {
      end(began, new Key(call, subject), failure);
    }
  }

  /** The JDK's exceptions for files often have only a path as their message. */
  public static String describe(Throwable failure) {
    return failure.getMessage() == null || failure instanceof FileSystemException
        ? failure.toString()
        : failure.getMessage();
  }

  private synchronized Running begin(Call call, long allowedMs) {
    Running began = new Running(call, elapsedMs.getAsLong(), allowedMs);
    running.add(began);
    return began;
  }

  private synchronized void end(Running call, Key key, String failure) {
    running.remove(call);
    long nowMs = elapsedMs.getAsLong();
    Failure last = failures.remove(key);
    if (failure != null) {
      boolean continues = last != null && call.beganMs - last.lastMs < forgetMs;
      failures.put(key, new Failure(continues ? last.firstMs : call.beganMs, nowMs, failure));
      if (failures.size() > MAX_FAILURES) {
        failures.remove(failures.keySet().iterator().next());
      }
    }
  }

  /** What fails, in the store's own words, or what hangs. */
  public synchronized Optional<String> failure() {
    long nowMs = elapsedMs.getAsLong();
    Map<Call, String> lasting = new EnumMap<>(Call.class);
    failures.forEach((key, one) -> {
      if (one.lastMs - one.firstMs >= LASTING_MS && nowMs - one.lastMs < forgetMs) {
        lasting.putIfAbsent(key.call, key.call.plural + " fail: " + one.message);
      }
    });
    if (!lasting.isEmpty()) {
      return Optional.of(String.join("; ", lasting.values()));
    }
    return running.stream()
        .filter(one -> nowMs - one.beganMs >= one.allowedMs)
        .findFirst()
        .map(one ->
            "%s have not finished for %d s"
                .formatted(one.call.plural, (nowMs - one.beganMs) / 1000));
  }
}
