package io.tidelog.storage.segment;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SoundWalk;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Rereads the batches of a segment and adds the valid ones to new indexes. Does not change the
 * {@code .log}. Only returns corrupt ranges, because recovery may truncate them.
 */
final class Rescan implements SoundWalk.Trust {
  private final CheckedBytes checked;
  private final long durableTo;
  private final Segment.Visitor visitor;
  private final List<DamagedStretch> damage = new ArrayList<>();
  private DamagedStretch last;
  private int verifiedFrom;
  private int verifiedTo;

  /**
   * @param checked records which bytes were verified
   * @param durableTo batches below this offset were durable, so only their headers are checked
   * @param visitor is called at each valid batch
   */
  Rescan(CheckedBytes checked, long durableTo, Segment.Visitor visitor) {
    this.checked = checked;
    this.durableTo = durableTo;
    this.visitor = visitor;
  }

  Rescanned of(DiskFile log, LogPart part, SegmentIndexes indexes) throws IOException {
    SoundWalk walk =
        SoundWalk.over(log, new SoundWalk.Reading(part, this, stretch -> last = stretch));
    long nextOffset = part.firstOffset();
    Rescanned.Last latest = Rescanned.Last.NONE;
    int goodBytes = 0;
    while (walk.next()) {
      long base = walk.batch().baseOffset();
      latest = new Rescanned.Last(base, base - nextOffset);
      if (last != null) {
        damage.add(last);
        last = null;
      }
      indexes.add(walk.batch(), walk.position());
      checked.saw(walk.batch());
      visitor.visit(walk);
      nextOffset = walk.batch().nextOffset();
      goodBytes = walk.end();
    }
    if (latest.gap() == 0) {
      noteVerified();
    }
    return new Rescanned(goodBytes, nextOffset, latest, damage, Optional.ofNullable(last));
  }

  @Override
  public boolean covers(int position, RecordBatch header) {
    return header.lastOffset() < durableTo;
  }

  private void noteVerified() {
    if (verifiedTo > verifiedFrom) {
      checked.verified(verifiedFrom, verifiedTo);
    }
  }

  /** Recorded one batch late, because the last batch may turn out to be misplaced. */
  @Override
  public void verified(int from, int to) {
    noteVerified();
    verifiedFrom = from;
    verifiedTo = to;
  }
}
