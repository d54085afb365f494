package io.tidelog.cli.explain;

import io.tidelog.cli.client.StartingPoint;
import io.tidelog.cli.remote.RemoteOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Paragraph;
import io.tidelog.cli.terminal.Payload;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.repair.SavedConfigs;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.readonly.ListedSegment;
import io.tidelog.storage.readonly.Lookup;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import io.tidelog.storage.recovery.SavedOffsets;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.scan.LostOffsetsException;
import io.tidelog.storage.tools.explain.OffsetExplanation;
import io.tidelog.storage.tools.explain.OffsetExplanation.Place;
import io.tidelog.storage.tools.explain.RecordedLoss;
import io.tidelog.storage.tools.verify.TieredLogs;
import io.tidelog.storage.tools.verify.TopicCatalog;
import io.tidelog.storage.txn.Filler;
import io.tidelog.tiered.inspect.RemoteTier;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidelog explain offset}. */
@Command(
    name = "offset",
    description = {
      "Show what is stored at an offset or a time, and which consumers receive it.",
      "",
      "It also shows each step of the search in the indexes and the segment.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog explain offset orders-0 4711 --dir data",
      "  tidelog explain offset orders-0 2024-05-31T12:00:00Z --dir data"
    })
public final class ExplainOffsetCommand implements Callable<Integer> {
  private final Disk disk;
  private final InstantSource clock;
  private final Streams streams;

  @Mixin private Where where;

  @Parameters(
      index = "1",
      paramLabel = "OFFSET|TIME",
      description =
          "The offset to look up, or a time such as 2024-05-31T12:00:00Z or 2h (ago). A time selects the first record at or after it.")
  private String target;

  @Mixin private RemoteOptions remote;
  @Mixin private Presentation presentation;

  public ExplainOffsetCommand(Disk disk, InstantSource clock, Streams streams) {
    this.disk = disk;
    this.clock = clock;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    if (target.matches("-\\d+")) {
      throw CommandException.usage("OFFSET is " + target + ", expected 0 or more");
    }
    StartingPoint point = StartingPoint.parse("OFFSET|TIME", target, clock);
    return Reading.exitCodeOf(() -> explain(point));
  }

  private int explain(StartingPoint point) throws IOException {
    ReadOnlyPartition local = where.files(disk);
    long localStart = local.files().logs().first();
    boolean isOffset = point.kind() == StartingPoint.Kind.OFFSET;
    boolean isLocal =
        point.kind() == StartingPoint.Kind.END || localStart <= (isOffset ? point.number() : 0);
    if (isLocal || !isTiered(local)) {
      return explain(local, point, "");
    }
    if (!remote.isGiven() && isOffset) {
      throw CommandException.usage(
          "offset %d is before the first local segment of the tiered partition %s; pass --remote or --config to read the remote store"
              .formatted(point.number(), local.name()));
    } else if (!remote.isGiven()) {
      return explain(
          local,
          point,
          " Only the local segments were searched; pass --remote or --config to read the remote store.");
    }
    Path data = local.files().folder().toAbsolutePath().getParent();
    try (RemoteTier tier = remote.open(disk, List.of(data))) {
      Disk both = tier.withRemoteSegments(local.files().folder());
      return explain(ReadOnlyPartition.find(both, data, local.name()), point, "");
    }
  }

  private boolean isTiered(ReadOnlyPartition log) {
    Optional<TopicCatalog> topics;
    try {
      topics =
          SavedConfigs.read(disk, log.files().folder().toAbsolutePath().getParent())
              .map(SavedConfigs::catalog);
    } catch (IOException unreadableMetadata) {
      topics = Optional.empty();
    }
    return TieredLogs.isTiered(disk, log.files().folder(), log.name().topic(), topics);
  }

