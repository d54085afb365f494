package io.tidelog.cli.dump;

import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.EpochEntry;
import io.tidelog.storage.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.checkpoint.PartitionMetadata;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.checkpoint.StoredCursors;
import io.tidelog.storage.checkpoint.StoredOptions;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.segment.SegmentSummary;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;
import java.util.OptionalLong;

/** The small files beside the logs, which their names alone tell apart. */
final class SideFileDump {
  private SideFileDump() {}

  /** The dump of a side file; empty if its name is not that of one. */
  static Optional<FileDump> of(Disk disk, Path file) {
    Path directory = file.getParent();
    String name = file.getFileName().toString();
    Optional<SideFile> ranges = SideFile.named(name);
    if (ranges.isPresent()) {
      return Optional.of(rows -> ranges(ranges.get(), disk, directory, rows));
    }
    if (name.matches("[0-9]{20}\\.summary(\\..*)?")) {
      return Optional.of(
          rows -> SegmentSummary.read(disk, file).map(SideFileDump::summary).ifPresent(rows::row));
    }
    return switch (name) {
      case LeaderEpochCheckpoint.FILE_NAME -> Optional.of(rows -> epochs(disk, directory, rows));

      case PartitionMetadata.FILE_NAME -> Optional.of(rows -> topicId(disk, directory, rows));
      case StoredOptions.FILE_NAME -> Optional.of(rows -> options(disk, directory, rows));
      case StoredCursors.FILE_NAME -> Optional.of(rows -> cursors(disk, directory, rows));
      case MetaProperties.FILE_NAME -> Optional.of(rows -> owner(disk, directory, rows));
      case CleanShutdownMarker.FILE_NAME -> Optional.of(rows -> cleanStop(disk, directory, rows));
      default ->
          Arrays.stream(OffsetCheckpoint.Kind.values())
              .filter(kind -> kind.fileName().equals(name))
              .findFirst()
              .map(kind -> rows -> offsets(new OffsetCheckpoint(disk, directory, kind), rows));
    };
  }

  private static Row summary(SegmentSummary summary) {
    return Row.of("segmentSummary")
        .with("logBytes", summary.logBytes())
        .with("maxTimestampMs", summary.maxTimestamp())
        .with("confirmsTxnIndex", summary.abortsSum().isPresent());
  }

  private static void offsets(OffsetCheckpoint checkpoint, Rows rows) throws IOException {
    checkpoint
        .read()
        .forEach((partition, offset) ->
            rows.row(
                Row.of("offset")
                    .with("topic", partition.topic())
                    .with("partition", partition.partition())
                    .with("offset", offset)));
  }

  private static void epochs(Disk disk, Path directory, Rows rows) throws IOException {
    for (EpochEntry entry : new LeaderEpochCheckpoint(disk, directory).read()) {
      rows.row(
          Row.of("epoch").with("epoch", entry.epoch()).with("startOffset", entry.startOffset()));
    }
  }

  private static void ranges(SideFile file, Disk disk, Path directory, Rows rows)
      throws IOException {
    for (OffsetRange stored : file.in(disk, directory).read()) {
      Row row = Row.of(file.name().toLowerCase(Locale.ROOT)).with("firstOffset", stored.start());
      boolean isOpen = stored.isOpen();
      rows.row(isOpen ? row.with("endUnknown", true) : row.with("lastOffset", stored.end() - 1));
    }
  }

  private static void topicId(Disk disk, Path directory, Rows rows) throws IOException {
    Optional<TopicId> id = new PartitionMetadata(disk, directory).read();
    id.ifPresent(found -> rows.row(Row.of("topic").with("topicId", found.toString())));
  }

  private static void options(Disk disk, Path directory, Rows rows) throws IOException {
    StoredOptions.read(disk, directory)
        .orElse(StoredOptions.NONE)
        .values()
        .forEach((option, value) ->
            rows.row(Row.of("option").with("name", option.key()).with("value", value)));
  }

  private static void cursors(Disk disk, Path directory, Rows rows) throws IOException {
    new StoredCursors(disk, directory)
        .read()
        .forEach(
            (name, offset) -> rows.row(Row.of("cursor").with("name", name).with("offset", offset)));
  }

  private static void owner(Disk disk, Path directory, Rows rows) throws IOException {
    var zooKeeper = MetaProperties.readZooKeeperIdentity(disk, directory);
    if (zooKeeper.isPresent()) {
      Row row = Row.of("owner");
      zooKeeper.get().clusterId().ifPresent(id -> row.with("clusterId", id));
      rows.row(row.with("nodeId", zooKeeper.get().brokerId()).with("zooKeeper", true));
      return;
    }
    Optional<MetaProperties> owner = MetaProperties.read(disk, directory);
    owner.ifPresent(found -> {
      Row row = Row.of("owner").with("clusterId", found.clusterId()).with("nodeId", found.nodeId());
      found.directoryId().ifPresent(id -> row.with("directoryId", id.toString()));
      found.others().forEach(row::with);
      rows.row(row);
    });
  }

  private static void cleanStop(Disk disk, Path directory, Rows rows) throws IOException {
    OptionalLong epoch = new CleanShutdownMarker(disk, directory).brokerEpoch();
    Row row = Row.of("cleanStop");
    epoch.ifPresent(found -> row.with("brokerEpoch", found));
    rows.row(row);
  }
}
