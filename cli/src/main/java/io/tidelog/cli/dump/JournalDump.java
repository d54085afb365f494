package io.tidelog.cli.dump;

import static java.util.Objects.requireNonNull;

import io.tidelog.cli.terminal.Row;
import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.record.RecordBatch;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.journal.JournalContents;
import io.tidelog.storage.journal.JournalFiles;
import io.tidelog.storage.journal.JournalRound;
import io.tidelog.storage.journal.JournalRound.Batches;
import io.tidelog.storage.journal.JournalRound.Entry;
import io.tidelog.storage.journal.JournalRound.Voiding;
import io.tidelog.storage.journal.LeftJournal;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.NullMarked;

/** The valid rounds of a journal's file with their entries, also those of earlier laps. */
@NullMarked
record JournalDump(Disk disk, Path file) implements FileDump {

  @Override
  public void to(Findings rows) throws IOException {
    try (DiskFile opened = disk.openReadOnly(file)) {
      JournalContents.forEachRound(
          opened,
          (position, round) -> {
            rows.row(row(position, round.header()));
            round.entries().forEach(entry -> rows.row(row(entry)));
          });
    }
    // Only both files together show whether an invalid round was needed.
    if (!JournalFiles.isKept(file.getFileName().toString())
        && disk.exists(file.resolveSibling(MetaProperties.FILE_NAME))) {
      LeftJournal.in(disk, requireNonNull(file.toAbsolutePath().getParent()))
          .damage()
          .ifPresent(why -> rows.damage(file, why));
    }
  }

  private static Row row(long position, JournalRound.Header header) {
    return Row.of("round")
        .with("position", position)
        .with("sequence", header.sequence())
        .with("oldest", header.oldest())
        .with("journalId", Long.toHexString(header.journalId()));
  }

  private static Row row(Entry entry) {
    Row row =
        Row.of(entry instanceof Voiding ? "voiding" : "batches")
            .with("topic", entry.partition().topic())
            .with("partition", entry.partition().partition());
    if (entry instanceof Batches batches) {
      row.with("topicId", batches.place().topicId().toString())
          .with("segment", batches.place().baseOffset())
          .with("logPosition", batches.position())
          .with("bytes", batches.bytes().limit())
          .with("firstOffset", RecordBatch.at(batches.bytes(), 0).baseOffset())
          .with("lastOffset", batches.nextOffset() - 1);
    }
    return row;
  }
}
