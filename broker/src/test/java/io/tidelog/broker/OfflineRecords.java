package io.tidelog.broker;

import io.tidelog.disk.Disk;
import io.tidelog.disk.ReadOnlyDisk;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.UnpackLimits;
import io.tidelog.record.compress.KafkaCodecs;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.readonly.BatchCursor;
import io.tidelog.storage.readonly.Outcome;
import io.tidelog.storage.readonly.Outcomes;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.tools.explain.OffsetExplanation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The records of a partition according to the offline reader, by offset.
 *
 * @param read in order, as the library and the console read
 * @param explained one by one, as {@code explain offset} finds them
 */
record OfflineRecords(Map<Long, Seen> read, Map<Long, Seen> explained) {

  enum Fate {
    COMMITTED,
    ABORTED,
    UNDECIDED
  }

  record Seen(String line, Fate fate) {}

  static OfflineRecords of(Disk anyDisk, Path data, String topic) throws IOException {
    Disk disk = new ReadOnlyDisk(anyDisk);
    TopicPartition name = new TopicPartition(topic, 0);
    OfflineRecords records = new OfflineRecords(new TreeMap<>(), new TreeMap<>());
    Optional<ReadOnlyPartition> partition =
        ReadOnlyPartition.list(disk, data.resolve(name.folderName()), name);
    if (partition.isPresent()) {
      records.readAll(partition.get());
      ReadOnlyPartition log = ReadOnlyPartition.find(disk, data, name);
      for (long offset : records.read.keySet()) {
        records.explain(OffsetExplanation.of(log, offset));
      }
    }
    return records;
  }

  private void readAll(ReadOnlyPartition partition) throws IOException {
    BatchCursor cursor = new BatchCursor(partition, partition.startOffset());
    Outcomes outcomes = new Outcomes(partition);
    try (KafkaCodecs codecs = KafkaCodecs.create()) {
      RecordCursor record = new RecordCursor(codecs);
      while (cursor.offset() < partition.endOffset()) {
        try {
          cursor.advance(batch -> {
            Fate fate = fate(outcomes.of(batch));
            record.open(batch, UnpackLimits.DEFAULT);
            while (!batch.isControl() && record.next()) {
              if (record.offset() >= partition.startOffset()) {
                String line = line(record.timestamp(), record.key(), record.value());
                read.put(record.offset(), new Seen(line, fate));
              }
            }
            return true;
          });
        } catch (LostOffsetsException lost) {
          cursor.seek(lost.stretch().part().endOffset());
        }
      }
    }
  }

  private static Fate fate(Outcome outcome) {
    if (outcome.isServed()) {
      return Fate.COMMITTED;
    }
    return outcome instanceof Outcome.Aborted ? Fate.ABORTED : Fate.UNDECIDED;
  }

  private void explain(OffsetExplanation found) {
    Fate other = found.aborted().isPresent() ? Fate.ABORTED : Fate.UNDECIDED;
    String line =
        found
            .record()
            .map(record -> line(record.timestampMs(), record.key(), record.value()))
            .orElse(found.place().name());
    explained.put(found.offset(), new Seen(line, found.isCommitted() ? Fate.COMMITTED : other));
  }

  private static String line(long timestampMs, ByteBuffer key, ByteBuffer value) {
    return timestampMs + " " + ServedRecords.text(key) + " " + ServedRecords.text(value);
  }

  /**
   * Compares the records that both can read.
   *
   * @param areSegmentsIntact if so, no record or outcome that the broker has may be missing
   */
  List<String> differencesFrom(ServedRecords served, boolean areSegmentsIntact) {
    List<String> differences = new ArrayList<>();
    served
        .all()
        .forEach((offset, line) -> {
          Fate other = offset < served.stable() ? Fate.ABORTED : Fate.UNDECIDED;
          Seen byBroker =
              new Seen(line, served.committed().containsKey(offset) ? Fate.COMMITTED : other);
          for (Map<Long, Seen> offline : List.of(read, explained)) {
            Seen seen = offline.get(offset);
            if (seen == null ? areSegmentsIntact : !agree(seen, byBroker, areSegmentsIntact)) {
              differences.add(
                  "offset %d is %s offline, and %s on the broker"
                      .formatted(offset, seen, byBroker));
            }
          }
        });
    return differences;
  }

  private static boolean agree(Seen offline, Seen byBroker, boolean mustDecide) {
    return offline.line.equals(byBroker.line)
        && (offline.fate == byBroker.fate
            || byBroker.fate == Fate.UNDECIDED
            || (offline.fate == Fate.UNDECIDED && !mustDecide));
  }
}
