package io.tidelog.storage.readonly;

import io.tidelog.disk.Disk;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.scan.TruncatedFileException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.SummaryCheck;
import io.tidelog.storage.segment.TxnIndex;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/**
 * A {@code .txnindex} that its segment's summary has confirmed, so a reader may search it. No
 * descriptor stays open. Thread-safe.
 *
 * @param confirmed the attributes of the file before the check
 */
@NullMarked
record ConfirmedIndex(Disk disk, Path file, List<Object> confirmed) {
  static Optional<ConfirmedIndex> of(Disk disk, Path file, SummaryCheck summary)
      throws IOException {
    ConfirmedIndex index = new ConfirmedIndex(disk, file, attributes(disk, file));
    return summary.confirmsAborts(TxnIndex.at(disk, file)) ? Optional.of(index) : Optional.empty();
  }

  private static List<Object> attributes(Disk disk, Path file) throws IOException {
    return disk.exists(file) ? ListedSegment.attributes(disk, file, true) : List.of();
  }

  /** The aborts that overlap {@code [from, upTo)}. Empty if the file has changed. */
  Optional<List<AbortedTransaction>> between(long from, long upTo) throws IOException {
    List<AbortedTransaction> found = new ArrayList<>();
    TxnIndex index = TxnIndex.at(disk, file);
    index.checked();
    try {
      index.collect(from, upTo, found);
      // After the search, because compaction can replace the file with one that has fewer aborts.
      return attributes(disk, file).equals(confirmed) ? Optional.of(found) : Optional.empty();
    } catch (CorruptLogException | NoSuchFileException | TruncatedFileException changed) {
      return Optional.empty();
    }
  }
}
