package io.tidelog.replication;

/**
 * What a leader knows of a follower. Times are those of {@link LeaderHost#nowMs}.
 *
 * @param endOffset its last fetch offset; -1 before its first fetch in this leader epoch
 * @param startOffset its log start offset; -1 before its first fetch
 * @param lastFetchMs the time of its last fetch; before the first, when the leader began to wait
 * @param lastCaughtUpMs when it last had all that the leader had; if never, when the leader began
 *     to wait
 */
public record FollowerProgress(
    int replicaId,
    long endOffset,
    long startOffset,
    long lastFetchMs,
    long lastCaughtUpMs,
    boolean isInSync) {}
