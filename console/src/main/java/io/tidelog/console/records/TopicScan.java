package io.tidelog.console.records;

import io.tidelog.console.backend.Chunk;
import io.tidelog.console.backend.PartitionRecords;
import io.tidelog.console.backend.TopicRecords;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Merges the partitions' matches by timestamp into one page. Each partition stays in offset order.
 * The page's records are read a second time, so that only they are ever copied.
 */
final class TopicScan {
  /** A page ends with the record that takes its keys, values and headers past this size. */
  private static final long MAX_PAGE_BYTES = 2 << 20;

  private final RecordQuery query;
  private final RecordCursor records;
  private final Budget budget = new Budget();
  private final TopicRecords topic;

  /** By the partition's place in the query. It lacks the partitions whose leader is missing. */
  private final Map<Integer, PartitionScan> scans = new TreeMap<>();

  private final long[] starts;
  private final long[] ends;
  private final long[] logStarts;
  private final List<Unread> unread = new ArrayList<>();

  /** The offsets that were left to read before this page. {@code to} is exclusive. */
  private record Unread(int place, PartitionRecords partition, long from, long to) {}

  /**
   * A partition that cannot be read keeps its position and its floor, so that a later request
   * continues there.
   *
   * @param positions where each partition continues; null to start where the query says
   * @param floors the lowest offset to return of each partition; null for its log start offset
   * @param earlierLogStarts the log start offsets after the previous page, or null
   * @param requireTime throws if finding the starts, such as by time, has taken too long
   */
  TopicScan(
      TopicRecords topic,
      RecordQuery query,
      RecordCursor records,
      long[] positions,
      long[] floors,
      long[] earlierLogStarts,
      Runnable requireTime)
      throws IOException {
    this.topic = topic;
    this.query = query;
    this.records = records;
    this.starts = new long[query.partitions().size()];
    this.ends = new long[starts.length];
    this.logStarts = new long[starts.length];
    for (int i = 0; i < ends.length; i++) {
      requireTime.run();
      logStarts[i] = earlierLogStarts == null ? Cursors.UNKNOWN : earlierLogStarts[i];
      starts[i] = positions == null ? Cursors.UNKNOWN : positions[i];
      PartitionRecords partition = topic.partition(query.partitions().get(i)).orElse(null);
      if (partition == null) {
        ends[i] = floors == null ? Cursors.UNKNOWN : floors[i];
        continue;
      }
      long position = starts[i] == Cursors.UNKNOWN ? query.startIn(partition) : starts[i];
      ends[i] = query.onlyCommitted() ? partition.stableOffset() : partition.readLimit();
      long floor = floors == null ? 0 : floors[i] == Cursors.UNKNOWN ? ends[i] : floors[i];
      long low = Math.min(Math.max(partition.startOffset(), floor), ends[i]);
      scans.put(i, new PartitionScan(partition, query, records, budget, position, low, ends[i]));
      long lowest = logStarts[i] == Cursors.UNKNOWN ? low : Math.max(logStarts[i], floor);
      unread.add(
          query.isNewestFirst()
              ? new Unread(i, partition, lowest, Math.min(position, ends[i]))
              : new Unread(i, partition, Math.max(position, lowest), ends[i]));
    }
  }

  /** How many unread offsets a log start has passed. Call it after {@link #next}. */
  long countDeleted() throws IOException {
    long deleted = 0;
    for (Unread range : unread) {
      long logStart = range.partition().startOffset();
      logStarts[range.place()] = logStart;
      deleted += Math.max(0, Math.min(logStart, range.to()) - range.from());
    }
    return deleted;
  }

  long[] logStarts() {
    return logStarts;
  }

  long readBytes() {
    return budget.batchBytes();
  }

  long[] ends() {
    return ends;
  }

  long[] positions() {
    long[] positions = starts.clone();
    scans.forEach((i, scan) -> positions[i] = scan.position());
    return positions;
  }

