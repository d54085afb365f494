package io.tidelog.cli.backup;

import io.tidelog.backup.format.LogId;
import io.tidelog.backup.restore.Gaps;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Row;
import java.util.HashSet;
import java.util.Set;

/** Prints each gap of a restore once. */
final class GapNotes implements Gaps {
  private final Output output;
  private final Progress progress;
  private final Set<String> printed = new HashSet<>();

  GapNotes(Output output, Progress progress) {
    this.output = output;
    this.progress = progress;
  }

  @Override
  public void lost(LogId log, long from, long to) {
    print(
        rowOf(log).with("firstOffset", from).with("lastOffset", to - 1),
        "%s lacks the offsets %d to %d.".formatted(log, from, to - 1));
  }

  @Override
  public void undecided(LogId log, long producerId, long firstOffset, boolean isAborted) {
    print(
        rowOf(log).with("producerId", producerId),
        "The transaction of producer %d at offset %d of %s may have lost its marker there. %s"
            .formatted(
                producerId,
                firstOffset,
                log,
                isAborted
                    ? "It is aborted in this partition, although it may have been committed."
                    : "It gets the outcome of the producer's next transaction."));
  }

  @Override
  public void lacks(String what) {
    print(Row.of("gap"), what);
  }

  private static Row rowOf(LogId log) {
    return Row.of("gap").with("topic", log.topic()).with("partition", log.index());
  }

  private void print(Row row, String what) {
    if (printed.add(what)) {
      progress.erase();
      if (output.isJson()) {
        output.result(row.with("message", what), what);
      } else {
        output.note(what);
      }
    }
  }
}