  private int explain(ReadOnlyPartition log, StartingPoint point, String caveat)
      throws IOException {
    Lookup search = Lookup.in(log);
    boolean isTime = point.kind() == StartingPoint.Kind.TIME;
    long offset =
        switch (point.kind()) {
          case BEGINNING -> log.startOffset();
          case OFFSET -> point.number();
          case END, TIME -> log.endOffset();
        };
    Lookup.Trace trace = isTime ? search.ofTime(point.number()) : search.ofOffset(offset);
    if (isTime) {
      offset = trace.found().map(Lookup.Found::offset).orElse(offset);
    }
    boolean isAfterAll = isTime && trace.found().isEmpty();
    OffsetExplanation found =
        isAfterAll ? OffsetExplanation.pastEnd(log) : OffsetExplanation.of(log, offset, trace);
    Optional<RecordedLoss> loss =
        found.place() == Place.GAP || found.place() == Place.BELOW_START
            ? RecordedLoss.at(log, offset)
            : Optional.empty();
    String why = loss.isPresent() ? lost(loss.get()) : why(log, offset, found);
    if (isTime) {
      Instant time = Instant.ofEpochMilli(point.number());
      why =
          isAfterAll
              ? "No record has a timestamp at or after %s.".formatted(time)
              : "It is the first record at or after %s. %s".formatted(time, why);
    }
    Optional<String> unread = isTime ? unreadBySearch(log, point.number()) : Optional.empty();
    why += unread.orElse("") + caveat;
    if (presentation.isForReading(streams)) {
      print(log, found, why);
      trace.steps().ifPresent(steps -> SearchSteps.print(streams.out(), steps));
    } else {
      Rows rows = presentation.rows(streams);
      Row row =
          Row.of("offset")
              .with("offset", offset)
              .with("is", found.place().name().toLowerCase(Locale.ROOT))
              .with("startOffset", log.startOffset())
              .with("lastStableOffset", found.stable())
              .with("endOffset", log.endOffset());
      if (isTime) {
        row.with("time", Instant.ofEpochMilli(point.number()));
      }
      row.with("outcomeUnknown", found.record().isPresent() && found.damage().isPresent());
      if (isRemote(found)) {
        row.with("remote", true);
      }
      found.leaderEpoch().ifPresent(epoch -> row.with("leaderEpoch", epoch));
      loss.ifPresent(known -> row.with("lost", true).with("lostAt", known.time()));
      rows.row(row.with("givenUp", isGivenUp(found)).with("why", why));
      found.steps().ifPresent(steps -> showLookup(found, steps, rows));
      found.record().ifPresent(record -> rows.row(recordRow(record)));
      trace.steps().ifPresent(steps -> SearchSteps.show(rows, steps));
    }
    return found.place() == Place.DAMAGED || unread.isPresent() ? ExitCode.FAILED : ExitCode.OK;
  }

  /** The steps of a search pass a corrupt range or a missing segment, which may have the record. */
  private Optional<String> unreadBySearch(ReadOnlyPartition log, long timestampMs)
      throws IOException {
    try {
      long gap = log.gapOrBatchAtOrAfter(timestampMs, log.startOffset());
      long found = log.batchAtOrAfter(timestampMs, log.startOffset());
      return (gap < found ? firstLoss(log, gap, found) : Optional.<OffsetRange>empty())
          .map(lost ->
              " No segment has %s, where the first such record may have been. Run `tidelog verify`."
                  .formatted(lost.describe()));
    } catch (LostOffsetsException lost) {
      LogPart part = lost.stretch().part();
      return Optional.of(
          " The search could not read %s, where the first such record may be. Run `tidelog verify`."
              .formatted(new OffsetRange(part.firstOffset(), part.endOffset()).describe()));
    }
  }

