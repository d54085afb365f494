package io.tidelog.console.bytes;

import io.tidelog.http.Source;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.checkpoint.OffsetCheckpoint;
import io.tidelog.storage.compaction.CompactionPlan;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.producer.ActiveProducer;
import io.tidelog.storage.retention.Verdict;
import io.tidelog.storage.store.CompactionOutlook;
import io.tidelog.storage.store.Uncleanable;
import io.tidelog.storage.tools.explain.CompactionDue;
import io.tidelog.storage.tools.explain.RetentionExplanation;
import io.tidelog.storage.tools.explain.RetentionExplanation.Answer;
import io.tidelog.storage.view.LogView;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Describes the log of a partition: offsets, segments, retention, compaction and transactions. */
final class LogOverviews {
  static final int SEGMENTS_PER_PAGE = 10;
  static final int MAX_BLOCKS = 48;
  private static final int MAX_REMOTE_BLOCKS = MAX_BLOCKS / 2;
  private static final String TIERED =
      " The topic is tiered, so this applies to the remote copy. After the upload, local.retention.ms and local.retention.bytes delete the local files.";

  /** The most states that the local segments of one log have. */
  private static final int LOCAL_STRETCHES = 5;

  private static final int MAX_TRANSACTIONS = 100;
  private static final List<String> SUFFIXES =
      List.of(
          SegmentFiles.LOG,
          SegmentFiles.OFFSET_INDEX,
          SegmentFiles.TIME_INDEX,
          SegmentFiles.TXN_INDEX,
          SegmentFiles.SNAPSHOT);

  private final Source source;
  private final OpenTransactionSearch transactions = new OpenTransactionSearch();

  /** What the user may see besides offsets and sizes. */
  record Rights(boolean read, boolean configs) {}

  enum State {
    ACTIVE,
    CLOSED,
    /** The next retention check deletes it. */
    DELETABLE,
    /** Compaction has passed over all of it. */
    CLEAN,
    /** Compaction has not passed over all of it. */
    DIRTY,
    /** It is in the remote store, and still on the local disk. */
    UPLOADED,
    /** It is only in the remote store. */
    REMOTE
  }

  /** The last stable offset is null while the search for open transactions runs. */
  record Offsets(String logStart, String lastStable, String highWatermark, String logEnd) {}

  /** One or more consecutive segments in the same state, on the timeline. */
  record Block(String baseOffset, String endOffset, int segments, long sizeBytes, State state) {}

  record File(String name, long sizeBytes) {}

  /**
   * One segment.
   *
   * @param deletedAtMs when retention may delete it; null if time alone never lets it go, and
   *     without DescribeConfigs on the topic, because it reveals retention.ms
   * @param why null without DescribeConfigs on the topic
   */
  record SegmentRow(
      String baseOffset,
      String endOffset,
      int sizeBytes,
      State state,
      long maxTimestamp,
      Long deletedAtMs,
      String why,
      List<File> files) {}

  /**
   * The page of segments that holds the selected one.
   *
   * @param first how many segments come before the page
   * @param previous a segment of the previous page, or null
   * @param next a segment of the next page, or null
   */
  record Segments(
      int count, int first, String selected, String previous, String next, List<SegmentRow> rows) {}

  /** The state of compaction; {@code why} is null without DescribeConfigs on the topic. */
  record Compaction(
      CompactionPlan.Verdict verdict,
      CompactionOutlook.Progress progress,
      String firstDirtyOffset,
      String firstUncleanableOffset,
      long cleanBytes,
      long dirtyBytes,
      double dirtyRatio,
      String why,
      String problem) {}

  /** The segments in the remote store. They end below {@code endOffset}. */
  record Remote(int segments, long sizeBytes, String endOffset, String localStartOffset) {}

  record Transaction(String producerId, short epoch, String firstOffset, long lastTimestamp) {}

  /**
   * The response.
   *
   * @param compaction null if the topic is not compacted
   * @param openTransactions how many there are; null while the search runs
   * @param transactions the oldest of them; empty without Read on the topic
   * @param remote null if no segment is in the remote store, and without a broker
   */
  record Overview(
      boolean live,
      boolean readable,
      long nowMs,
      long sizeBytes,
      Offsets offsets,
      List<Block> timeline,
      Segments segments,
      Compaction compaction,
      Integer openTransactions,
      List<Transaction> transactions,
      Remote remote) {}

  LogOverviews(Source source) {
    this.source = source;
  }

