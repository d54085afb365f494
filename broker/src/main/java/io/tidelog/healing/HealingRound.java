package io.tidelog.healing;

import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.RangeRestore;
import io.tidelog.storage.heal.RangeRestore.Method;
import io.tidelog.storage.heal.SourceId;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.log.PartitionLog;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.stream.Stream;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks each source once for the lost ranges of a log, and restores what they have. The replica
 * keeps its role meanwhile. A round has no clock, so no timer gives up records: only the ranges
 * that the caller names are given up. One round at a time may run on a log.
 */
public final class HealingRound {
  private static final Logger LOG = LoggerFactory.getLogger(HealingRound.class);
  private static final List<Method> PROVING =
      List.of(Method.IDENTICAL, Method.COMPLETE, Method.PREFIX);
  private static final OffsetRange ALL = OffsetRange.from(0);

  /** Tries one method with one source on the lost ranges within some offsets. */
  private record Pass(Method method, RestoreSource source, OffsetRange within) {}

  private final PartitionLog log;
  private final LogHealing healing;
  private final List<RestoreSource> sources;
  private List<RestoreSource> copies = List.of();

  /** By source, the offsets that it has said it lacks. */
  private final Map<SourceId, OffsetRanges> lacked = new HashMap<>();

  private final List<SourceId> silent = new ArrayList<>();
  private final Set<SourceId> unproven = new HashSet<>();
  private final List<List<RecordBatch>> markers = new ArrayList<>();
  private final Queue<Pass> passes = new ArrayDeque<>();

  /** The current pass has dealt with the offsets below this one. */
  private long cursor;

  /** The highest log start offset of a source that has deleted lost offsets. */
  private long deletedBelow;

  private RangeRestore restore;
  private CompletableFuture<Void> done;

  /**
   * @param sources in the order in which to ask them
   */
  public HealingRound(PartitionLog log, List<RestoreSource> sources) {
    this.log = log;
    this.healing = LogHealing.of(log);
    this.sources = sources;
  }

  /** The sources that did not respond. */
  public List<SourceId> silent() {
    return List.copyOf(silent);
  }

  /**
   * The sources that may still have lost records: those that did not respond, those whose batches
   * are unproven, and the stored copies that have not reported that they lack the records.
   */
  public List<SourceId> undecided() {
    return all().stream()
        .map(RestoreSource::id)
        .filter(id -> silent.contains(id) || unproven.contains(id) || mayHaveLost(id))
        .toList();
  }

  private boolean mayHaveLost(SourceId id) {
    return id instanceof SourceId.Copy
        && !healing.ranges().minus(lacked.getOrDefault(id, OffsetRanges.NONE)).isEmpty();
  }

  private List<RestoreSource> all() {
    return Stream.concat(sources.stream(), copies.stream()).toList();
  }

  /** Restores what a source can prove to be the lost records. Call it first. */
  public CompletableFuture<Void> restore() throws IOException {
    keepValid(ALL, false);
    return run(PROVING, sources, List.of(ALL));
  }

  /** Then asks the backup and the remote store, if anything is left. */
  public CompletableFuture<Void> restoreFrom(List<RestoreSource> stored, int leaderEpoch) {
    CompletableFuture<Void> followed = CompletableFuture.completedFuture(null);
    if (stored.isEmpty() || (healing.ranges().isEmpty() && !healing.awaitsEnd())) {
      return followed;
    }
    copies = stored;
    for (RestoreSource copy : copies) {
      followed =
          followed
              .thenCompose(none -> copy.offsets())
              .thenAccept(offsets -> follow(copy, offsets, leaderEpoch));
    }
    return followed.thenCompose(none -> {
      if (silent.isEmpty()) {
        healing.serve();
      }
      return run(PROVING, copies, List.of(ALL));
    });
  }

  private void follow(RestoreSource copy, OffsetRange offsets, int leaderEpoch) {
    try {
      if (offsets == null) {
        silent.add(copy.id());
      } else if (offsets.end() > 0) {
        healing.follow(offsets, leaderEpoch);
      }
    } catch (IOException e) {
      throw new CompletionException(e);
    }
  }

  /**
   * Takes records without a proof, and in any compaction state. That loses less than giving them
   * up.
   */
  public CompletableFuture<Void> splice(List<OffsetRange> ranges) throws IOException {
    for (OffsetRange range : ranges) {
      keepValid(range, true);
    }
    return run(List.of(Method.SPLICE), all(), ranges);
  }

  /** Gives up what is still lost within these ranges, and returns it. */
  public List<OffsetRange> giveUp(List<OffsetRange> ranges) throws IOException {
    List<OffsetRange> givenUp = new ArrayList<>();
    for (OffsetRange within : ranges) {
      for (OffsetRange lost = next(within, 0); lost != null; lost = next(within, 0)) {
        OffsetRange range = RangeRestore.giveUp(log, lost, markers);
        LOG.warn(
            "{}: gave up {}; consumers skip these records", log.topicPartition(), range.describe());
        givenUp.add(range);
      }
    }
    return givenUp;
  }