  /** Among offsets that no batch has. */
  private Optional<OffsetRange> firstLoss(ReadOnlyPartition log, long from, long to)
      throws IOException {
    Optional<LogSettings> settings = settings().map(SettingOptions.Known::settings);
    boolean mayCompactOnly = settings.map(LogSettings::compactsOnly).orElse(true);
    if (Math.max(from, log.beginning(() -> mayCompactOnly)) < log.startOffset()) {
      return Optional.of(new OffsetRange(from, log.startOffset()));
    }
    Path data = log.files().folder().toAbsolutePath().getParent();
    boolean mayHaveGaps =
        SavedOffsets.read(disk, data, (_, _) -> {})
            .mayHaveGaps(log.name(), settings.orElse(LogSettings.DEFAULTS).compacts());
    for (ListedSegment segment : log.segments()) {
      if (from < segment.endOffset() && Math.min(log.endOffset(), segment.endOffset()) <= to) {
        Optional<OffsetRange> loss = log.lossAfter(segment, mayHaveGaps);
        if (loss.isPresent()) {
          return loss;
        }
      }
    }
    return Optional.empty();
  }

  private static String lost(RecordedLoss loss) {
    return "The record was lost: `tidelog repair` recorded the loss of %s %s %s."
        .formatted(
            new OffsetRange(loss.range().start(), loss.range().end()).describe(),
            loss.isTimeExact() ? "at" : "at or before",
            Presentation.time(loss.time().toEpochMilli()));
  }

  private String why(ReadOnlyPartition log, long offset, OffsetExplanation found)
      throws IOException {
    return switch (found.place()) {
      case RECORD ->
          found.record().isPresent()
              ? consumers(found)
              : "The record has message format 0 or 1, which Tidelog does not serve. `tidelog dump` prints it.";
      case CONTROL_RECORD -> "This is a control record. Consumers do not receive it.";
      case REMOVED_FROM_BATCH ->
          isGivenUp(found)
              ? "The record was lost: no replica could supply it, and the offset was given up. Consumers skip it."
              : "Compaction removed the record from its batch.";
      case GAP -> "No batch has this offset. " + causeOfGap(log, offset);
      case DAMAGED ->
          isRemote(found)
              ? "The record is unreadable: %s. Restore the object in the remote store."
                  .formatted(found.damage().orElseThrow().getMessage())
              : "The record is unreadable: %s. Restore the segment from a backup, or run `tidelog repair` to remove the corrupt range. A node of a cluster restores it from another replica; if none has it, run `tidelog cluster give-up`."
                  .formatted(found.damage().orElseThrow().getMessage());
      case BELOW_START ->
          offset < log.expectedStartOffset()
              ? "The record was deleted: the offset is below the log start offset."
              : "No segment has this offset, although the log started at %d: its oldest segments are missing. Run `tidelog verify`."
                  .formatted(log.expectedStartOffset());
      case PAST_END -> "No record has this offset yet.";
    };
  }

  private boolean isRemote(OffsetExplanation found) {
    return found.segment().filter(segment -> !disk.exists(segment.file())).isPresent();
  }

  private static boolean isGivenUp(OffsetExplanation found) {
    return found.place() == Place.REMOVED_FROM_BATCH
        && found.batch().filter(Filler::is).isPresent();
  }

  private String causeOfGap(ReadOnlyPartition log, long offset) throws IOException {
    Optional<OffsetRange> loss = log.lossAfter(log.segmentOf(offset), /* mayHaveGaps= */ true);
    if (loss.isPresent() && loss.get().start() <= offset) {
      return "A segment is missing here, so the record may be lost. Run `tidelog verify`.";
    }
    Optional<SettingOptions.Known> known = settings();
    if (known.isPresent() && known.get().settings().compacts()) {
      return "The topic is compacted, so compaction probably removed the record.";
    }
    return known.isEmpty() || known.get().areAssumed()
        ? "Compaction removed the record, or it was lost; run `tidelog verify`."
        : "The topic has no cleanup.policy=compact, so the record was lost, unless the topic was compacted earlier or by a default in server.properties. Run `tidelog verify`.";
  }

  /** Empty if the metadata log is unreadable. */
  private Optional<SettingOptions.Known> settings() {
    try {
      return Optional.of(new SettingOptions().of(where, disk));
    } catch (IOException | CommandException unreadableMetadata) {
      return Optional.empty();
    }
  }

