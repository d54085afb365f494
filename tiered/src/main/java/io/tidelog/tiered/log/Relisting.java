package io.tidelog.tiered.log;

import io.tidelog.objectstore.DamagedObjectException;
import io.tidelog.objectstore.StoredObject;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.tier.LogTier;
import io.tidelog.storage.view.LogView;
import io.tidelog.tiered.layout.SegmentKey;
import io.tidelog.tiered.layout.TidelogRemoteStorageManager;
import io.tidelog.tiered.metadata.MetadataRecords;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.metadata.RemoteSegments;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Rebuilds the list of a partition's remote segments from the manifests in a built-in store. It
 * changes only {@code __remote_log_metadata}. Thread-safe. Its invariants:
 *
 * <ol>
 *   <li>Offsets count as neither local nor remote only after this cluster's store was listed and
 *       had no object for them.
 *   <li>A segment is added only for offsets that nothing newer has. A take-over by release 0.4 has
 *       left the original's later records in the store, in the same leader epoch.
 *   <li>None of the {@link AbandonedSegments} is added.
 * </ol>
 */
final class Relisting {
  private static final Logger LOG = LoggerFactory.getLogger(Relisting.class);

  private final Services services;

  /** Null for a plugin, which cannot list. */
  private final TidelogRemoteStorageManager manager;

  /**
   * What the store has and the list lacks.
   *
   * @param problem why a gap that remains proves nothing; null if it does
   */
  record Found(List<RemoteLogSegmentMetadata> segments, String problem) {}

  Relisting(Services services) {
    this.services = services;
    this.manager = services.manager instanceof TidelogRemoteStorageManager builtIn ? builtIn : null;
  }

  boolean isPossible() {
    return manager != null;
  }

  /** Whether the store is known to lack an offset that the list lacks. */
  boolean isAbsent(RemoteSegments segments, long offset) {
    return isPossible() ? offset < segments.listedBelow() : segments.isComplete();
  }

  boolean isNeeded(LogView view, RemoteSegments segments, Lineage lineage) {
    long from = Math.max(view.start(), segments.listedBelow());
    return isPossible()
        && (!segments.isComplete() || lineage.coveredFrom(from) < view.localStart());
  }

  /** Adds what the list lacks, and returns how many segments that were. */
  CompletableFuture<Integer> run(PartitionLog log) {
    return run(log, neededBelow(log));
  }

  /** A held log may end before the remote one. */
  static long neededBelow(PartitionLog log) {
    return LogTier.of(log).isHeld() ? Long.MAX_VALUE : log.view().localStart();
  }

  /**
   * @param neededBelow the local log has the offsets from this one on
   */
  CompletableFuture<Integer> run(PartitionLog log, long neededBelow) {
    long localStart = Math.min(neededBelow, log.view().localStart());
    return search(log, neededBelow)
        .thenCompose(found -> {
          CompletableFuture<Void> written = CompletableFuture.completedFuture(null);
          for (RemoteLogSegmentMetadata segment : found.segments) {
            written = written.thenCompose(none -> add(segment));
          }
          return written
              .thenCompose(none -> services.catchUp(log))
              .thenApply(segments -> finish(log, segments, found, localStart));
        });
  }

  private static int finish(
      PartitionLog log, RemoteSegments segments, Found found, long localStart) {
    if (!found.segments.isEmpty()) {
      LOG.warn(
          "{}: {} remote segment(s) were missing in {}, and are listed again",
          log.topicPartition(),
          found.segments.size(),
          MetadataRecords.TOPIC);
    }
    if (found.problem != null) {
      throw new CompletionException(new IOException(found.problem));
    }
    segments.listed(localStart);
    return found.segments.size();
  }

  private CompletableFuture<Void> add(RemoteLogSegmentMetadata segment) {
    return services
        .metadata
        .write(segment)
        .thenCompose(none ->
            services.metadata.write(
                new RemoteLogSegmentMetadataUpdate(
                    segment.remoteLogSegmentId(),
                    services.nowMs(),
                    Optional.empty(),
                    RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
                    services.nodeId())));
  }

  /**
   * The order matters. An upload is announced before its objects exist, and a manifest is deleted
   * before its segment leaves the list.
   */
  CompletableFuture<Found> search(PartitionLog log, long neededBelow) {
    LogView view = log.view();
    TopicIdPartition id = Services.idOf(log);
    return Services.on(services.deleters, () -> manager.store().listAll(SegmentKey.prefixOf(id)))
        .thenCompose(objects ->
            services
                .catchUp(log)
                .thenCompose(listed ->
                    Services.on(
                        services.deleters, () -> unlisted(objects, listed, view, neededBelow))));
  }

