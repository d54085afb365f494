package io.tidelog.metrics.snapshot;

/**
 * This broker's view of its cluster.
 *
 * @param brokers those that are registered and not fenced
 * @param leaderlessPartitions the partitions without a leader. Only the unfenced broker with the
 *     lowest id counts them, so that a sum over all brokers is right.
 * @param underReplicatedPartitions those that this broker leads with a replica outside the ISR
 */
public record ClusterStats(
    int brokers,
    boolean isActiveController,
    int leaderlessPartitions,
    int underReplicatedPartitions) {
  static final ClusterStats SINGLE_NODE = new ClusterStats(1, true, 0, 0);
}
