package io.tidelog.storage.store;

import io.tidelog.storage.checkpoint.PartitionFolder;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.LogClosedException;
import io.tidelog.storage.log.LogSurroundings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.move.Relocation;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.Throttle;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Moves one partition to another data directory. Its copy grows step by step in the background; the
 * last step switches the log to it.
 *
 * <p>The directories are renamed in this order, each durably before the next. So at most one is
 * live, and after a power failure their names show how far the move got ({@link InterruptedMoves}):
 *
 * <ol>
 *   <li>The copy, {@code <partition>.<id>-future}, is complete, and the checkpoints of its
 *       directory name the partition.
 *   <li>The old directory becomes {@code <partition>.<id>-delete}, with the same id.
 *   <li>The copy becomes {@code <partition>}.
 * </ol>
 *
 * <p>The metadata log follows the disk: it is updated last, and again at startup. Kafka does not
 * know this use of the id. If it starts first after a power cut between the two renames, it finds
 * the partition empty.
 */
final class LogMove {
  /** A paused move notices a new limit or its cancellation after this time. */
  private static final long MAX_PAUSE_MS = 200;

  private static final long LAST_STEP_BYTES = 1 << 20;

  private final Surroundings around;
  private final LogSurroundings logSurroundings;
  private final Placing placing;
  private final CleanOffsets cleanOffsets;
  private final Throttle throttle;
  private final PartitionLog log;
  private final DataDirectory target;
  private final Runnable moved;
  private final Consumer<LogMove> ended;
  private final String uniqueId;
  private final Path copy;
  private volatile boolean isCancelled;
  private volatile Relocation relocation;
  private boolean isCopyNeeded;

  /**
   * @param moved runs when the log has moved
   * @param ended runs at the end, whatever the outcome
   */
  LogMove(
      Surroundings around,
      LogSurroundings logSurroundings,
      Placing placing,
      CleanOffsets cleanOffsets,
      Throttle throttle,
      PartitionLog log,
      DataDirectory target,
      Runnable moved,
      Consumer<LogMove> ended) {
    this.around = around;
    this.logSurroundings = logSurroundings;
    this.placing = placing;
    this.cleanOffsets = cleanOffsets;
    this.throttle = throttle;
    this.log = log;
    this.target = target;
    this.moved = moved;
    this.ended = ended;
    this.uniqueId = "%016x%016x".formatted(around.random().nextLong(), around.random().nextLong());
    this.copy =
        target
            .path()
            .resolve(
                PartitionFolder.nameAside(
                    log.topicPartition(), PartitionFolder.State.FUTURE, uniqueId));
  }

  /** Starts the move in the background. */
  void start() {
    around.scheduler().lane(Scheduler.Lane.MOVES).execute(this::step);
  }

  /** Whether this move is for the partition and is not cancelled. */
  boolean isOf(TopicPartition partition) {
    return !isCancelled && log.topicPartition().equals(partition);
  }

  boolean isCancelled() {
    return isCancelled;
  }

  boolean goesTo(DataDirectory directory) {
    return target == directory;
  }

  /** Returns the move's progress. */
  MovingLog progress() {
    Relocation copying = relocation;
    Relocation.Progress now =
        copying == null ? new Relocation.Progress(0, log.view().start()) : copying.progress();
    return new MovingLog(
        log.topicPartition(),
        target.path(),
        now.copiedBytes(),
        Math.max(0, log.view().end() - now.copiedTo()));
  }

  /**
   * Cancels the move. If the final switch is in progress, waits for it, so on return the log has
   * either moved or will stay where it is.
   */
  synchronized void cancel() {
    isCancelled = true;
  }