  long remaining() {
    // Several partitions with huge offsets could overflow.
    return scans.values().stream()
        .mapToLong(PartitionScan::remaining)
        .reduce(0, (a, b) -> a + Math.min(b, Long.MAX_VALUE - a));
  }

  /** The next page. It is short if the budget runs out. */
  List<RecordView> next(BooleanSupplier isOverdue) throws IOException {
    Comparator<PartitionScan> oldestFirst =
        Comparator.comparingLong(PartitionScan::nextTimestampMs)
            .thenComparingInt(PartitionScan::index);
    PriorityQueue<PartitionScan> queue =
        new PriorityQueue<>(query.isNewestFirst() ? oldestFirst.reversed() : oldestFirst);
    List<PartitionScan> left = scans.values().stream().filter(scan -> !scan.isDone()).toList();
    Map<Integer, Long> bounds =
        topic.timestampBounds(
            left.stream().map(PartitionScan::index).toList(), query.isNewestFirst());
    for (PartitionScan scan : left) {
      if (bounds.containsKey(scan.index())) {
        scan.estimate(bounds.get(scan.index()));
      } else if (!isOverdue.getAsBoolean()) {
        scan.estimate();
      }
      queue.add(scan);
    }
    List<Match> page = new ArrayList<>();
    long pageBytes = 0;
    boolean hasAdvanced = false;
    while (!queue.isEmpty() && page.size() < query.limit() && pageBytes < MAX_PAGE_BYTES) {
      PartitionScan scan = queue.remove();
      if (scan.hasMatch()) {
        Match match = scan.take();
        page.add(match);
        pageBytes += RecordView.shownBytes(match.sizeBytes(), query);
        hasAdvanced = true;
      } else if ((hasAdvanced && (budget.isSpent() || topic.hasFetchedEnough()))
          || isOverdue.getAsBoolean()) {
        break;
      } else {
        scan.scan();
        hasAdvanced |= !scan.hasMatch();
      }
      if (!scan.isDone()) {
        queue.add(scan);
      }
    }
    return views(page);
  }

  /** Leaves out a record that retention or compaction has removed since it matched. */
  private List<RecordView> views(List<Match> page) throws IOException {
    Map<PartitionRecords, NavigableMap<Long, Match>> wanted = new HashMap<>();
    IdentityHashMap<Match, RecordView> views = new IdentityHashMap<>();
    for (Match match : page) {
      if (match.unreadable() == null) {
        wanted
            .computeIfAbsent(match.partition(), unused -> new TreeMap<>())
            .put(match.offset(), match);
      } else {
        views.put(match, RecordView.of(match.partition().index(), match.unreadable()));
      }
    }
    for (var entry : wanted.entrySet()) {
      NavigableMap<Long, Match> left = entry.getValue();
      while (!left.isEmpty()) {
        long first = left.firstKey();
        if (entry.getKey().read(first, 1) instanceof Chunk.Batches read) {
          for (RecordBatch batch : read.batches()) {
            addViews(entry.getKey(), batch, left, views);
          }
        }
        left.remove(first);
      }
    }
    return page.stream().map(views::get).filter(Objects::nonNull).toList();
  }

  private void addViews(
      PartitionRecords partition,
      RecordBatch batch,
      NavigableMap<Long, Match> left,
      IdentityHashMap<Match, RecordView> views)
      throws IOException {
    PartitionRecords.Outcome outcome =
        batch.isTransactional() && !batch.isControl() ? partition.outcome(batch) : null;
    try {
      records.open(batch, PartitionRecords.UNPACK_LIMITS);
      while (!left.isEmpty() && left.firstKey() <= batch.lastOffset() && records.next()) {
        Match match = left.remove(records.offset());
        if (match != null) {
          views.put(match, RecordView.of(query, partition.index(), batch, records, outcome));
        }
      }
    } catch (InvalidBatchException changedSinceItMatched) {
      // The next scan reports the batch as corrupt.
    }
  }
}