  /**
   * Describes a log.
   *
   * @param selected an offset in the segment to select; by default the last one with records
   */
  Overview of(InspectedLog log, OptionalLong selected, Rights rights) throws IOException {
    LogSettings settings = log.settings();
    long nowMs = source.clock().millis();
    Optional<List<ActiveProducer>> open = transactions.of(log);
    LogView.Offsets offsets = withStable(log, open.orElse(List.of()));
    List<Answer> retention = RetentionExplanation.of(log.segments(), offsets, settings, nowMs);
    CompactionOutlook outlook = settings.compacts() ? outlook(log, offsets, settings, nowMs) : null;
    List<RemoteProbe.Segment> remote =
        source
            .live()
            .flatMap(broker -> broker.node().features().find(RemoteProbe.class))
            .map(probe -> probe.segments(log.partition().topic(), log.partition().partition()))
            .orElse(List.of());
    long remoteEnd = remote.stream().mapToLong(one -> one.endOffset() + 1).max().orElse(-1);
    Look look = new Look(log, remote, remoteEnd, retention, outlook, rights, nowMs);
    return new Overview(
        log.live() != null,
        rights.read,
        nowMs,
        log.segments().stream().mapToLong(InspectedSegment::sizeBytes).sum(),
        new Offsets(
            Long.toString(offsets.start()),
            open.isPresent() ? Long.toString(offsets.stable()) : null,
            Long.toString(offsets.highWatermark()),
            Long.toString(offsets.end())),
        look.timeline(),
        look.page(log.floor(selected.orElse(offsets.end() - 1))),
        outlook == null ? null : look.compaction(settings),
        open.map(List::size).orElse(null),
        open.orElse(List.of()).stream()
            .limit(rights.read ? MAX_TRANSACTIONS : 0)
            .map(LogOverviews::transaction)
            .toList(),
        remote.isEmpty()
            ? null
            : new Remote(
                remote.size(),
                remote.stream().mapToLong(RemoteProbe.Segment::sizeBytes).sum(),
                Long.toString(remoteEnd),
                Long.toString(Math.max(offsets.start(), log.segments().get(0).baseOffset()))));
  }

  private static LogView.Offsets withStable(InspectedLog log, List<ActiveProducer> open) {
    LogView.Offsets offsets = log.offsets();
    if (log.live() != null || open.isEmpty()) {
      return offsets;
    }
    long stable = Math.max(offsets.start(), open.get(0).transactionStart().getAsLong());
    return new LogView.Offsets(offsets.start(), stable, offsets.highWatermark(), offsets.end());
  }

  private static Transaction transaction(ActiveProducer producer) {
    return new Transaction(
        Long.toString(producer.producerId()),
        producer.epoch(),
        Long.toString(producer.transactionStart().getAsLong()),
        producer.lastTimestampMs());
  }

  private CompactionOutlook outlook(
      InspectedLog log, LogView.Offsets offsets, LogSettings settings, long nowMs)
      throws IOException {
    if (source.live().isPresent()) {
      return source.live().get().store().compactor().outlook(log.partition()).orElse(null);
    }
    CompactionPlan plan =
        CompactionPlan.of(log.segments(), offsets, settings, cleanerOffset(log), nowMs);
    return new CompactionOutlook(plan, CompactionOutlook.Progress.NONE, Optional.empty());
  }

  private static OptionalLong cleanerOffset(InspectedLog log) throws IOException {
    Path dataDirectory = log.folder().directory().toAbsolutePath().getParent();
    try {
      Long offset =
          new OffsetCheckpoint(log.folder().disk(), dataDirectory, OffsetCheckpoint.Kind.CLEANER)
              .read()
              .get(log.partition());
      return offset == null ? OptionalLong.empty() : OptionalLong.of(offset);
    } catch (MalformedFileException ignoredByTheCleanerToo) {
      return OptionalLong.empty();
    }
  }