  private static String consumers(OffsetExplanation found) {
    if (found.isCommitted()) {
      return "All consumers receive this record.";
    } else if (found.damage().isPresent()) {
      return "The outcome of this record's transaction is unknown: %s. Run `tidelog verify`, and see %s."
          .formatted(found.damage().get().finding(), found.damage().get().file());
    }
    return found
        .aborted()
        .map(transaction ->
            "read_committed consumers skip this record: the marker at offset %d aborted its transaction."
                .formatted(transaction.lastOffset()))
        .orElse(
            "read_committed consumers do not receive this record yet: it is not below the last stable offset.");
  }

  private void print(ReadOnlyPartition log, OffsetExplanation found, String why)
      throws IOException {
    PrintStream out = streams.out();
    long offset = found.offset();
    Presentation.heading(out, log);
    Paragraph.print(out, "Offset " + offset + ". " + why);
    if (found.steps().isEmpty()) {
      return;
    }
    Lookup.Steps steps = found.steps().get();
    out.println();
    Presentation.labelled(
        out,
        "Segment",
        found.segment().orElseThrow().file() + (isRemote(found) ? " (in the remote store)" : ""));
    Presentation.labelled(
        out,
        "Lookup",
        "%s; scanned %d bytes from byte %d"
            .formatted(
                steps.usedEntry() < 0 ? "no index entry" : "index entry " + steps.usedEntry(),
                found.position() - steps.from(),
                steps.from()));
    found.indexProblem().ifPresent(problem -> Presentation.labelled(out, "Invalid index", problem));
    if (found.batch().isPresent()) {
      RecordBatch batch = found.batch().get();
      Presentation.labelled(
          out,
          batch.baseOffset() > offset ? "Next batch" : "Batch",
          "offsets %d to %d, %d bytes at byte %d, leader epoch %d"
              .formatted(
                  batch.baseOffset(),
                  batch.lastOffset(),
                  batch.sizeBytes(),
                  found.position(),
                  batch.leaderEpoch()));
      if (batch.hasProducerId()) {
        Presentation.labelled(
            out,
            "Producer",
            "id %d, epoch %d%s"
                .formatted(
                    batch.producerId(),
                    batch.producerEpoch(),
                    batch.isTransactional() ? ", transactional" : ""));
      }
    }
    if (found.record().isPresent()) {
      OffsetExplanation.Found record = found.record().get();
      Presentation.labelled(out, "Timestamp", Instant.ofEpochMilli(record.timestampMs()));
      Presentation.labelled(out, "Key", Payload.forPeople(record.key()));
      Presentation.labelled(out, "Value", Payload.forPeople(record.value()));
    }
  }

  private static void showLookup(OffsetExplanation found, Lookup.Steps steps, Rows rows) {
    Row row = Row.under("lookup").with("file", found.segment().orElseThrow().file().toString());
    if (steps.usedEntry() >= 0) {
      row.with("indexEntry", steps.usedEntry());
    }
    row.with("scanFrom", steps.from()).with("scannedBytes", found.position() - steps.from());
    found.indexProblem().ifPresent(problem -> row.with("indexUnusable", problem));
    rows.row(row);
    found.batch().ifPresent(batch -> rows.row(batchRow(found.position(), batch)));
  }

  private static Row batchRow(int position, RecordBatch batch) {
    Row row =
        Row.under("batch")
            .with("position", position)
            .with("bytes", batch.sizeBytes())
            .with("baseOffset", batch.baseOffset())
            .with("lastOffset", batch.lastOffset())
            .with("records", batch.recordCount())
            .with("leaderEpoch", batch.leaderEpoch())
            .with("maxTimestamp", Instant.ofEpochMilli(batch.maxTimestamp()));
    if (batch.hasProducerId()) {
      row.with("producerId", batch.producerId()).with("producerEpoch", batch.producerEpoch());
    }
    return row.with("transactional", batch.isTransactional()).with("control", batch.isControl());
  }

  private static Row recordRow(OffsetExplanation.Found record) {
    return Row.under("record")
        .with("index", record.index())
        .with("timestamp", Instant.ofEpochMilli(record.timestampMs()))
        .with("key", record.key())
        .with("value", record.value());
  }
}
