package io.tidelog.healing;

import io.tidelog.config.ConfigLookup;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.storage.log.PartitionLog;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.NullMarked;

/** What healing needs of its broker: the metadata and the replicas. Any thread may call it. */
@NullMarked
public interface HealingHost {
  /** A topic with all its partitions, also those on other brokers. */
  interface HostedTopic {
    String name();

    Uuid id();

    List<? extends Replica> partitions();

    Optional<? extends Replica> partition(int index);
  }

  NodeIdentity node();

  MetadataImage image();

  ConfigLookup configs();

  Collection<? extends HostedTopic> all();

  Optional<? extends HostedTopic> find(String name);

  /** The local replica that has this log. */
  Optional<? extends Replica> replicaOf(PartitionLog log);

  /** Lets the remote store, which may have records that no replica has, settle the log's end. */
  CompletableFuture<Void> settleRemote(PartitionLog log, int leaderEpoch);
}
