package io.tidelog.storage.tools.verify;

import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.scan.BatchWalk;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.SegmentBytes;
import io.tidelog.storage.tools.verify.VerifyOptions.Depth;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Checks the snapshots of the metadata log. A snapshot is a file of batches with consecutive
 * offsets from 0, all with the epoch in its name. The first batch is a control batch with a header,
 * and the last is one with a footer. A snapshot gets its name only when it is durable, so a crash
 * cannot leave an incomplete one.
 */
final class MetadataSnapshotsCheck {
  private static final Pattern NAME = Pattern.compile("[0-9]{20}-([0-9]{10})\\.checkpoint");

  private final PartitionContext context;
  private final FindingList findings;

  MetadataSnapshotsCheck(PartitionContext context, FindingList findings) {
    this.context = context;
    this.findings = findings;
  }

  void run() {
    for (Map.Entry<String, Long> file : context.files().sizes().entrySet()) {
      Matcher name = NAME.matcher(file.getKey());
      if (name.matches()) {
        Path path = context.files().folder().resolve(file.getKey());
        try {
          check(path, file.getValue(), Long.parseLong(name.group(1)));
        } catch (IOException unreadable) {
          tellUnreadable(path, unreadable);
        }
      }
    }
  }

  /** A running broker deletes old snapshots. */
  private void tellUnreadable(Path path, IOException unreadable) {
    if (context.state().stop() != Stop.RUNNING) {
      findings.add(Unreadable.finding(path, unreadable));
    }
  }

  private void check(Path path, long sizeBytes, long epoch) throws IOException {
    int most = (int) Math.min(sizeBytes, Integer.MAX_VALUE);
    try (DiskFile file = context.disk().openReadOnly(path);
        RecordsCheck records = new RecordsCheck(path, findings, contents())) {
      BatchWalk walk = BatchWalk.scan(file, 0, most);
      HeaderCheck headers = new HeaderCheck(path, findings);
      long next = 0;
      boolean isFooter = false;
      while (walk.end() < most) {
        int at = walk.end();
        LogPart rest = new LogPart(at, most, Math.max(next, 0), LogPart.OPEN);
        isFooter = false;
        switch (SegmentBytes.classify(file, walk, rest, Integer.MAX_VALUE)) {
          case SegmentBytes.Batch() -> {
            RecordBatch batch = walk.batch();
            headers.check(batch, at);
            compare(path, at, "base offset", batch.baseOffset(), next);
            compare(path, at, "leader epoch", batch.leaderEpoch(), epoch);
            isFooter = batch.isControl() && next > 0;
            next += batch.lastOffsetDelta() + 1L;
            if (isDeep()) {
              records.check(walk.wholeBatch(), at);
            }
          }
          case SegmentBytes.Legacy _ -> tell(path, at, "message format 0 or 1", "format 2");
          case SegmentBytes.Corrupt(var defect) -> {
            Stretch damage = Stretch.of(file, rest, walk.end(), defect);
            tell(path, at, damage.found(), damage.expected());
            next = damage.isTail() ? next : damage.nextOffset();
          }
        }
      }
      if (!isFooter) {
        tell(path, most, "no footer", "a control batch at the end");
      }
    }
  }

  private boolean isDeep() {
    return context.options().depth() == Depth.DEEP;
  }

  private Optional<RecordCheck> contents() {
    return isDeep()
        ? context.options().records().of(TopicPartition.METADATA.topic())
        : Optional.empty();
  }

  private void compare(Path path, int position, String what, long found, long expected) {
    if (found != expected) {
      tell(path, position, what + " " + found, String.valueOf(expected));
    }
  }

  private void tell(Path path, int position, String found, String expected) {
    findings.add(
        Finding.of(FindingKind.METADATA_SNAPSHOT_DAMAGED, path, position, found, expected));
  }
}
