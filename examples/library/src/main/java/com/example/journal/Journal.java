package com.example.journal;

import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogRecord;
import io.tidelog.library.NewRecord;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;

/** Appends its arguments to a journal in ./data and prints the entries of the last hour. */
public final class Journal {
  private Journal() {}

  public static void main(String[] args) throws IOException {
    add(Path.of("data"), "alice", String.join(" ", args)).forEach(System.out::println);
  }

  /** Adds an entry durably and returns the entries of the last hour. */
  static List<String> add(Path path, String author, String text) throws IOException {
    try (LogDirectory directory = LogDirectory.open(path)) {
      Log journal = directory.log("journal");
      journal.append(NewRecord.of(author, text).withHeader("content-type", "text/plain"));

      List<String> entries = new ArrayList<>();
      for (LogRecord record : journal.readFrom(Instant.now().minus(Duration.ofHours(1)))) {
        entries.add(record.keyAsString() + ": " + record.valueAsString());
      }
      return entries;
    }
  }
}
