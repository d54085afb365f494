package io.tidelog.backup.restore;

import io.tidelog.backup.format.BadObjectException;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.LogId;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.format.Run;
import io.tidelog.inspect.StoredTransactions;
import io.tidelog.inspect.TransactionSummary;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.MutableRecordBatch;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.Utils;

/** Reads the records of a point without a data directory. */
public final class StoredRecords {
  private final PointReader reader;
  private final Set<String> split = new TreeSet<>();
  private final Set<Long> committing = new HashSet<>();
  private final Map<LogId, Set<ByteBuffer>> transactionalIds = new HashMap<>();

  /** Reads the state of the transactions. */
  public StoredRecords(PointReader reader) throws IOException {
    this.reader = reader;
    Point point = reader.point;
    StoredTransactions states = new StoredTransactions();
    for (LogCopy log : point.logs()) {
      if (log.id()
          .topic()
          .equals(org.apache.kafka.common.internals.Topic.TRANSACTION_STATE_TOPIC_NAME)) {
        Set<ByteBuffer> keys = new LinkedHashSet<>();
        transactionalIds.put(log.id(), keys);
        forEachBatch(
            log,
            batch ->
                batch.forEach(record -> {
                  if (record.hasKey()) {
                    keys.add(ByteBuffer.wrap(Utils.toArray(record.key())));
                    states.add(record.key(), record.value()).ifPresent(this::noteIfSplit);
                  }
                }));
      }
    }
    // At the cut of a running cluster, a decided transaction that is open has no marker anywhere,
    // and may lack records. In a stopped directory it has all records, and may have some markers.
    if (point.origin().kind() == Point.Kind.STOPPED_NODE) {
      states.all().stream()
          .filter(one -> one.state().equals("PrepareCommit"))
          .forEach(one -> committing.add(one.producerId()));
    }
  }

  private void noteIfSplit(TransactionSummary state) {
    for (Map.Entry<LogId, Point.Lag> lag : reader.point.lags().entrySet()) {
      LogId id = lag.getKey();
      if (state.state().equals("PrepareCommit")
          && state.startMs() + state.timeoutMs() >= lag.getValue().sinceMs()
          && state
              .partitions()
              .contains(new org.apache.kafka.common.TopicPartition(id.topic(), id.index()))) {
        split.add(state.id());
      }
    }
  }

  /** The transactional ids that may have committed records which a lagging partition lacks. */
  public Set<String> splitTransactions() {
    return split;
  }

  /** Whether a producer's transaction that is open at the point counts as committed. */
  boolean commits(long producerId) {
    return committing.contains(producerId);
  }

  /** The keys in a partition of the transaction coordinator; none for another log. */
  Set<ByteBuffer> transactionalIdsIn(LogId log) {
    return transactionalIds.getOrDefault(log, Set.of());
  }

  /**
   * Passes on what a read_committed consumer gets. A record is valid only during the call. The log
   * is downloaded twice, because a transaction's outcome follows its records.
   */
  public void forEachCommitted(LogCopy log, java.util.function.Consumer<Record> action)
      throws IOException {
    Map<Long, Long> firstOffsets = new HashMap<>();
    Set<Long> aborted = new HashSet<>();
    forEachBatch(
        log,
        batch -> {
          long first = transactionOf(batch, firstOffsets);
          if (batch.isControlBatch()) {
            for (Record marker : batch) {
              if (ControlRecordType.parse(marker.key()) == ControlRecordType.ABORT) {
                aborted.add(first);
              }
            }
          }
        });
    firstOffsets.keySet().removeIf(this::commits);
    aborted.addAll(firstOffsets.values());
    firstOffsets.clear();
    forEachBatch(
        log,
        batch -> {
          if (!aborted.contains(transactionOf(batch, firstOffsets)) && !batch.isControlBatch()) {
            for (Record record : batch) {
              if (record.offset() >= log.start()) {
                action.accept(record);
              }
            }
          }
        });
  }

  /**
   * The codec that compresses the most bytes in the largest run of these logs. Some producers send
   * small batches uncompressed, so the result is NONE only if no batch there is compressed.
   */
  public CompressionType codecOf(List<LogCopy> logs) throws IOException {
    List<Run> largest =
        logs.stream()
            .flatMap(log -> log.runs().stream())
            .max(Comparator.comparingInt(Run::sizeBytes))
            .stream()
            .toList();
    Map<CompressionType, Integer> bytes = new EnumMap<>(Map.of(CompressionType.NONE, 0));
    try (Download download = new Download(reader.archive, largest)) {
      for (Run run : largest) {
        for (MutableRecordBatch batch :
            MemoryRecords.readableRecords(download.next(run)).batches()) {
          bytes.merge(
              batch.compressionType(),
              batch.isCompressed() ? batch.sizeInBytes() : 0,
              Integer::sum);
        }
      }
    } catch (BadObjectException _) {
      return CompressionType.LZ4; // Reading the records reports the damage, or finds another copy.
    }
    return Collections.max(bytes.entrySet(), Map.Entry.comparingByValue()).getKey();
  }

  /** The first offset of a batch's transaction; its own if it has none. */
  private static long transactionOf(MutableRecordBatch batch, Map<Long, Long> open) {
    if (!batch.isTransactional()) {
      return batch.baseOffset();
    }
    long first = open.computeIfAbsent(batch.producerId(), id -> batch.baseOffset());
    if (batch.isControlBatch()) {
      open.remove(batch.producerId());
    }
    return first;
  }

  private void forEachBatch(LogCopy log, java.util.function.Consumer<MutableRecordBatch> action)
      throws IOException {
    try (Download download = new Download(reader.archive, log.runs())) {
      Salvage salvage = new Salvage(log.id(), reader.gaps, 0);
      for (Run run : log.runs()) {
        MemoryRecords.readableRecords(reader.next(download, log.id(), run, salvage, 0))
            .batches()
            .forEach(action);
      }
    }
  }
}
