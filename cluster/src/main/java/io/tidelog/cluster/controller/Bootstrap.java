package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.metadata.Features;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.raft.DynamicVoter;
import org.apache.kafka.raft.DynamicVoters;
import org.apache.kafka.server.common.KRaftVersion;

/** What {@code kafka-storage format} would write for a new cluster. */
public final class Bootstrap {
  private Bootstrap() {}

  /**
   * The records that the first active controller writes: those that Kafka's format step or {@code
   * tidelog users add} left in the directory, or else the default features.
   */
  static BootstrapMetadata metadata(NodeContext context, Path directory) {
    Path formatted = directory.resolve(BootstrapMetadata.BINARY_BOOTSTRAP_FILENAME);
    if (context.around().disk().exists(formatted)) {
      return BootstrapMetadata.fromCheckpointFile(formatted);
    }
    return BootstrapMetadata.fromRecords(Features.ofNewCluster(), "Tidelog's defaults");
  }

  /** Atomically writes the snapshot that makes this node the only voter of a dynamic quorum. */
  public static void writeFirstVoter(NodeContext context, Path directory) throws IOException {
    Endpoint own = context.cluster().controllerEndpoints().get(0);
    DynamicVoter voter =
        new DynamicVoter(
            context.identity().directoryIds().get(directory),
            context.nodeId(),
            own.host(),
            own.port());
    try {
      Formatter.writeBoostrapSnapshot(
          directory.toAbsolutePath().toString(),
          metadata(context, directory),
          Optional.of(new DynamicVoters(List.of(voter))),
          KRaftVersion.KRAFT_VERSION_1.featureLevel(),
          own.listener());
    } catch (UncheckedIOException e) {
      throw e.getCause();
    }
  }
}
