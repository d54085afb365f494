package io.tidelog.storage.segment;

import io.tidelog.storage.scan.DamagedStretch;
import java.util.List;
import java.util.Optional;

/**
 * The result of rereading a segment.
 *
 * @param goodBytes where its last valid batch ends, 0 if there is none
 * @param nextOffset the offset after that batch; the base offset if there is none
 * @param last how that batch relates to what is before it
 * @param damage the corrupt ranges that valid batches follow
 * @param tail the corrupt range after the last valid batch, if any
 */
public record Rescanned(
    int goodBytes,
    long nextOffset,
    Last last,
    List<DamagedStretch> damage,
    Optional<DamagedStretch> tail) {

  /** The result after the segment was truncated to {@link #goodBytes}. */
  public Rescanned withoutTail() {
    return new Rescanned(goodBytes, nextOffset, last, damage, Optional.empty());
  }

  /**
   * The last valid batch.
   *
   * @param baseOffset its first offset
   * @param gap how many offsets it skips after the previous valid batch, or from the base offset
   */
  public record Last(long baseOffset, long gap) {
    static final Last NONE = new Last(-1, 0);
  }
}
