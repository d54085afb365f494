package io.tidelog.backup.write;

import io.tidelog.tiered.owner.Claim;
import io.tidelog.tiered.owner.Ownership;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.BadObjectException;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.MetadataCopy;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.RestoreMark;
import io.tidelog.backup.format.Run;
import io.tidelog.backup.format.SecretBox;
import io.tidelog.config.BackupSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.NodeIdentity;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes the restore points of one source. After a failure it continues. For one thread. */
final class Backup {
  private static final Logger LOG = LoggerFactory.getLogger(Backup.class);
  private static final int MAX_CUTS = 10;
  private static final long MERGE_BYTES = 32 << 20;

  private final Archive archive;
  private final Source source;
  private final ServerSettings settings;
  private final Ownership ownership;
  private final InstantSource clock;
  private final Optional<SecretBox> box;
  private final String process = Long.toHexString(new SecureRandom().nextLong());
  private long packCount;

  /** What the next point continues from; null if the store has no point, or was not read yet. */
  private Archive.Head head;

  private long firstOwn = 1;
  private final Map<LogId, Copier> copiers = new HashMap<>();
  private Packer packer;
  private Cleanup cleanup;
  private MetadataCopy metadata;
  private Run plain;
  private Run secrets;
  private boolean hasWarned;

  Backup(Archive archive, Source source, ServerSettings settings, Disk disk, InstantSource clock) {
    this.archive = archive;
    this.source = source;
    this.settings = settings;
    this.ownership = new Ownership(Ownership.Use.BACKUP, archive.location(), disk, source.node().directoryIds().keySet());
 ownership.begin();
    this.clock = clock;
    this.box = SecretBox.of(settings.explicit());
    forget();
  }

  private void forget() {
    packer = new Packer(archive, () -> Archive.packName(nextNumber(), process, packCount++));
    cleanup = new Cleanup(archive);
    copiers.clear();
    metadata = null;
  }

  private long nextNumber() {
    return head == null ? 1 : head.lastNumber() + 1;
  }

  /** The newest point, if it is this owner's. */
  Optional<Point> newest() {
    return Optional.ofNullable(head)
        .map(Archive.Head::point)
        .filter(point -> point.number() >= firstOwn);
  }

  /**
   * Writes a point, unless the newest one has the current state.
   *
   * @return the time of that state
   */
  long writePoint() throws IOException {
    followStore();
    copiers.values().removeIf(copier -> copier.copy().runs().stream().anyMatch(cleanup::isLost));
    long uploadedBefore = archive.uploadedBytes();
    for (int i = 0; i < MAX_CUTS; i++) {
      long cutMs = clock.millis();
      Source.Cut cut = source.cut();
      copiers
          .keySet()
          .retainAll(cut.logs().stream().map(Source.Log::id).collect(Collectors.toSet()));
      boolean isWhole = true;
      for (Source.Log log : cut.logs()) {
        isWhole &=
            copiers
                .computeIfAbsent(
                    log.id(),
                    id ->
                        new Copier(source, packer, clock, new LogCopy(id, 0, 0, List.of()), cutMs))
                .advance(log, cutMs);
      }
      if (isWhole) {
        copyMetadata(cut.image());
        if (newest()
            .filter(
                last ->
                    last.metadata().equals(plain)
                        && last.origin().equals(origin())
                        && last.logs().equals(copiesOf(cut)))
            .isEmpty()) {
          merge(cut, MERGE_BYTES + 2 * (archive.uploadedBytes() - uploadedBefore));
          commit(copiesOf(cut), cutMs);
        }
        return cutMs;
      }
    }
    throw new IOException("compaction removes records faster than they are copied");
  }

  /**
   * Continues from the store's newest point, if that is not the one in memory and this node may.
   */
  private void followStore() throws IOException {
    if (head != null && archive.pointsFrom(head.lastNumber()).equals(Set.of(head.lastNumber()))) {
      return;
    }
    Archive.Head found = archive.head().orElse(null);
    long expected = Math.max(ownership.storedNumber(), nextNumber() - 1);
    if ((found == null ? 0 : found.lastNumber()) < expected) {
      throw new IOException(
          "%s has lost restore point %d. Check that it is mounted. To go on without the point, run `tidelog take-over` and restart."
              .formatted(archive.location(), expected));
    }
    Claim own = origin().claim(nextNumber(), clock.millis());
    ownership.require(found == null ? null : found.point().claim(), own, head != null);
    if (found == null) {
      return;
    }
    Point point = found.point();
    boolean isSameOwner = point.claim().hasOwnerOf(own);
    forget();
    // After a corrupt point it is unknown which packs still exist.
    if (isSameOwner && point.number() == found.lastNumber()) {
      cleanup.inspect(point);
      point
          .logs()
          .forEach(
              log -> copiers.put(log.id(), new Copier(source, packer, clock, log, point.timeMs())));
    }
    firstOwn = isSameOwner ? point.firstOwn() : found.lastNumber() + 1;
    head = found;
  }

