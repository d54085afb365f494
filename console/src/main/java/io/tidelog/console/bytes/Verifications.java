package io.tidelog.console.bytes;

import io.tidelog.console.bytes.Verification.Status;
import io.tidelog.http.HttpException;
import io.tidelog.storage.ids.TopicPartition;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Consumer;

/** Runs one verification at a time and keeps the last results. Any thread. */
final class Verifications implements AutoCloseable {
  private static final int MAX_RESULTS = 16;

  private final Consumer<Runnable> starter;
  private final Map<Key, Status> results = new LinkedHashMap<>();
  private Key currentKey;
  private Verification current;
  private boolean isClosed;

  /** The id keeps a new topic from inheriting the result of a deleted one with its name. */
  record Key(TopicPartition partition, String topicId) {}

  /** Each verification gets a thread of its own. */
  Verifications() {
    this(task -> {
      Thread thread = new Thread(task, "tidelog-console-verify");
      thread.setDaemon(true);
      thread.start();
    });
  }

  Verifications(Consumer<Runnable> starter) {
    this.starter = starter;
  }

  synchronized Status status(Key key) {
    return key.equals(currentKey) ? current.status() : results.getOrDefault(key, Status.IDLE);
  }

  /** Starts a verification, unless one of this partition is running already. */
  synchronized Status start(InspectedLog log) {
    Key key = new Key(log.partition(), log.folder().topicId());
    if (isClosed) {
      throw HttpException.unavailable("The console is shutting down.");
    }
    if (current != null && current.status().state() == Verification.State.RUNNING) {
      if (key.equals(currentKey)) {
        return current.status();
      }
      throw HttpException.conflict("Another partition is being verified. Try again when it ends.");
    }
    if (current != null) {
      results.remove(currentKey);
      results.put(currentKey, current.status());
      if (results.size() > MAX_RESULTS) {
        results.remove(results.keySet().iterator().next());
      }
    }
    Verification next = new Verification(log);
    starter.accept(next);
    current = next;
    currentKey = key;
    return next.status();
  }

  synchronized Status cancel(Key key) {
    if (key.equals(currentKey)) {
      current.cancel();
    }
    return status(key);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    if (current != null) {
      current.cancel();
    }
  }
}
