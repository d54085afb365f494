package io.tidelog.cli.records;

import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.storage.text.Escape;

/** Prints remarks on standard error, each on a line of its own between records and the counter. */
record Warnings(String command, Streams streams, Progress progress) {

  void print(String text) {
    streams.out().flush();
    progress.erase();
    streams.err().println("tidelog " + command + ": " + Escape.of(text));
  }
}
