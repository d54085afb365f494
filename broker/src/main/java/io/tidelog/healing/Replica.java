package io.tidelog.healing;

import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.NullMarked;

/** What healing needs of a partition in its role. {@code Partition} describes the methods. */
@NullMarked
public interface Replica {
  /** The leader in the metadata, which serves no client until it knows where its log ends. */
  interface Elected extends Replica {
    /** Healing sets it when it is known where the log ends. */
    AtomicBoolean isSettled();

    /** Whether it was neither the last leader nor known to have all committed records. */
    boolean isForced();
  }

  int index();

  PartitionRegistration state();

  PartitionLog log();

  int leaderEpoch();

  boolean isLocal();

  boolean isLeader();

  boolean isStillLeader();

  TopicPartition topicPartition();

  boolean isClosed();
}