  /** Another broker has written a point, so an empty store would be the wrong one. */
  void expectPoints() {
    ownership.expectClaims();
  }

private Point.Origin origin() {
    NodeIdentity node = source.node();
    Set<String> directories = Claim.directoriesOf(node, source.image());
Map<String, String> retention = new TreeMap<>(settings.explicit());
    retention
        .keySet()
        .removeIf(name -> !name.matches("(log|offsets)\\.(retention\\.[a-z]+|cleanup\\.policy)"));
    return new Point.Origin(
        node.clusterId(), node.nodeId(), process, source.isStopped(), directories, retention);
  }

  private void copyMetadata(MetadataImage image) throws IOException {
    MetadataCopy now = MetadataCopy.of(image);
    if (now.equals(metadata) && !cleanup.isLost(plain) && !cleanup.isLost(secrets)) {
      return;
    }
    metadata = null;
    plain = packer.add(MetadataCopy.encode(now.plain()), 0, 0, 0, 0);
    secrets = null;
    if (!now.secret().isEmpty() && box.isPresent()) {
      secrets = packer.add(box.get().encrypt(MetadataCopy.encode(now.secret())), 0, 0, 0, 0);
    } else if (!now.secret().isEmpty() && !hasWarned) {
      hasWarned = true;
      LOG.warn(
          "The backup leaves out SCRAM users, delegation tokens and dynamic TLS and SASL configs. Set {} to include them.",
          BackupSettings.SECRETS_KEY);
    }
    metadata = now;
  }

  private List<LogCopy> copiesOf(Source.Cut cut) {
    List<LogCopy> copies = new ArrayList<>();
    for (Source.Log log : cut.logs()) {
      LogCopy copy = copiers.get(log.id()).copy();
      if (copy.end() != log.end()) {
        throw new IllegalStateException(
            "The copy of %s ends at offset %d, and its cut at %d"
                .formatted(log.id(), copy.end(), log.end()));
      }
      copies.add(copy);
    }
    return copies;
  }

  private void merge(Source.Cut cut, long budgetBytes) throws IOException {
    Merger merger = new Merger(source, archive, packer, cleanup::isSparse, budgetBytes);
    List<Source.Log> logs = new ArrayList<>(cut.logs());
    // The budget may not reach all, so those with the most runs go first.
    logs.sort(Comparator.comparingInt(log -> -copiers.get(log.id()).copy().runs().size()));
    for (Source.Log log : logs) {
      Copier copier = copiers.get(log.id());
      try {
        copier.replace(merger.merge(log, copier.copy().runs(), nextNumber()));
      } catch (BadObjectException e) {
        LOG.warn("{}. The backup copies {} again.", e.getMessage(), log.id());
        copiers.remove(log.id());
        throw e;
      }
    }
  }

  private void commit(List<LogCopy> logs, long cutMs) throws IOException {
    packer.flush();
    long timeMs = cutMs;
    List<Point.Entry> earlier = new ArrayList<>();
    if (head != null) {
      Point last = head.point();
      Set<Uuid> topics = logs.stream().map(log -> log.id().topicId()).collect(Collectors.toSet());
      earlier.addAll(head.listed());
      earlier.set(
          earlier.size() - 1,
          new Point.Entry(last.number(), last.timeMs(), !topics.containsAll(last.topicIds())));
      timeMs += cutMs == last.timeMs() ? 1 : 0;
    }
    Point point =
        new Point(
            nextNumber(),
            timeMs,
            firstOwn,
            origin(),
            source.isStopped()
                ? earlier
                : Thinning.keep(
                    earlier, firstOwn, timeMs, settings.number(BackupSettings.RETENTION_MS)),
            plain,
            secrets,
            metadata.secret().size(),
            logs);
    ownership.willClaim(point.number());
    if (!archive.putPoint(point)) {
      throw new IOException("restore point " + point.number() + " exists already");
    }
    head = new Archive.Head(point, point.number(), point.listed());
    cleanup.note(point);
    ownership.claimed(point.number());
  }

  /** Does one step of the clean-up, and returns whether the pass has more. */
  boolean cleanUp() throws IOException {
    Optional<Point> own = newest().filter(point -> point.origin().process().equals(process));
    return own.isPresent() && cleanup.step(own.get());
  }
}