  /** The decisions about one log at one moment. */
  private record Look(
      InspectedLog log,
      List<RemoteProbe.Segment> remote,
      long remoteEnd,
      List<Answer> retention,
      CompactionOutlook outlook,
      Rights rights,
      long nowMs) {

    List<Block> timeline() {
      int count = log.segments().size();
      // A change of state ends a block early, and each state occurs in one contiguous range.
      List<Block> blocks = remoteBlocks();
      int fullBlocks = MAX_BLOCKS - LOCAL_STRETCHES - blocks.size();
      int perBlock = (count + fullBlocks - 1) / fullBlocks;
      int from = 0;
      for (int to = 1; to <= count; to++) {
        if (to == count || to - from == perBlock || state(to) != state(from)) {
          blocks.add(block(from, to));
          from = to;
        }
      }
      return blocks;
    }

    /** Segments of different leaders may overlap, so a block ends where the next one starts. */
    private List<Block> remoteBlocks() {
      long localStart = log.segments().get(0).baseOffset();
      List<RemoteProbe.Segment> older =
          remote.stream().filter(one -> one.startOffset() < localStart).toList();
      int perBlock = (older.size() + MAX_REMOTE_BLOCKS - 1) / MAX_REMOTE_BLOCKS;
      List<Block> blocks = new ArrayList<>();
      for (int from = 0; from < older.size(); from += perBlock) {
        int to = Math.min(older.size(), from + perBlock);
        blocks.add(
            new Block(
                Long.toString(older.get(from).startOffset()),
                Long.toString(to < older.size() ? older.get(to).startOffset() : localStart),
                to - from,
                older.subList(from, to).stream().mapToLong(RemoteProbe.Segment::sizeBytes).sum(),
                State.REMOTE));
      }
      return blocks;
    }

    private Block block(int from, int to) {
      List<InspectedSegment> part = log.segments().subList(from, to);
      return new Block(
          Long.toString(part.get(0).baseOffset()),
          Long.toString(log.endOf(part.get(part.size() - 1))),
          part.size(),
          part.stream().mapToLong(InspectedSegment::sizeBytes).sum(),
          state(from));
    }

    private State state(int index) {
      InspectedSegment segment = log.segments().get(index);
      if (log.isLast(segment)) {
        return State.ACTIVE;
      } else if (log.endOf(segment) <= remoteEnd) {
        return State.UPLOADED;
      } else if (retention.get(index).goesAtMs() <= nowMs) {
        return State.DELETABLE;
      } else if (outlook == null) {
        return State.CLOSED;
      }
      return log.endOf(segment) <= outlook.plan().firstDirtyOffset() ? State.CLEAN : State.DIRTY;
    }

    /** Pages are counted from the newest segment, so that the last page is full. */
    Segments page(int selected) throws IOException {
      int count = log.segments().size();
      int to = count - (count - 1 - selected) / SEGMENTS_PER_PAGE * SEGMENTS_PER_PAGE;
      int from = Math.max(0, to - SEGMENTS_PER_PAGE);
      List<SegmentRow> rows = new ArrayList<>();
      for (int i = from; i < to; i++) {
        rows.add(row(i));
      }
      return new Segments(count, from, base(selected), base(from - 1), base(to), rows);
    }

    private String base(int index) {
      boolean exists = index >= 0 && index < log.segments().size();
      return exists ? Long.toString(log.segments().get(index).baseOffset()) : null;
    }

    private SegmentRow row(int index) throws IOException {
      InspectedSegment segment = log.segments().get(index);
      Answer answer = retention.get(index);
      return new SegmentRow(
          base(index),
          Long.toString(log.endOf(segment)),
          segment.sizeBytes(),
          state(index),
          segment.maxTimestamp(),
          rights.configs && answer.goesAtMs() != Verdict.NEVER ? answer.goesAtMs() : null,
          rights.configs ? answer.why() + (log.settings().isTiered() ? TIERED : "") : null,
          files(segment));
    }

    private List<File> files(InspectedSegment segment) throws IOException {
      List<File> files = new ArrayList<>();
      for (String suffix : SUFFIXES) {
        Path path = segment.path(suffix);
        try {
          files.add(new File(path.getFileName().toString(), log.folder().disk().sizeBytes(path)));
        } catch (NoSuchFileException absent) {
          // Most segments have no .txnindex, and old ones no .snapshot.
        }
      }
      return files;
    }

    Compaction compaction(LogSettings settings) throws IOException {
      CompactionPlan plan = outlook.plan();
      return new Compaction(
          plan.verdict(),
          outlook.progress(),
          Long.toString(plan.firstDirtyOffset()),
          Long.toString(plan.firstUncleanableOffset()),
          plan.cleanBytes(),
          plan.dirtyBytes(),
          plan.dirtyRatio(),
          rights.configs
              ? new CompactionDue(log.partition(), log.segments(), settings, plan, nowMs).why()
              : null,
          outlook.uncleanable().map(Uncleanable::reason).orElse(null));
    }
  }
}
