package io.tidelog.library;

import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.runtime.QueuedLogger;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;

/**
 * A directory of named logs in Kafka's format. It is locked while it is open. Afterwards {@code
 * tidelog serve} can serve each log as a topic. No record is deleted except by a log's {@link
 * LogOptions} or by {@link Log#deleteBefore}.
 *
 * <pre>{@code
 * try (var directory = LogDirectory.open("data")) {
 *   directory.log("orders").append("order-1", "2 books");
 *   directory.log("orders").readFrom(0).forEach(System.out::println);
 * }
 * }</pre>
 *
 * <p>Thread-safe.
 */
public final class LogDirectory implements Closeable {
  private static final QueuedLogger LOG = new QueuedLogger(LogDirectory.class);
  private static final int BACKGROUND_THREADS = 3;

  private final Directory directory;

  private LogDirectory(Directory directory) {
    this.directory = directory;
  }

  /** Like {@link #open(Path)}. */
  public static LogDirectory open(String path) throws IOException {
    return open(Path.of(path));
  }

  /**
   * Opens a directory, and creates it if it is missing. An append returns when it is on disk. A
   * node of a Kafka cluster opens as with {@link #openReadOnly(Path)}.
   *
   * @throws io.tidelog.disk.DiskLockedException if a broker or another program has it open
   * @throws IOException if it cannot be read, or a broker left it without a clean shutdown
   */
  public static LogDirectory open(Path path) throws IOException {
    return open(path, Durability.FSYNC);
  }

  /**
   * Like {@link #open(Path)}, with a choice of what has happened when an append returns.
   *
   * @param durability with {@code PAGE_CACHE}, a power failure can lose the records since the last
   *     {@link Log#flush}
   */
  public static LogDirectory open(Path path, Durability durability) throws IOException {
    return open(
        path,
        durability,
        new Surroundings(
            new NioDisk(),
            InstantSource.system(),
            new SplittableRandom(),
            ThreadScheduler.start(BACKGROUND_THREADS, LOG::error),
            LogDirectory::report));
  }

  /**
   * Like {@link #open(Path, Durability)}, with the given disk, clock, randomness and scheduler.
   *
   * @param around its scheduler is closed with the directory, and also if opening fails. Its events
   *     are reported under locks, so their listener must not use the directory.
   */
  public static LogDirectory open(Path path, Durability durability, Surroundings around)
      throws IOException {
    try {
      if (Handover.isKafkaReplica(around.disk(), path.toAbsolutePath())) {
        String why = "Kafka may have other replicas of its partitions, which must stay equal";
        Directory replica =
            new ReadOnlyDirectory(
                around.disk(), path.toAbsolutePath(), Isolation.READ_COMMITTED, why);
        around.scheduler().close();
        return new LogDirectory(replica);
      }
      // A program that passes its own clock may move it, and expects no wait.
      boolean checksClock = around.clock().equals(InstantSource.system());
      return new LogDirectory(
          new WritableDirectory(path.toAbsolutePath(), durability, around, checksClock));
    } catch (IOException | RuntimeException e) {
      around.scheduler().close();
      throw e;
    } finally {
      LOG.flush();
    }
  }

  /** Like {@link #openReadOnly(Path)}. */
  public static LogDirectory openReadOnly(String path) throws IOException {
    return openReadOnly(Path.of(path));
  }

  /**
   * Opens a data directory of the library, of Tidelog or of Kafka to read its committed records. It
   * holds no lock, starts no thread and changes no byte, so a broker may be running there, or may
   * have crashed. Each log ends where it did during this call. It throws if a power cut has left
   * acknowledged records only in a broker's journal.
   *
   * <p>A read throws {@link java.nio.file.NoSuchFileException} if a broker has since deleted or
   * compacted its segment. In a loop or a stream, that is the cause of an {@link
   * java.io.UncheckedIOException}.
   */
  public static LogDirectory openReadOnly(Path path) throws IOException {
    return openReadOnly(path, Isolation.READ_COMMITTED);
  }

