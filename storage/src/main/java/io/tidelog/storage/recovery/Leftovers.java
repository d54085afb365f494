package io.tidelog.storage.recovery;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.PartitionFiles;
import io.tidelog.storage.checkpoint.SideFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.segment.TxnIndex;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableSet;
import java.util.OptionalLong;
import java.util.TreeSet;

/**
 * The useless files that an interrupted run left in a partition directory: files renamed for
 * deletion, half-written files, and indexes without a {@code .log}. A durable index without a
 * {@code .log} also shows that its segment is missing, unless the segment was renamed for deletion.
 */
final class Leftovers {
  private static final List<String> USELESS =
      List.of(SegmentFiles.DELETED, SegmentFiles.CLEANED, ".tmp", ".new");
  private static final List<String> CACHES =
      List.of(SegmentFiles.OFFSET_INDEX, SegmentFiles.TIME_INDEX, SegmentFiles.TXN_INDEX);

  private final NavigableSet<Long> logs;
  private final NavigableSet<Long> setAside = new TreeSet<>();
  private final NavigableSet<Long> missing = new TreeSet<>();

  private Leftovers(NavigableSet<Long> logs) {
    this.logs = logs;
  }

  /**
   * Deletes them. Does not report missing last segments, because the log end offset shows those.
   */
  static void remove(Listing listing, KnownState known, LossReport losses, LostMarkers markers)
      throws IOException {
    Disk disk = listing.disk();
    Path directory = listing.folder();
    Leftovers leftovers = new Leftovers(listing.logs());
    if (known.stop() != KnownState.Stop.CLEAN) { // The crash may have come between two renames.
      leftovers.setAside.addAll(
          SegmentFiles.baseOffsets(listing.names(), SegmentFiles.LOG + SegmentFiles.DELETED));
    }
    List<String> useless = leftovers.find(listing.names());
    for (long base : leftovers.missing) {
      Long next = leftovers.logs.higher(base);
      long end = next == null ? Math.max(known.recoveryPoint(), base) : next;
      if (known.shouldHave(base, end)) {
        Path index = SegmentFiles.path(directory, base, SegmentFiles.TXN_INDEX);
        markers.keep(TxnIndex.at(disk, index), base, end);
        Path aside = SegmentFiles.path(directory, base, SegmentFiles.LOG + SegmentFiles.DELETED);
        if (useless.remove(aside.getFileName().toString())) {
          new CutCopy(disk).insteadOf(aside); // the only remaining copy of these records
        }
      }
    }
    for (long base : leftovers.missing) {
      Long next = leftovers.logs.higher(base);
      if (next != null) {
        losses.lacksSegment(base, next); // A replica records it before the evidence is deleted.
      }
    }
    for (String name : useless) {
      if (disk.exists(directory.resolve(name))) { // Recording a loss reuses its temporary file.
        disk.delete(directory.resolve(name));
      }
    }
  }

  private List<String> find(List<String> names) {

    List<String> useless = new ArrayList<>();
    for (String name : names) {
      String ending = name.substring(Math.max(0, name.lastIndexOf('.')));
      if ((USELESS.contains(ending) || isOrphan(name))
          && PartitionFiles.isOwn(name)
          && !name.equals(SideFile.SEGMENTS.fileName())) {
        useless.add(name);
      }
    }
    return useless;
  }

  private boolean isOrphan(String name) {
    for (String suffix : CACHES) {
      OptionalLong base = SegmentFiles.baseOffset(name, suffix);
      if (base.isPresent() && !logs.contains(base.getAsLong())) {
        if (!setAside.contains(base.getAsLong())) {
          missing.add(base.getAsLong());
        }
        return true;
      }
    }
    // Kafka leaves it behind when it deletes the segment.
    OptionalLong summarized = SegmentFiles.baseOffset(name, SegmentFiles.SUMMARY);
    return summarized.isPresent() && !logs.contains(summarized.getAsLong());
  }
}
