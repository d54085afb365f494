package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.metadata.Features;
import io.tidelog.metadata.MetadataRecords;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.bootstrap.BootstrapMetadata;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.raft.DynamicVoter;
import org.apache.kafka.raft.DynamicVoters;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.server.common.KRaftVersion;

/** What {@code kafka-storage format} would write for a new cluster. */
public final class Bootstrap {
  private Bootstrap() {}

  /**
   * The records that the first active controller writes: the features of a single node, and
   * eligible leader replicas. If Kafka has formatted the directory, its records apply instead.
   */
  static BootstrapMetadata metadata(NodeContext context, Path directory) {
    Path formatted = directory.resolve(BootstrapMetadata.BINARY_BOOTSTRAP_FILENAME);
    if (context.around().disk().exists(formatted)) {
      return BootstrapMetadata.fromCheckpointFile(formatted);
    }
    List<ApiMessageAndVersion> records =
        new ArrayList<>(Features.initialRecords(MetadataImage.EMPTY, List.of()));
    records.add(
        MetadataRecords.featureLevel(
            EligibleLeaderReplicasVersion.FEATURE_NAME,
            EligibleLeaderReplicasVersion.ELRV_1.featureLevel()));
    return BootstrapMetadata.fromRecords(records, "Tidelog's defaults");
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
