package io.tidelog.cli.explain;

import io.tidelog.cli.terminal.JsonRows;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Paragraph;
import io.tidelog.cli.terminal.Rows;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.cli.terminal.TextRows;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import java.io.IOException;
import java.io.PrintStream;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import picocli.CommandLine.Option;

/** Chooses the output format: JSON, {@code key=value} lines on a pipe, or text on a terminal. */
final class Presentation {
  @Option(names = "--json", description = "Print one JSON object per line.")
  private boolean json;

  /** Whether to print tables and paragraphs instead of rows. */
  boolean isForReading(Streams streams) {
    return streams.isOutTerminal() && !json;
  }

  /** Prints the first line of an explanation. */
  static void heading(PrintStream out, ReadOnlyPartition log) throws IOException {
    out.println(
        "%s: log start offset %d, log end offset %d"
            .formatted(log.name(), log.startOffset(), log.endOffset()));
  }

  /** Prints a value after its label, aligned with the other labelled lines. */
  static void labelled(PrintStream out, String label, Object value) {
    Paragraph.print(out, "  %-14s".formatted(label), value.toString());
  }

  /** A time in UTC, to the second. */
  static String time(long ms) {
    return Instant.ofEpochMilli(ms).truncatedTo(ChronoUnit.SECONDS).toString();
  }

  /** Rows in which a value with spaces is quoted, for values that clients choose. */
  Rows quotedRows(Streams streams) {
    Output output = new Output(streams, json);
    return row -> output.table(List.of(row));
  }

  Rows rows(Streams streams) {
    return json ? new JsonRows(streams.out()) : new TextRows(streams.out());
  }
}