  private void step() {
    long delayMs = throttle.delayMs();
    if (delayMs > 0 && !isCancelled && !log.isClosed()) {
      around
          .scheduler()
          .lane(Scheduler.Lane.MOVES)
          .after(Math.min(delayMs, MAX_PAUSE_MS), this::step);
      return;
    }
    boolean isOnItsWay = false;
    boolean hasArrived = false;
    try {
      isOnItsWay = !isCancelled && copySome();
      hasArrived = !isOnItsWay && arrive();
    } catch (LogClosedException deletedOrFailed) {
      // There is nothing to move.
    } catch (IOException e) {
      tell("could not be moved to " + target.path() + ": " + e.getMessage());
    } finally {
      if (!isOnItsWay) {
        end();
      }
    }
    if (isOnItsWay) {
      start();
    }
    if (hasArrived) {
      moved.run();
    }
  }

  /** Whether there is more to copy. */
  private boolean copySome() throws IOException {
    if (relocation == null) {
      relocation = Relocation.begin(log, logSurroundings, copy);
      // The last step blocks appends and cannot pause, so its bytes count in advance.
      throttle.record(Math.min(log.sizeBytes(), LAST_STEP_BYTES));
      return true;
    }
    long before = relocation.progress().copiedBytes();
    boolean isNearlyDone = relocation.copyPiece();
    throttle.record(Math.max(0, relocation.progress().copiedBytes() - before));
    return !isNearlyDone;
  }

  private synchronized boolean arrive() throws IOException {
    if (isCancelled) {
      return false;
    }
    DataDirectory source = placing.of(log);
    Path aside =
        source
            .path()
            .resolve(
                PartitionFolder.nameAside(
                    log.topicPartition(), PartitionFolder.State.DELETED, uniqueId));
    try {
      relocation.finish(new Renames(source, aside));
    } catch (IOException | RuntimeException e) {
      if (!isCopyNeeded) {
        target.expectNoMore(log);
      }
      throw e;
    }
    target.expectNoMore(log);
    source.forgetRemoved();
    cleanOffsets.save();
    around
        .scheduler()
        .after(
            log.settings().fileDeleteDelayMs(), () -> DeletedFolder.removeQuietly(around, aside));
    return true;
  }

  /** Renames the directories; see the class comment. */
  private final class Renames implements Relocation.Renaming {
    private final DataDirectory source;
    private final Path aside;

    Renames(DataDirectory source, Path aside) {
      this.source = source;
      this.aside = aside;
    }

    @Override
    public void prepare() throws IOException {
      target.expect(log);
      target.saveRecoveryPoints();
      target.saveStarts();
    }

    @Override
    public Path carryOut() throws IOException {
      isCopyNeeded = true;
      around.disk().rename(log.directory(), aside);
      around.disk().syncDirectory(source.path());
      Path live = target.path().resolve(log.topicPartition().folderName());
      around.disk().rename(copy, live);
      around.disk().syncDirectory(target.path());
      return live;
    }
  }

  /** Releases the move's resources. No step may be running. */
  void end() {
    ended.accept(this);
    try {
      if (relocation != null) {
        relocation.close();
      }
    } catch (IOException e) {
      tell("was copied to " + copy + ", but the copy could not be closed: " + e.getMessage());
    }
    if (!isCopyNeeded && around.disk().exists(copy)) {
      DeletedFolder.removeQuietly(around, copy);
    }
  }

  /**
   * Ends the move at shutdown, and leaves an empty copy, from which the next startup learns the
   * target. Kafka would trust the half-copied segments after a clean shutdown.
   */
  void suspend() {
    end();
    if (isCancelled || log.isClosed() || around.disk().exists(copy)) {
      return;
    }
    try {
      around.disk().createDirectories(copy);
      new PartitionMetadata(around.disk(), copy).write(log.topicId());
      around.disk().syncDirectory(target.path());
    } catch (IOException e) {
      tell("will not be moved to " + target.path() + " after the restart: " + e.getMessage());
      DeletedFolder.removeQuietly(around, copy);
    }
  }

  private void tell(String what) {
    around.events().happened(StoreEvents.Kind.FAILED, log.topicPartition() + " " + what);
  }
}
