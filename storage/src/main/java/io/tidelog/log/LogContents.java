package io.tidelog.log;

import io.tidelog.segment.Segment;
import java.util.List;

/**
 * The valid state of a log after recovery.
 *
 * @param segments by ascending base offset, at least one
 * @param start log start offset
 * @param end log end offset
 * @param recoveryPoint offset below which everything is durable
 * @param epochs leader epochs up to the end
 * @param producers producer state at the end
 * @param highWatermark the end offset, except in a replica
 * @param lost the record of lost offsets
 */
public record LogContents(
    List<Segment> segments,
    long start,
    long end,
    long recoveryPoint,
    LeaderEpochs epochs,
    LogProducers producers,
    long highWatermark,
    LostRanges lost) {}
