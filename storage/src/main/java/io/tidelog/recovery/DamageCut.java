package io.tidelog.recovery;

import io.tidelog.checkpoint.LostOffsets;
import io.tidelog.checkpoint.MalformedFileException;
import io.tidelog.log.LogProducers;
import io.tidelog.log.LogSettings;
import io.tidelog.log.LogSurroundings;
import io.tidelog.recovery.SegmentRecovery.Outcome;
import io.tidelog.segment.DamagedStretch;
import io.tidelog.segment.Rescanned;
import io.tidelog.segment.Segment;
import io.tidelog.segment.TornWrite;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Ends a log where a crash has torn it, so that it is a beginning of what was written: at the first
 * gap or {@link TornWrite} past the recovery point. A log whose records mean nothing without those
 * before them ends at any damage. What is cut is kept in copies, if it holds anything sound.
 */
final class DamageCut {
  private final LogSurroundings around;
  private final SegmentRecovery recovery;
  private final SegmentRemoval removal;
  private final LogProducers producers;

  DamageCut(
      LogSurroundings around,
      SegmentRecovery recovery,
      SegmentRemoval removal,
      LogProducers producers) {
    this.around = around;
    this.recovery = recovery;
    this.removal = removal;
    this.producers = producers;
  }

  /**
   * Cuts a log that was read.
   *
   * @param recoveryPoint all before this offset was durable
   * @return what is left, of which the last segment was read once more if it was cut
   */
  Outcome cut(List<Segment> segments, Outcome read, LogSettings settings, long recoveryPoint)
      throws IOException {
    long fromOffset = settings.endsAtDamage() ? 0 : recoveryPoint;
    boolean mayHaveGaps = settings.compacts() && !settings.endsAtDamage();
    long end = segments.get(read.first()).baseOffset();
    for (int i = 0; i < read.found().size(); i++) {
      int index = read.first() + i;
      long base = segments.get(index).baseOffset();
      if (i > 0
          && base > fromOffset
          && base != end
          && !mayHaveGaps
          && !mayGoOn(segments, index, end)) {
        cutFrom(segments, index, end);
        return read.first(i);
      }
      Rescanned found = read.found().get(i);
      for (DamagedStretch damage :
          Stream.concat(found.damage().stream(), found.tail().stream()).toList()) {
        if (damage.part().firstOffset() >= fromOffset
            && (settings.endsAtDamage()
                || TornWrite.mayExplain(around.disk(), damage.file(), damage.part()))) {
          return read.first(i).with(cutAt(segments, index, damage));
        }
      }
      boolean keepsTail =
          found.tail().isPresent()
              && found.nextOffset() >= fromOffset
              && index + 1 < segments.size();
      end = keepsTail ? segments.get(index + 1).baseOffset() : found.nextOffset();
    }
    return read;
  }

  /** The offset after the last damage that {@link #cut} has left past the recovery point, or 0. */
  long damagedTo(List<Segment> segments, Outcome left, long recoveryPoint) throws IOException {
    long to = 0;
    for (int i = 0; i < left.found().size(); i++) {
      Rescanned found = left.found().get(i);
      for (DamagedStretch stretch : found.damage()) {
        to = stretch.part().endOffset();
      }
      DamagedStretch tail = found.tail().orElse(null);
      int next = left.first() + i + 1;
      if (tail != null && tail.part().firstOffset() >= recoveryPoint) {
        to =
            next < segments.size()
                ? segments.get(next).baseOffset()
                : TornWrite.endOffset(around.disk(), tail.file(), tail.part());
      }
    }
    return to > recoveryPoint ? to : 0;
  }

  /** Not where a transaction is open: its abort may be lost, and no index of it was durable. */
  private boolean mayGoOn(List<Segment> segments, int index, long from) throws IOException {
    return isGivenUp(from, segments.get(index))
        && !producers.before(from, segments.subList(0, index)).isAnyInTransaction();
  }

  /** Whether a repair has left the gap from an offset up to a segment: no crash has torn that. */
  private boolean isGivenUp(long from, Segment next) throws IOException {
    try {
      LostOffsets noted = new LostOffsets(around.disk(), next.directory());
      return noted.read().stream()
          .anyMatch(lost -> lost.start() <= from && lost.end() >= next.baseOffset());
    } catch (MalformedFileException toldByACheck) {
      return false;
    }
  }

  private void cutFrom(List<Segment> segments, int index, long end) throws IOException {
    List<Segment> later = List.copyOf(segments.subList(index, segments.size()));
    List<Path> copies = removal.copies().ofSegments(later);
    removal.remove(segments, later);
    around
        .host()
        .repaired(
            later.get(0)
                + ": the segment before it ends at offset "
                + end
                + ", so the log ends there"
                + LogEnd.kept(copies));
  }

  private Rescanned cutAt(List<Segment> segments, int index, DamagedStretch damage)
      throws IOException {
    Segment damaged = segments.get(index);
    List<Segment> later = List.copyOf(segments.subList(index + 1, segments.size()));
    int from = damage.part().from();
    int before = damaged.sizeBytes();
    List<Path> copies = new ArrayList<>(removal.keepCopyUnlessTorn(damaged, from));
    copies.addAll(removal.copies().ofSegments(later));
    damaged.cutTo(from);
    removal.remove(segments, later);
    Rescanned left = recovery.read(segments, index, Long.MAX_VALUE).last();
    around
        .host()
        .repaired(
            "%s at byte %d: %s; the log was cut there from %d to %d bytes and ends at offset %d%s"
                .formatted(
                    damaged,
                    from,
                    damage.finding(),
                    before,
                    from,
                    left.nextOffset(),
                    LogEnd.kept(copies)));
    return left;
  }
}
