package io.tidelog.replica;

import io.tidelog.replication.Follower;
import io.tidelog.storage.log.PartitionLog;
import org.apache.kafka.metadata.PartitionRegistration;

/** A partition that this broker copies from its leader. */
public record FollowerReplica(
    int index, PartitionRegistration state, PartitionLog log, Follower follower, RemoteLogs remote)
    implements Partition {}
