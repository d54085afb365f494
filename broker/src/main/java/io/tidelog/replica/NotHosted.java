package io.tidelog.replica;

import io.tidelog.storage.log.PartitionLog;
import org.apache.kafka.common.errors.NotLeaderOrFollowerException;
import org.apache.kafka.metadata.PartitionRegistration;

/** A partition of which this broker has no log. Whatever needs one fails. */
record NotHosted(int index, PartitionRegistration state) implements Partition {
  @Override
  public boolean isLocal() {
    return false;
  }

  @Override
  public PartitionLog log() {
    throw new NotLeaderOrFollowerException("This broker has no replica of the partition.");
  }
}
