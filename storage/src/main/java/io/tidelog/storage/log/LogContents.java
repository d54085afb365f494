package io.tidelog.storage.log;

import io.tidelog.storage.epoch.LeaderEpochs;
import io.tidelog.storage.loss.LostRanges;
import io.tidelog.storage.segment.Segment;
import io.tidelog.storage.txn.LogProducers;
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
