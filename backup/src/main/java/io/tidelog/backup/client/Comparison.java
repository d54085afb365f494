package io.tidelog.backup.client;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.ClientView;
import io.tidelog.backup.format.ClientView.Commit;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.Run;
import io.tidelog.record.RecordBatch;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Compares a point with a live cluster, batch by batch and group by group. */
public final class Comparison {
  /**
   * What differs in a partition or a committed offset.
   *
   * @param isMismatch false if ordinary use since the point explains it
   */
  public record Difference(String subject, boolean isMismatch, String detail) {}

  /** The differences, and how much is equal. */
  public record Result(List<Difference> differences, long equalBatches, long equalCommits) {}

  private final Archive archive;
  private final Fetcher fetcher;
  private final LongConsumer progress;
  private final List<Difference> differences = new ArrayList<>();

  /** A retry continues with the other logs. */
  private final Set<LogId> compared = new HashSet<>();

  private long equalBatches;
  private long equalCommits;

  private Comparison(Archive archive, Fetcher fetcher, LongConsumer progress) {
    this.archive = archive;
    this.fetcher = fetcher;
    this.progress = progress;
  }

  /** The consumer gets the bytes that are fetched so far. */
  public static Result of(
      Archive archive, Point point, SourceCluster cluster, LongConsumer progress)
      throws IOException {
    ClientView view =
        point
            .client()
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "Only a point that `backup create` took from a running cluster can be compared with it."));
    if (!cluster.id().equals(point.origin().clusterId())) {
      throw new IllegalArgumentException(
          "The point is of cluster %s, and the address belongs to cluster %s."
              .formatted(point.origin().clusterId(), cluster.id()));
    }
    Comparison comparison =
        new Comparison(archive, new Fetcher(cluster, OptionalLong.empty()), progress);
    return new Retries(cluster, comparison.fetcher, reason -> {})
        .run(() -> {
          Cutter.Cut cut = Cutter.take(cluster, Selection.of(point));
          comparison.compareLogs(point, cut.logs());
          comparison.compareCommits(view.commits(), cut.commits());
          return new Result(
              comparison.differences, comparison.equalBatches, comparison.equalCommits);
        });
  }

  private void changed(Object subject, String detail) {
    differences.add(new Difference(subject.toString(), false, detail));
  }

  private void mismatch(Object subject, String detail) {
    differences.add(new Difference(subject.toString(), true, detail));
  }

  private void compareLogs(Point point, List<SourceLog> logs) throws IOException {
    Map<LogId, LogCopy> copies = new LinkedHashMap<>();
    point.logs().stream()
        .filter(copy -> !Leaders.isInternal(copy.id().topic()))
        .forEach(copy -> copies.put(copy.id(), copy));
    Predicate<SourceLog> isLeft =
        log -> copies.containsKey(log.id()) && !compared.contains(log.id());
    fetcher.begin(logs, log -> isLeft.test(log) ? log.start() : log.end());
    for (SourceLog log : logs.stream().filter(isLeft).toList()) {
      equalBatches += compareBatches(copies.get(log.id()), log);
      compared.add(log.id());
    }
    for (SourceLog log : logs) {
      LogCopy copy = copies.remove(log.id());
      if (copy == null) {
        changed(log.id(), "the point lacks this partition");
        continue;
      }
      if (log.start() != copy.start()) {
        changed(
            log.id(),
            "the source starts at offset %d, the point at %d".formatted(log.start(), copy.start()));
      }
      if (log.end() != copy.end()) {
        String detail =
            "the source ends at offset %d, the point at %d".formatted(log.end(), copy.end());
        differences.add(new Difference(log.id().toString(), log.end() < copy.end(), detail));
      }
    }
    copies
        .keySet()
        .forEach(id ->
            mismatch(id, "the source has deleted this partition, or hides it from this user"));
  }

  /** Compares the offsets that both have, up to the first mismatch. Counts the equal batches. */
  private long compareBatches(LogCopy copy, SourceLog log) throws IOException {
    long next = Math.max(copy.start(), log.start());
    long equal = 0;
    long compacted = 0;
    for (Run run : copy.runs()) {
      for (RecordBatch stored : Run.batchesOf(archive.read(run))) {
        if (stored.nextOffset() <= next || stored.nextOffset() > log.end()) {
          continue;
        }
        RecordBatch live =
            RecordBatch.at(fetcher.read(log.id(), next, Fetcher.SEQUENTIAL_BYTES), 0);
        if (bytesOf(live).equals(bytesOf(stored))) {
          equal++;
        } else if (log.deleteRetentionMs().isPresent() && isCompacted(stored, live)) {
          compacted++;
        } else {
          mismatch(
              log.id(),
              "the batches differ at offset " + Math.min(live.baseOffset(), stored.baseOffset()));
          return equal;
        }
        next = stored.nextOffset();
      }
      progress.accept(fetcher.fetchedBytes());
    }
    if (compacted > 0) {
      changed(
          log.id(),
          "compaction has changed or removed %d of the batches, which were not compared"
              .formatted(compacted));
    }
    return equal;
  }

  private static boolean isCompacted(RecordBatch stored, RecordBatch live) {
    boolean isSameBatch =
        live.baseOffset() == stored.baseOffset()
            && live.nextOffset() == stored.nextOffset()
            && live.leaderEpoch() == stored.leaderEpoch()
            && live.producerId() == stored.producerId();
    boolean isCleaned =
        live.recordCount() < stored.recordCount()
            || (live.hasDeleteHorizon() && live.baseTimestamp() != stored.baseTimestamp());
    return live.baseOffset() >= stored.nextOffset() || (isSameBatch && isCleaned);
  }

  private static ByteBuffer bytesOf(RecordBatch batch) {
    return batch.buffer().slice(batch.position(), batch.sizeBytes());
  }

  private void compareCommits(List<Commit> stored, List<Commit> live) {
    Map<String, Commit> unmatched = new LinkedHashMap<>();
    stored.forEach(commit -> unmatched.put(commit.subject(), commit));
    live.forEach(commit -> compare(commit.subject(), unmatched.remove(commit.subject()), commit));
    unmatched.forEach((subject, commit) -> compare(subject, commit, null));
  }

  private void compare(String subject, @Nullable Commit stored, @Nullable Commit live) {
    if (Objects.equals(stored, live)) {
      equalCommits++;
    } else {
      changed(
          "group " + subject,
          "the source has %s, the point %s".formatted(describe(live), describe(stored)));
    }
  }

  private static String describe(@Nullable Commit commit) {
    return commit == null
        ? "no offset"
        : "offset %d (epoch %d, metadata '%s')"
            .formatted(commit.offset(), commit.leaderEpoch(), commit.metadata());
  }
}
