package io.tidelog.feature;

import io.tidelog.config.FeatureSpec;
import io.tidelog.config.ServerSettings;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.coordinator.txn.Transactions;
import io.tidelog.health.Reporting;
import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * An optional part of a node, such as the backup. It loads no class until its settings or a request
 * ask for it. {@link CombinedNode#features} lists the features that have started.
 */
public interface NodeFeature extends Reporting, Closeable {
  /** The steps of a shutdown, in their order. */
  enum Phase {
    /** The coordinators and the replication still run. */
    LAST_WRITES,
    /** No metadata change may reach a coordinator that is closed. */
    METADATA,
    /** The listeners still run, so that delayed requests get their responses. */
    REQUESTS,
    /** No client is left, and the logs are still open. */
    STORAGE
  }

  /** What a feature runs on. No client can connect yet. */
  record Host(CombinedNode node, Transactions transactions, Groups groups, Surroundings around) {}

  /**
   * Found by {@link java.util.ServiceLoader}, if the {@link FeatureSpec} with its name is enabled.
   */
  interface Provider {
    String name();

    /** Runs before anything reads or changes the data directories. */
    default void prepare(ServerSettings settings, List<Path> directories, Surroundings around)
        throws IOException {}

    /** Whether the feature is a {@link io.tidelog.healing.StoredCopy} of a log. */
    default boolean copies(TopicPartition partition, LogSettings settings) {
      return false;
    }

    /** Runs when the logs are open. Their retention may begin long before {@link #start}. */
    default void opened(LogStore store, ServerSettings settings) {}

    /** Must not wait for another server. */
    NodeFeature start(Host host) throws IOException;
  }

  /** When it is closed. A second close must have no effect. */
  Phase shutdownPhase();

  /** The private calls that it serves. */
  default List<NodeCall> calls() {
    return List.of();
  }
}
