package io.tidelog.backup.write;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.objectstore.StoreWatch;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The store's newest point, which the {@link BackupSource}s of all logs share. For one thread. */
final class NewestPoint {
  private static final Logger LOG = LoggerFactory.getLogger(BackupAgent.class);

  final Archive archive;
  final LongAdder readBytes = new LongAdder();
  private final LongSupplier storedNumber;
  private final Predicate<Point> isOwn;
  private Archive.Head head;
  private String reported = "";

  /**
   * @param storedNumber a point that the store has had, unless it is the wrong one or not mounted
   */
  NewestPoint(Archive archive, LongSupplier storedNumber, Predicate<Point> isOwn) {
    this.archive = archive;
    this.storedNumber = storedNumber;
    this.isOwn = isOwn;
  }

  /** Asks the store. Empty if it has never had a point. */
  Optional<Point> get() throws IOException {
    long expected = storedNumber.getAsLong();
    if (head == null || !archive.pointsFrom(head.lastNumber()).equals(Set.of(head.lastNumber()))) {
      head = archive.head().orElse(null);
    }
    if ((head == null ? 0 : head.lastNumber()) < expected) {
      throw new IOException(
          "%s has lost restore point %d. Check that it is mounted."
              .formatted(archive.location(), expected));
    }
    return Optional.ofNullable(head).map(Archive.Head::point);
  }

  /** Like {@link #get}, but also empty if another node or cluster has written the point. */
  Optional<Point> getOwn() throws IOException {
    return get().filter(isOwn);
  }

  /**
   * A log's copy, and the point that has it.
   *
   * @param isOwn whether this node or its cluster has written it
   */
  record Found(Point point, LogCopy copy, boolean isOwn) {}

  /** A partition that lags may have no copy in the newest point. The one before the lag is kept. */
  Optional<Found> find(LogId id) throws IOException {
    Point point = get().orElse(null);
    List<Point.Entry> earlier = point == null ? List.of() : point.earlier();
    boolean areOwn = true;
    for (int next = earlier.size(); point != null; ) {
      areOwn &= isOwn.test(point);
      LogCopy copy = point.find(id).orElse(null);
      if (copy == null || !copy.runs().isEmpty() || !point.lags().containsKey(id)) {
        return copy == null ? Optional.empty() : Optional.of(new Found(point, copy, areOwn));
      }
      do {
        next--;
      } while (next >= 0 && !earlier.get(next).precedesLoss());
      point = next < 0 ? null : archive.point(earlier.get(next).number());
    }
    return Optional.empty();
  }

  /** Healing retries, so a reason is logged only when it changes. */
  void report(Exception failure) {
    String reason = StoreWatch.describe(failure);
    if (!reason.equals(reported)) {
      LOG.warn("The backup cannot supply lost offsets: {}", reason);
      reported = reason;
    }
  }
}
