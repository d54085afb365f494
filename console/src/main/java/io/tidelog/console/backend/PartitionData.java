package io.tidelog.console.backend;

import io.tidelog.disk.Disk;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Read access to a local replica: a broker's live log, or its files. Thread-safe. */
public interface PartitionData extends PartitionRecords {
  /** A transaction without a marker yet. */
  record OpenTransaction(
      long producerId, int producerEpoch, long firstOffset, long lastTimestampMs) {}

  TopicPartition id();

  @Override
  default int index() {
    return id().partition();
  }

  Disk disk();

  Path directory();

  /** Empty without a broker. */
  Optional<PartitionLog> log();

  /** Empty with a broker, and for a directory without a segment. */
  default Optional<ReadOnlyPartition> files() throws IOException {
    return Optional.empty();
  }

  /** Makes the next call of {@link #files} list them again. */
  default void listAgain() {}

  LogSettings settings();

  /** Without a broker, the last stable offset may take a scan of the last segment. */
  LogView.Offsets offsets() throws IOException;

  @Override
  default long stableOffset() throws IOException {
    return offsets().stable();
  }

  long sizeBytes() throws IOException;

  int segmentCount() throws IOException;

  List<OpenTransaction> openTransactions() throws IOException;
}
