package io.tidelog.replica;

import io.tidelog.healing.Healer;
import io.tidelog.healing.Replica;
import io.tidelog.storage.log.PartitionLog;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.metadata.PartitionRegistration;

/**
 * The leader in the metadata, which serves no client yet, because it may have lost its last
 * records.
 *
 * @param isSettled set by the {@link Healer} when it is known where the log ends
 * @param isForced whether it was neither the last leader nor known to have all committed records
 */
record ElectedReplica(
    int index,
    PartitionRegistration state,
    PartitionLog log,
    AtomicBoolean isSettled,
    boolean isForced,
    RemoteLogs remote)
    implements Partition, Replica.Elected {
  @Override
  public boolean isBecomingLeader() {
    return !log.isClosed();
  }
}
