package io.tidelog.storage.log.schedules;

import io.tidelog.record.Compression;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.append.Validations;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.compaction.LogRewrite;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.epoch.LeaderEpochs;
import io.tidelog.storage.log.LogContents;
import io.tidelog.storage.log.LogSurroundings;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.producer.AppendSource;
import io.tidelog.storage.producer.ProducerSnapshots;
import io.tidelog.storage.recovery.LogOpener;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.segment.SegmentDraft;
import io.tidelog.storage.store.Lab;
import io.tidelog.storage.txn.LogProducers;
import io.tidelog.storage.view.LogSlice;
import io.tidelog.storage.view.ReadUpTo;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

/**
 * The log that the threads of one schedule share. It starts with the segments {@code [0 1 2] [3] [4
 * 5 6]}, and only offset 6 is not synced. The second append rolls.
 */
public final class SharedLog implements Subject {
  private static final Path DIRECTORY = Path.of("/orders-0");
  private static final LogSettings SETTINGS =
      LogSettings.of(
          Map.of(
              "tidelog.durability", "fsync", "segment.bytes", "360", "index.interval.bytes", "1"));
  private static final int MAX_BYTES = 1000;
  private static final byte[] OLD_BATCH = batchOf("old");

  /** Longer, so that the positions of truncated batches are no boundaries of their successors. */
  private static final byte[] NEW_BATCH = batchOf("a longer value");

  private final Validations validations = new Validations(KafkaCodecs::create);
  private final RaceDisk disk;
  private final PartitionLog log;
  private final Referee referee;
  private final LogRewrite rewrite;
  private final SegmentDraft draft;

  public SharedLog(RaceDisk.Race race) throws IOException {
    SimDisk simulated = new SimDisk(1);
    simulated.keepNoStacks();
    simulated.createDirectories(DIRECTORY);
    simulated.syncDirectory(Path.of("/"));
    disk = new RaceDisk(simulated);
    IdleHost host = new IdleHost();
    LogSurroundings environment =
        new LogSurroundings(disk, new SimClock(), new SplittableRandom(1), validations, host);
    log = emptyLog(environment);
    List<ByteBuffer> batches = new ArrayList<>();
    for (int offset = 0; offset < 6; offset++) {
      if (offset == 3 || offset == 4) {
        log.rollIfNotEmpty();
      }
      batches.add(append(OLD_BATCH));
    }
    log.syncs().syncAndCommit();
    append(OLD_BATCH);

    rewrite = LogRewrite.begin(log, environment, 4);
    draft = SegmentDraft.create(rewrite.setting(), 0);
    for (ByteBuffer kept : batches.subList(1, 4)) {
      draft.append(kept);
    }
    draft.complete(List.of(), SimClock.START_MS);
    referee = new Referee(simulated, log, host.reports);
    disk.plant(race);
  }

  private static PartitionLog emptyLog(LogSurroundings environment) throws IOException {
    LogContents contents =
        new LogContents(
            List.of(Segment.create(environment.segmentSetting(DIRECTORY, SETTINGS), 0)),
            0,
            0,
            0,
            LeaderEpochs.lost(new LeaderEpochCheckpoint(environment.disk(), DIRECTORY)),
            new LogProducers(Lab.ORDERS, ProducerSnapshots.open(environment.disk(), DIRECTORY)),
            0,
            LostRanges.inMemory());
    return LogOpener.assemble(
        new PartitionLog.Identity(Lab.ORDERS, Lab.ORDERS_ID, DIRECTORY),
        environment,
        SETTINGS,
        contents);
  }

  private static byte[] batchOf(String value) {
    return Lab.batch(Compression.NONE, SimClock.START_MS, value).array();
  }

  @Override
  public void run(Step step) {
    referee.begin(step);
    try {
      switch (step) {
        case APPEND -> {
          append(NEW_BATCH);
          referee.appended();
        }
        case READ_OLDEST -> read(1, ReadUpTo.LAST_STABLE_OFFSET);
        case READ_NEWEST -> read(5, ReadUpTo.LOG_END);
        case SEND_NEWEST -> send(5);
        case ROLL -> log.rollIfNotEmpty();
        case FLUSH -> {
          long end = log.view().end();
          log.syncs().syncAndCommit();
          Schedule.atomically(() -> referee.flushed(end));
        }
        case TRUNCATE -> log.truncateTo(5);
        case TRUNCATE_SEGMENTS -> log.truncateTo(2);
        case DELETE_OLDEST -> log.dropSegmentsBelow(3);
        case COMPACT -> rewrite.replaceFirst(2, draft);
        case CLOSE -> log.close();
      }
      disk.endStep();
    } catch (IOException | RuntimeException error) {
      referee.failed(step, error);
    }
    Schedule.atomically(referee::checkSynced);
  }

  /** Returns the batch with its offset. */
  private ByteBuffer append(byte[] batch) throws IOException {
    ByteBuffer bytes = ByteBuffer.wrap(batch.clone());
    log.append(bytes, 0, AppendSource.CLIENT);
    return bytes.clear();
  }

  private void read(long offset, ReadUpTo upTo) throws IOException {
    LogSlice slice = log.read(offset, MAX_BYTES, upTo);
    try {
      ByteBuffer bytes = ByteBuffer.allocate(slice.sizeBytes());
      slice.read(bytes, 0);
      referee.read(offset, slice.sizeBytes(), bytes.flip());
    } finally {
      slice.release();
    }
  }

  private void send(long offset) throws IOException {
    LogSlice slice = log.read(offset, MAX_BYTES, ReadUpTo.LOG_END);
    try {
      ByteArrayOutputStream sent = new ByteArrayOutputStream();
      slice.transferTo(0, slice.sizeBytes(), Channels.newChannel(sent));
      referee.read(offset, slice.sizeBytes(), ByteBuffer.wrap(sent.toByteArray()));
    } finally {
      slice.release();
    }
  }

  @Override
  public void finish() throws IOException {
    validations.close();
    referee.finish();
  }
}