  /** Like {@link #openReadOnly(Path)}, with a choice to read aborted and open transactions too. */
  public static LogDirectory openReadOnly(Path path, Isolation isolation) throws IOException {
    return openReadOnly(new NioDisk(), path.toAbsolutePath(), isolation);
  }

  static LogDirectory openReadOnly(Disk disk, Path path, Isolation isolation) throws IOException {
    Objects.requireNonNull(isolation, "isolation");
    return new LogDirectory(
        new ReadOnlyDirectory(disk, path, isolation, "it was opened read-only"));
  }

  private static void report(StoreEvents.Kind kind, String message) {
    System.Logger.Level level =
        switch (kind) {
          // The caller of an append hears of a full disk, without the broker's words for it.
          case DELETED, COMPACTED, FULL -> System.Logger.Level.DEBUG;
          default -> System.Logger.Level.WARNING;
        };
    LOG.log(level, message);
  }

  /**
   * Returns the log with this name, after creating it durably if it is missing. For a broker's
   * topic this is partition 0. A log keeps its stored options, and without any it deletes nothing.
   *
   * @param name 1 to 249 of the characters a-z, A-Z, 0-9, dot, underscore and dash; it must not
   *     start with two underscores
   * @throws IllegalArgumentException if the name is invalid, or differs from an existing one only
   *     in dots and underscores
   */
  public Log log(String name) throws IOException {
    Optional<Log> found = find(name, 0);
    return found.isPresent() ? found.get() : directory.create(new TopicPartition(name, 0));
  }

  /**
   * Like {@link #log(String)}, and durably replaces the log's options. They apply to the records
   * that it already has too, and become topic configs when a broker serves the directory.
   *
   * @throws IllegalArgumentException if the codec's jar is missing, or the log is to be compacted
   *     but has a record without a key, or a broker's topic has several partitions or a remote
   *     store
   */
  public Log log(String name, LogOptions options) throws IOException {
    return directory.writable().log(name, options);
  }

  /**
   * Durably deletes a log with its options and cursors, and returns whether it existed. Its readers
   * and writers then throw {@link IllegalStateException}. It first waits for a {@link #snapshot}
   * that has yet to copy the log.
   *
   * @throws IOException if a broker has served the log. The library cannot change the broker's list
   *     of topics.
   */
  public boolean delete(String name) throws IOException {
    return directory.writable().delete(name);
  }

  /**
   * Returns an existing log. Only a broker's topics have partitions other than 0.
   *
   * @throws IllegalArgumentException if the name is invalid
   */
  public Optional<Log> find(String name, int partition) {
    return directory.find(name, partition);
  }

  /** All logs by name and partition, without the broker's internal topics. */
  public List<Log> logs() {
    return directory.logs();
  }

  /**
   * Durably copies all logs, with their options and cursors, to a directory that is empty or
   * missing. The copy has all logs as they were at one moment during this call. Appends, retention
   * and compaction continue, but the space of a deleted segment is freed only when its log is
   * copied.
   *
   * @throws IOException if the target is not empty, or the copy fails. An unfinished copy cannot be
   *     opened; delete it.
   */
  public void snapshot(Path target) throws IOException {
    Path absolute = target.toAbsolutePath();
    beginSnapshot().writeTo(absolute);
  }

  Snapshot beginSnapshot() throws IOException {
    return directory.writable().beginSnapshot();
  }

  /**
   * Makes all records durable and unlocks the directory. Readers that wait throw {@link
   * IllegalStateException}. It returns when the callbacks of all asynchronous appends have run,
   * unless one of them is the caller or takes more than five seconds. A second call has no effect.
   */
  @Override
  public void close() throws IOException {
    try {
      directory.close();
    } finally {
      LOG.flush();
    }
  }
}
