package io.tidelog.it.hostile;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** What a client must not be able to put into a node's log: errors, stack traces, and volume. */
final class LogCheck {
  private static final long BASE_BYTES = 4 << 20;
  private static final long BYTES_PER_SECOND = 64 << 10;
  private static final int MAX_KINDS = 20;
  private static final Pattern BAD =
      Pattern.compile("^\\S+ \\S+ ERROR |^\\tat |OutOfMemoryError|Too many open files|Renouncing");

  /** Kafka's group coordinator reports these mistakes of a client as errors or with a trace. */
  private static final Pattern CLIENTS_MISTAKE =
      Pattern.compile(
          "\\] (Failed to parse Consumer Protocol"
              + "|Failed to write a batch .* larger than the maximum batch size"
              + "|Error deleting share group )");

  /** An overloaded machine causes these, and the test asserts nothing about speed. */
  private static final Pattern SLOWNESS =
      Pattern.compile("CoordinatorWriteEvent\\(|Unable to cleanup state for the deleted");

  private LogCheck() {}

  /** The first line of each kind that is wrong, and a sentence if the log is too large. */
  static List<String> faultsOf(Path log, Duration elapsed) throws IOException {
    Map<String, String> kinds = new LinkedHashMap<>();
    try (BufferedReader lines = Files.newBufferedReader(log, ISO_8859_1)) {
      String event = "";
      boolean isSlowness = false;
      for (String whole = lines.readLine(); whole != null; whole = lines.readLine()) {
        String line = whole.substring(0, Math.min(300, whole.length()));
        if (line.matches("\\d{4}-.*")) {
          event = line;
          isSlowness = SLOWNESS.matcher(whole).find();
        }
        if (BAD.matcher(line).find()
            && !CLIENTS_MISTAKE.matcher(event).find()
            && !isSlowness
            && kinds.size() < MAX_KINDS) {
          String shown = line.startsWith("\t") ? event : line;
          String kind = shown.replaceAll("\\d", "");
          kinds.putIfAbsent(kind.substring(0, Math.min(50, kind.length())), log + " has: " + shown);
        }
      }
    }
    List<String> faults = new ArrayList<>(kinds.values());
    long maxBytes = BASE_BYTES + BYTES_PER_SECOND * elapsed.toSeconds();
    if (Files.size(log) > maxBytes) {
      faults.add("%s has %d bytes, more than %d".formatted(log, Files.size(log), maxBytes));
    }
    return faults;
  }
}
