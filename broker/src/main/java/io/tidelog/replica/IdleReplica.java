package io.tidelog.replica;

import io.tidelog.storage.log.PartitionLog;
import org.apache.kafka.metadata.PartitionRegistration;

/** A local replica without a role: the partition has no leader, or the log has failed. */
record IdleReplica(int index, PartitionRegistration state, PartitionLog log) implements Partition {}