  private void keepValid(OffsetRange within, boolean splices) throws IOException {
    long from = 0;
    for (OffsetRange lost = next(within, from); lost != null; lost = next(within, from)) {
      Optional<OffsetRange> kept =
          healing.hasMissingIn(lost)
              ? RangeRestore.keepValid(log, lost, splices)
              : Optional.empty();
      // Kept batches may still lie in a corrupt range, so the search must go on behind them.
      from = kept.orElse(lost).end();
    }
  }

  /** The first lost offsets within a range from an offset on, or null. */
  private OffsetRange next(OffsetRange within, long from) {
    long start = Math.max(within.start(), from);
    OffsetRange lost = healing.rangeAfter(start);
    return lost == null || Math.max(start, lost.start()) >= within.end()
        ? null
        : new OffsetRange(Math.max(start, lost.start()), Math.min(lost.end(), within.end()));
  }

  private CompletableFuture<Void> run(
      List<Method> methods, List<RestoreSource> asked, List<OffsetRange> ranges) {
    for (Method method : methods) {
      for (RestoreSource source : asked) {
        ranges.forEach(range -> passes.add(new Pass(method, source, range)));
      }
    }
    done = new CompletableFuture<>();
    proceed(null);
    return done;
  }

  /** Applies a response, if a fetch is under way, and sends the next fetch. */
  @SuppressWarnings("FutureReturnValueIgnored") // this method completes the round in any case
  private void proceed(PartitionData response) {
    try {
      if (restore != null && !apply(response)) {
        endAttempt();
      }
      while (restore == null && !passes.isEmpty()) {
        beginAttempt(passes.peek());
      }
      if (restore == null) {
        healing.followStart(deletedBelow);
        done.complete(null);
      } else {
        Pass pass = passes.element();
        pass.source
            .fetch(restore.fetchOffset(), pass.method == Method.SPLICE)
            .thenAccept(this::proceed);
      }
    } catch (IOException | RuntimeException e) {
      try {
        closeAttempt();
      } catch (IOException alsoFailed) {
        e.addSuppressed(alsoFailed);
      }
      done.completeExceptionally(e);
    }
  }

  private void beginAttempt(Pass pass) throws IOException {
    OffsetRange lost = silent.contains(pass.source.id()) ? null : next(pass.within, cursor);
    if (lost == null) {
      passes.remove();
      cursor = 0;
    } else {
      restore = RangeRestore.begin(log, lost, pass.method);
      cursor = restore == null ? lost.end() : lost.start();
    }
  }

  /** Returns whether to fetch again. */
  private boolean apply(PartitionData response) throws IOException {
    Errors error =
        response == null ? Errors.NETWORK_EXCEPTION : Errors.forCode(response.errorCode());
    if (error == Errors.CORRUPT_MESSAGE || error == Errors.OFFSET_OUT_OF_RANGE) {
      markers.add(LostRangeTag.markersOf(response));
      LostRangeTag lacking = LostRangeTag.of(response);
      if (lacking != null && error == Errors.OFFSET_OUT_OF_RANGE) {
        deletedBelow = Math.max(deletedBelow, lacking.end());
      }
      if (lacking != null && lacking.end() > restore.fetchOffset()) {
        lacked.merge(
            passes.element().source.id(),
            OffsetRanges.of(restore.fetchOffset(), lacking.end()),
            OffsetRanges::plus);
      }
      return lacking != null && restore.skipTo(lacking.end());
    }
    if (error != Errors.NONE || response.preferredReadReplica() >= 0) {
      silent.add(passes.element().source.id());
      return false;
    }
    try {
      return response.records() instanceof MemoryRecords records
          && restore.accept(records.buffer(), response.highWatermark());
    } catch (InvalidBatchException corruptThereToo) {
      return false;
    }
  }

  private void endAttempt() throws IOException {
    if (restore.hasMetUnproven()) {
      unproven.add(passes.element().source.id());
    }
    if (passes.element().source.id() instanceof SourceId.Copy
        && SourceId.brokersAmong(silent).isEmpty()) {
      LogHealing.of(log).onlyCopyHas(restore.range());
    }
    List<OffsetRange> restored = restore.end();
    for (OffsetRange range : restored) {
      LOG.info(
          restore.hasCopiedFiller()
              ? "{}: copied {} from {}, including offsets that were given up"
              : "{}: restored {} from {}",
          log.topicPartition(),
          range.describe(),
          passes.element().source);
    }
    OffsetRange last = restored.isEmpty() ? restore.range() : restored.get(restored.size() - 1);
    cursor = Math.max(cursor + 1, last.end());
    closeAttempt();
  }

  private void closeAttempt() throws IOException {
    RangeRestore ended = restore;
    restore = null;
    if (ended != null) {
      ended.close();
    }
  }
}
