package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A registry on a log. Thread-safe. Its invariants:
 *
 * <ol>
 *   <li>The state comes from committed records alone, so all nodes that have read up to the same
 *       offset agree.
 *   <li>A read sees every write that was acknowledged before it began.
 *   <li>A write is decided on all records that the log has, and appended in the same leader epoch.
 *   <li>No id is given twice: see {@link Subjects}, and {@link #lastIdOf} for a log that has lost
 *       its end.
 *   <li>The id, text and GUID of a stored version never change. {@link VersionSearch} finds it
 *       again.
 *   <li>Nothing is written while another registry may be writing, or after a loss that nobody has
 *       accepted.
 * </ol>
 */
public final class SchemaStore {
  private static final Logger LOG = LoggerFactory.getLogger(SchemaStore.class);

  /** A restore, a take-over or a detected copy raises the leader epoch by at least this. */
  private static final int EPOCHS_OF_RESTORE = 1000;

  private static final String HOW_TO_TAKE_OVER =
      " If no other registry writes this topic any more, run `tidelog schemas take-over`.";

  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(15);
  private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private final SchemaLog log;
  private final SchemaHeap heap;
  private final Level defaultLevel;
  private final LongSupplier nanoTime;
  private final Object writing = new Object();

  /** Null until the first read. */
  private volatile Loaded loaded;

  private volatile boolean isClosed;

  /**
   * @param end when it began to be read; null without a topic
   * @param firstEnd of the topic when this process first read it
   * @param lostLastId that of the records which were lost, or deleted with their topic, while this
   *     process ran
   */
  private record Loaded(Subjects subjects, SchemaLog.End end, long firstEnd, long lostLastId) {}

  public SchemaStore(SchemaLog log, SchemaHeap heap, Level defaultLevel, LongSupplier nanoTime) {
    this.heap = heap;
    this.log = log;
    this.defaultLevel = defaultLevel;
    this.nanoTime = nanoTime;
  }

  public String clusterId() {
    return retrying(log::clusterId);
  }

  /** What has been read so far; empty before the first read. */
  public Optional<View> known(Predicate<String> mayRead) {
    return Optional.ofNullable(loaded).map(last -> new View(last.subjects, defaultLevel, mayRead));
  }

  /** Waits a while for a leader. */
  public View current(Predicate<String> mayRead) {
    return retrying(() -> new View(catchUp(), defaultLevel, mayRead));
  }

  /** One attempt to read to the end of the log. */
  public Subjects catchUp() throws IOException {
    return load().subjects;
  }

  private Loaded load() throws IOException {
    Loaded before = loaded;
    long readBefore = before == null ? 0 : before.subjects.next();
    SchemaLog.End end = log.end().orElse(null);
    if (before != null
        && isSameLog(before.end, end)
        && (end == null || end.offset() == readBefore)) {
      heap.use(before.subjects.weight()); // Lookups add hashes.
      return before;
    }
    synchronized (this) {
      Loaded last = loaded;
      if (last != before) {
        end = log.end().orElse(null); // The other thread may have seen a later epoch.
      }
      // After an election the log may have been truncated. In a gap, compaction may have removed a
      // deletion.
      if (last == null
          || !isSameLog(last.end, end)
          || (end != null
              && ((last == before && end.offset() < readBefore)
                  || !read(last.subjects, end, false)))) {
        Subjects subjects = new Subjects();
        if (end != null) {
          read(subjects, end, true);
        }
        boolean isSameTopic =
            last != null
                && last.end != null
                && end != null
                && last.end.topicId().equals(end.topicId());
        if (last != null) {
          subjects.ambiguous.addAll(last.subjects.ambiguous);
        }
        loaded =
            new Loaded(
                subjects,
                end,
                isSameTopic ? last.firstEnd : last == null ? subjects.next() : 0,
                last == null ? 0 : Math.max(last.lostLastId, last.subjects.maxId()));
      }
      heap.use(loaded.subjects.weight());
      return loaded;
    }
  }

  private static boolean isSameLog(SchemaLog.End one, SchemaLog.End other) {
    return one == null || other == null
        ? one == other
        : one.topicId().equals(other.topicId()) && one.leaderEpoch() == other.leaderEpoch();
  }

  /** Returns false at a gap that it may not pass. */
  private boolean read(Subjects subjects, SchemaLog.End end, boolean passesGaps)
      throws IOException {
    String writer = writerOf(end);
    while (subjects.next() < end.offset()) {
      if (subjects.weight() > heap.loadableBytes()) {
        throw new IOException("its schemas take more than a third of the heap; raise TIDELOG_HEAP");
      }
      long from = subjects.next();
      long next =
          log.read(
              from,
              entry -> {
                if (entry.offset() == subjects.next()
                    || (passesGaps && entry.offset() > subjects.next())) {
                  subjects.apply(entry, writer.equals(entry.writer()));
                }
              });
      if (next <= from) {
        throw new IOException("the leader returned no record at offset " + from);
      } else if (next > subjects.next() && !passesGaps) {
        return false;
      }
      subjects.skipTo(next);
    }
    return true;
  }

  private String writerOf(SchemaLog.End end) {
    return end.topicId() + "/" + log.name();
  }

  /**
   * A log that was restored, or copied from another topic, may lack ids that clients still have.
   */
  private long lastIdOf(Loaded now) {
    long lastId = Math.max(now.lostLastId, now.subjects.lastId());
    if (now.end == null) {
      return lastId;
    }
    long epochs = (long) now.end.leaderEpoch() - Math.max(0, now.subjects.lastLeaderEpoch());
    boolean isCopy =
        now.subjects.markWriter() != null
            && !now.subjects.markWriter().startsWith(now.end.topicId());
    // What is skipped beyond the unknown ids separates two restores of one copy. Negative: no skip.
    long extra = Math.max(epochs - EPOCHS_OF_RESTORE, log.ageOfCopyS().orElse(isCopy ? 0 : -1));
    return extra < 0 ? lastId : lastId + Subjects.UNKNOWN_IDS + extra;
  }

  /**
   * Carries a change out, here or at the leader, and returns the response.
   *
   * @param mayRead of the subjects that a schema refers to
   */
  public JsonNode change(Change change, Predicate<String> mayRead) {
    JsonNode[] attempted = new JsonNode[1];
    return retrying(() -> {
      try {
        // Most requests name a schema that exists, or are invalid. They need not wait for the
        // leader.
        Decision trial = new Decision(new View(catchUp(), defaultLevel, mayRead), change, 0, heap);
        if (trial.records.isEmpty()) {
          return trial.response;
        }
        // The leader may have started after a loss that this process has seen.
        Loaded now = loaded;
        Change sent = change.takesOver() ? change.withLastId(now.lostLastId) : change;
        if (!change.takesOver()) {
          reject(whyLost(now));
        }
        try {
          Optional<JsonNode> response = log.elsewhere(sent);
          return response.isPresent() ? response.get() : decide(sent);
        } catch (IOException mayHaveHappened) {
          attempted[0] = trial.response;
          throw mayHaveHappened;
        }
      } catch (RegistryException e) {
        if (attempted[0] != null && e.status() == 404 && change.kind() != Change.Kind.REGISTER) {
          return attempted[0]; // The earlier attempt has deleted it.
        }
        throw e;
      }
    });
  }

  /** One attempt, on the process that decides. */
  public JsonNode decide(Change change) throws IOException {
    synchronized (writing) {
      SchemaLog.Appender appender = log.beginWrite();
      Loaded now = load();
      if (now.end == null) {
        throw new IOException("the topic does not exist");
      }
      if (!change.takesOver()) {
        reject(whyReadOnly(now));
      }
      if (now.subjects.foreignOffset() >= 0) {
        now = takeOver(now, appender, change.takesOver());
      }
      Decision decision =
          new Decision(
              new View(now.subjects, defaultLevel, subject -> true),
              change,
              Math.max(lastIdOf(now), change.takesOver() ? change.version() : 0),
              heap);
      if (!decision.records.isEmpty()) {
        append(now, decision.records, decision.lastId, appender);
        LOG.info(
            "Schema registry: {} {}{} by {}",
            change.kind(),
            change.subject().isEmpty() ? "(global)" : change.subject(),
            change.kind() == Change.Kind.REGISTER
                ? " version "
                    + decision.response.get("version")
                    + " with id "
                    + decision.response.get("id")
                : " " + decision.response,
            change.user());
      }
      return decision.response;
    }
  }

  /**
   * Claims the topic with a mark alone. If two registries do that at once, each sees the other's.
   */
  private Loaded takeOver(Loaded now, SchemaLog.Appender appender, boolean isForced)
      throws IOException {
    List<String> groups = isForced ? List.of() : log.groupsOfRegistries();
    if (!groups.isEmpty()) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED,
          "This registry serves only reads, because another one is running in the consumer group %s. Stop that one."
                  .formatted(groups.get(0))
              + HOW_TO_TAKE_OVER);
    }
    return append(now, List.of(), lastIdOf(now), appender);
  }

  private Loaded append(
      Loaded now,
      List<Map.Entry<String, JsonNode>> records,
      long lastId,
      SchemaLog.Appender appender)
      throws IOException {
    JsonNode mark = Nodes.object().put("maxId", lastId).put("since", now.subjects.next());
    appender.append(
        Stream.concat(records.stream(), Stream.of(Map.entry(Key.MARK.text(), mark)))
            .map(one ->
                new SchemaLog.Entry(
                    -1,
                    -1,
                    one.getKey().getBytes(StandardCharsets.UTF_8),
                    one.getValue() == null
                        ? null
                        : one.getValue().toString().getBytes(StandardCharsets.UTF_8),
                    writerOf(now.end)))
            .toList());
    Loaded after = load();
    if (after.end == null || after.subjects.foreignOffset() >= 0) {
      throw new RegistryException(
          RegistryException.UNAVAILABLE,
          "Another program changed the registry's topic during this write, so its result is in doubt.");
    }
    if (log.ageOfCopyS().isPresent()) {
      log.skippedIdsOfOriginal();
    }
    return after;
  }

  private static void reject(Optional<String> why) {
    if (why.isPresent()) {
      throw new RegistryException(
          RegistryException.NOT_PERMITTED, "This registry serves only reads: " + why.get());
    }
  }

  /** Why writes are rejected, as of the last read. */
  public Optional<String> whyReadOnly() throws IOException {
    return loaded == null ? Optional.empty() : whyReadOnly(loaded);
  }

  private Optional<String> whyReadOnly(Loaded now) throws IOException {
    if (whyLost(now).isPresent() || now.end == null) {
      return whyLost(now);
    } else if (now.subjects.foreignOffset() >= now.firstEnd) {
      return Optional.of(
          "another program has written offset %d of its topic since startup."
                  .formatted(now.subjects.foreignOffset())
              + HOW_TO_TAKE_OVER);
    }
    return log.whyUnsafe();
  }

  private static Optional<String> whyLost(Loaded now) {
    return now.lostLastId <= now.subjects.maxId()
        ? Optional.empty()
        : Optional.of(
            "its topic was deleted or truncated, and lacks schemas with ids up to %d. Restore the topic if you can, and then run `tidelog schemas take-over`. A restart before that would give these ids again."
                .formatted(now.lostLastId));
  }

  private interface Attempt<T> {
    T run() throws IOException;
  }

  private <T> T retrying(Attempt<T> attempt) {
    long startNanos = nanoTime.getAsLong();
    while (true) {
      try {
        return attempt.run();
      } catch (IOException e) {
        if (isClosed || nanoTime.getAsLong() - startNanos > PATIENCE_NANOS) {
          throw new RegistryException(
              RegistryException.UNAVAILABLE,
              "The registry's topic is not available: " + e.getMessage());
        }
        LockSupport.parkNanos(RETRY_NANOS);
      }
    }
  }

  /** Ends the retries. */
  public void close() {
    isClosed = true;
  }
}
