package io.tidelog.replica;

import io.tidelog.log.PartitionLog;

/**
 * A partition that this broker leads.
 *
 * @param index the partition's index, from 0
 * @param leaderEpoch the epoch for appends and for validating a client's epoch
 * @param log its log, which is closed when the topic is deleted
 */
public record Partition(int index, int leaderEpoch, PartitionLog log) {}
