package io.tidelog.released;

import io.tidelog.broker.Broker;
import io.tidelog.library.Codec;
import io.tidelog.library.Cursor;
import io.tidelog.library.Log;
import io.tidelog.library.LogDirectory;
import io.tidelog.library.LogOptions;
import io.tidelog.library.LogRecord;
import io.tidelog.library.NewRecord;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** A recorded directory of the library, with every option, and with cursors on {@code outbox}. */
final class LibraryFiles {
  static final Map<String, LogOptions> OPTIONS =
      Map.of(
          "plain", LogOptions.defaults(),
          "outbox", LogOptions.defaults().deleteWhenRead().rejectAbove(64 << 10),
          "balances", LogOptions.defaults().compacted().fsync(false).compression(Codec.ZSTD),
          "audit", LogOptions.defaults().keepFor(Duration.ofDays(36_500)).compression(Codec.GZIP),
          "samples", LogOptions.defaults().dropAbove(1 << 20).compression(Codec.LZ4),
          "events", LogOptions.defaults().segmentBytes(1 << 20).compression(Codec.SNAPPY));

  private LibraryFiles() {}

  static void record(Release release, Facts facts, Path data) throws Exception {
    try (LogDirectory directory = LogDirectory.open(data)) {
      for (var options : OPTIONS.entrySet()) {
        Log log = directory.log(options.getKey(), options.getValue());
        for (int i = 0; i < 8; i++) {
          log.append(NewRecord.of("key-" + i % 3, log.name() + "-" + i).withHeader("n", "" + i));
        }
      }
      directory.log("balances").compact();
      directory.log("events").deleteBefore(2);
      directory.log("deleted").append("key", "value");
      directory.delete("deleted");
      awaitRemovalOfDeletedLogs(data);

      Log outbox = directory.log("outbox");
      Cursor slow = outbox.cursor("slow");
      Cursor fast = outbox.cursor("fast");
      outbox.cursor("deleted");
      slow.poll(3, Duration.ZERO);
      slow.commit();
      for (int i = 0; i < 3; i++) {
        fast.poll(2, Duration.ZERO);
        fast.commit();
      }
      outbox.deleteCursor("deleted");
      release.compress(data, "library-killed.zip");
      Path snapshot = data.resolveSibling("snapshot");
      directory.snapshot(snapshot);
      release.compress(snapshot, "library-snapshot.zip");
    }
    release.compress(data, "library.zip");
    try (LogDirectory directory = LogDirectory.open(data)) {
      facts.once("library-read.txt", read(directory));
    }
    facts.once("library-served.txt", served(data));
  }

  /** Another thread removes their files, which must not vanish while the directory is recorded. */
  private static void awaitRemovalOfDeletedLogs(Path data) {
    Release.eventually()
        .until(() -> {
          try (Stream<Path> entries = Files.list(data)) {
            return entries.noneMatch(entry -> entry.toString().endsWith("-delete"));
          }
        });
  }

  /** The logs, their cursors and their records, a line each. */
  static List<String> read(LogDirectory directory) throws IOException {
    List<String> lines = new ArrayList<>();
    for (Log log : directory.logs().stream().sorted(Comparator.comparing(Log::name)).toList()) {
      lines.add("log %s from %d to %d".formatted(log.name(), log.startOffset(), log.endOffset()));
      log.cursors().stream()
          .map(cursor -> "  cursor %s at %d".formatted(cursor.name(), cursor.committed()))
          .sorted()
          .forEach(lines::add);
      log.readFrom(log.startOffset()).forEach(record -> lines.add(line(record)));
    }
    return lines;
  }

  static String line(LogRecord record) {
    return "  %d %s %s %s %s"
        .formatted(
            record.offset(),
            record.timestamp(),
            record.keyAsString(),
            record.valueAsString(),
            record.headers().stream()
                .map(header -> header.key() + "=" + header.valueAsString())
                .toList());
  }

  /** What clients see of the directory, without the cluster id, which the first broker chooses. */
  static List<String> served(Path data) throws Exception {
    try (Broker broker = Broker.start(Release.settings(data))) {
      return ClientView.data(Release.client(broker)).stream()
          .filter(line -> !line.startsWith("cluster "))
          .toList();
    }
  }
}