  private Found unlisted(
      List<StoredObject> objects, RemoteSegments listed, LogView view, long neededBelow)
      throws IOException {
    List<RemoteLogSegmentMetadata> found = new ArrayList<>();
    Map<Long, String> unreadable = new TreeMap<>();
    Set<Uuid> abandoned = new AbandonedSegments(services, manager).of(listed.partition());
    for (StoredObject object : objects) {
      SegmentKey.Parsed key = SegmentKey.parse(object.key()).orElse(null);
      if (key == null || !key.suffix().equals(".log") || abandoned.contains(key.id().id())) {
        continue;
      }
      boolean isNeeded = key.startOffset() < neededBelow;
      RemoteSegment known = listed.find(key.id().id()).orElse(null);
      if (known != null
          && (known.state() != RemoteLogSegmentState.COPY_SEGMENT_STARTED || !isNeeded)) {
        continue;
      }
      try {
        RemoteLogSegmentMetadata segment =
            manager.manifest(SegmentKey.ofLog(object.key())).segment();
        if (!segment.remoteLogSegmentId().equals(key.id())
            || segment.startOffset() != key.startOffset()) {
          throw new DamagedObjectException("its manifest describes another segment", null);
        }
        found.add(segment);
      } catch (DamagedObjectException e) {
        if (known == null && isNeeded) {
          unreadable.put(
              Math.max(view.start(), key.startOffset()),
              "%s/%s may have records, but it cannot be listed again: %s. Put the manifest back, or delete the segment's objects to give them up."
                  .formatted(manager.store().location(), object.key(), e.getMessage()));
        }
      }
    }
    // An upload that was interrupted has been repeated.
    unreadable
        .keySet()
        .removeIf(offset ->
            found.stream().anyMatch(one -> one.startOffset() <= offset && offset <= one.endOffset())
                || listed.firstFrom(offset, one -> one.startOffset() <= offset).isPresent());
    return new Found(
        needed(found, listed, view.start(), neededBelow),
        objects.isEmpty()
            ? services.owner.whyNotClaimed()
            : unreadable.values().stream().findFirst().orElse(null));
  }

  /** Leaves out redundant segments, the oldest upload first. Expired ones stay, to be deleted. */
  private static List<RemoteLogSegmentMetadata> needed(
      List<RemoteLogSegmentMetadata> found, RemoteSegments listed, long from, long to) {
    Map<Uuid, RemoteSegment> all = new LinkedHashMap<>();
    listed.finished().forEach(one -> all.put(one.id(), one));
    found.forEach(one -> all.put(one.remoteLogSegmentId().id(), RemoteSegment.of(one)));
    NavigableMap<Long, List<RemoteSegment>> byStart = new TreeMap<>();
    long longest = 0;
    for (RemoteSegment one : all.values()) {
      byStart.computeIfAbsent(one.startOffset(), start -> new ArrayList<>()).add(one);
      longest = Math.max(longest, one.endOffset() - one.startOffset());
    }
    List<RemoteLogSegmentMetadata> byAge = new ArrayList<>(found);
    byAge.sort(Comparator.comparingLong(RemoteLogSegmentMetadata::eventTimestampMs));
    List<RemoteLogSegmentMetadata> needed = new ArrayList<>();
    for (RemoteLogSegmentMetadata candidate : byAge) {
      RemoteSegment one = all.get(candidate.remoteLogSegmentId().id());
      byStart.get(one.startOffset()).remove(one);
      List<RemoteSegment> others =
          byStart.subMap(one.startOffset() - longest, true, one.endOffset(), true).values().stream()
              .flatMap(List::stream)
              .toList();
      if (one.endOffset() < from || hasOwnOffsets(one, others, from, to)) {
        byStart.get(one.startOffset()).add(one);
        needed.add(candidate);
      }
    }
    return needed;
  }

  private static boolean hasOwnOffsets(
      RemoteSegment segment, List<RemoteSegment> others, long from, long to) {
    for (int epoch : segment.epochs().keySet()) {
      List<OffsetRange> own = OffsetRanges.of(offsetsIn(segment, epoch)).from(from).below(to);
      for (RemoteSegment other : others) {
        own = OffsetRanges.of(own).minus(offsetsIn(other, epoch));
      }
      if (!own.isEmpty()) {
        return true;
      }
    }
    return false;
  }

  private static List<OffsetRange> offsetsIn(RemoteSegment segment, int epoch) {
    NavigableMap<Integer, Long> starts = segment.epochs();
    Map.Entry<Integer, Long> next = starts.higherEntry(epoch);
    long end = next == null ? segment.endOffset() + 1 : next.getValue();
    long start = starts.getOrDefault(epoch, end);
    return start < end ? List.of(new OffsetRange(start, end)) : List.of();
  }
}
