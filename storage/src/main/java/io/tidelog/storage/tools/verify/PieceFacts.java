package io.tidelog.storage.tools.verify;

import io.tidelog.storage.tools.verify.SegmentFacts.Traits;
import java.util.List;

/**
 * The result of checking one piece of a segment.
 *
 * @param end where the next piece begins
 * @param isStopped whether no valid batch starts there, or the segment ends
 * @param batches the valid batches up to there
 * @param traits properties of those batches
 * @param nullKeys records without a key
 * @param findings the findings about individual batches
 */
record PieceFacts(
    int end,
    boolean isStopped,
    List<BatchFacts> batches,
    Traits traits,
    NullKeys nullKeys,
    FindingList findings) {}
