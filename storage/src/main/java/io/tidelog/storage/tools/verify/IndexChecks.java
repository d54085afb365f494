package io.tidelog.storage.tools.verify;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/**
 * Checks a segment's two indexes against its log. Findings are less severe if the indexes are
 * {@link Trust#REBUILT} or {@link Trust#GROWING}.
 */
final class IndexChecks implements AutoCloseable {

  /** How much a broker relies on a segment's indexes. */
  enum Trust {
    /** They are used as they are. */
    WHOLE,
    /** They are used as they are, but the last entries may not be written yet. */
    GROWING,
    /** The next startup rebuilds them. */
    REBUILT
  }

  private static final int RAFT_INDEX_BYTES = 10 << 20;

  private final PartitionContext context;
  private final long baseOffset;
  private final Trust trust;
  private final boolean isActive;
  private final FindingList findings = new FindingList();
  private final FindingList sink;
  private final List<DiskFile> opened = new ArrayList<>();
  private OffsetIndexCheck offsets;
  private TimeIndexCheck times;
  private boolean isLegacy;

  private IndexChecks(PartitionContext context, long baseOffset, Trust trust, FindingList sink) {
    this.sink = sink;
    this.context = context;
    this.baseOffset = baseOffset;
    this.isActive = context.files().nextBase(baseOffset).isEmpty();
    this.trust = trust == Trust.WHOLE && isUntrimmedMetadata() ? Trust.REBUILT : trust;
  }

  /**
   * Kafka's Raft log closes its indexes at their full size, so entries from before a truncation can
   * follow the valid ones. It rebuilds them at each startup.
   */
  private boolean isUntrimmedMetadata() {
    return isActive
        && context.isMetadata()
        && context.files().sizeBytes(baseOffset, SegmentFiles.OFFSET_INDEX) == RAFT_INDEX_BYTES;
  }

  /**
   * Opens the indexes that exist.
   *
   * @param sink receives unreadable files immediately, and all other findings at the end
   */
  static IndexChecks open(
      PartitionContext context, long baseOffset, Trust trust, FindingList sink) {
    IndexChecks checks = new IndexChecks(context, baseOffset, trust, sink);
    checks.open();
    return checks;
  }

  private void open() {
    try {
      DiskFile file = openOrTell(SegmentFiles.OFFSET_INDEX);
      if (file != null) {
        offsets =
            new OffsetIndexCheck(
                IndexEntries.ofOffsets(file, baseOffset, findings),
                findings,
                baseOffset,
                context.indexIntervalBytes());
      }
    } catch (IOException unreadable) {
      giveUpOffsets(unreadable);
    }
    try {
      DiskFile file = openOrTell(SegmentFiles.TIME_INDEX);
      if (file != null) {
        times = new TimeIndexCheck(IndexEntries.ofTimes(file, baseOffset, findings), findings);
      }
    } catch (IOException unreadable) {
      giveUpTimes(unreadable);
    }
  }

  /** An unreadable index does not stop the check of its log. */
  private void giveUpOffsets(IOException unreadable) {
    offsets = null;
    sink.add(
        Unreadable.finding(
            context.files().path(baseOffset, SegmentFiles.OFFSET_INDEX), unreadable));
  }

  private void giveUpTimes(IOException unreadable) {
    times = null;
    sink.add(
        Unreadable.finding(context.files().path(baseOffset, SegmentFiles.TIME_INDEX), unreadable));
  }

  private DiskFile openOrTell(String suffix) throws IOException {
    Disk disk = context.disk();
    Path path = context.files().path(baseOffset, suffix);
    try {
      DiskFile file = disk.openReadOnly(path);
      opened.add(file);
      return file;
    } catch (NoSuchFileException missing) {
      if (trust != Trust.GROWING && context.files().sizeBytes(baseOffset, SegmentFiles.LOG) > 0) {
        findings.add(
            Finding.of(
                FindingKind.INDEX_MISSING,
                path,
                0,
                "no such file",
                "an index for the existing segment"));
      }
      return null;
    }
  }

  void add(BatchFacts batch) {
    if (offsets != null) {
      try {
        offsets.add(batch);
      } catch (IOException unreadable) {
        giveUpOffsets(unreadable);
      }
    }
    if (times != null) {
      try {
        times.add(batch);
      } catch (IOException unreadable) {
        giveUpTimes(unreadable);
      }
    }
    if (times != null && offsets != null && offsets.isLastIndexed(batch)) {
      times.markIndexed();
    }
  }

  /**
   * Reports nothing about the indexes of a segment with format 0 or 1 messages. Their entries
   * follow older rules, and Kafka before 0.10.1 wrote no time index.
   */
  void skipLegacySegment() {
    isLegacy = true;
    offsets = null;
    times = null;
  }

  void passOver(Stretch damage) {
    if (offsets != null) {
      try {
        offsets.passOver(damage);
      } catch (IOException unreadable) {
        giveUpOffsets(unreadable);
      }
    }
    if (times != null) {
      try {
        times.passOver(damage);
      } catch (IOException unreadable) {
        giveUpTimes(unreadable);
      }
    }
  }

  /**
   * Reports the findings at the end of the log.
   *
   * @param missing offsets that may be missing at its end
   * @return one more than the last of those offsets that a trusted index lists
   */
  OptionalLong end(int logBytes, OffsetRange missing) {
    if (isLegacy) {
      return OptionalLong.empty();
    }
    boolean growsMeanwhile = context.state().stop() == Stop.RUNNING && isActive;
    OptionalLong named = OptionalLong.empty();
    if (offsets != null && !growsMeanwhile) {
      try {
        named = offsets.end(logBytes, missing);
      } catch (IOException unreadable) {
        giveUpOffsets(unreadable);
      }
    }
    if (times != null && !growsMeanwhile) {
      times.end(missing.start());
    }
    requireComplete();
    if (trust == Trust.REBUILT) {
      reportStale();
      return OptionalLong.empty();
    }
    sink.add(findings);
    return named;
  }

  private void requireComplete() {
    if (offsets != null && trust != Trust.GROWING) {
      offsets.requireComplete();
    }
    boolean hasClosingEntry = !isActive || trust == Trust.WHOLE && !context.isMetadata();
    if (times != null && hasClosingEntry) {
      times.requireComplete();
    } else if (times != null && trust == Trust.WHOLE) {
      times.requireIndexed();
    }
  }

  private void reportStale() {
    findings.all().stream()
        .filter(finding -> finding.severity() != Severity.NOTE)
        .map(Finding::file)
        .distinct()
        .forEach(file -> sink.add(stale(firstIn(file))));
  }

  private Finding firstIn(Path file) {
    return findings.all().stream()
        .filter(finding -> finding.file().equals(file))
        .findFirst()
        .orElseThrow();
  }

  private static Finding stale(Finding first) {
    return Finding.of(
        FindingKind.INDEX_STALE, first.file(), first.position(), first.found(), first.expected());
  }

  @Override
  public void close() throws IOException {
    for (DiskFile file : opened) {
      file.close();
    }
  }
}
