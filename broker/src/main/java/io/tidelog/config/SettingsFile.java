package io.tidelog.config;

import io.tidelog.disk.TextFile;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/** Reads a {@code server.properties}, and the password files that settings name. */
public final class SettingsFile {
  private static final int MAX_BYTES = 4 << 20;
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  /** The bytes of a UTF-8 byte order mark, read as Latin-1. */
  private static final String MISREAD_MARK = "\u00EF\u00BB\u00BF";

  private SettingsFile() {}

  /**
   * The settings in a file, by name.
   *
   * @throws IllegalArgumentException if it is not a properties file
   */
  public static Map<String, String> read(Path file) throws IOException {
    return parse(file).values();
  }

  /** Like {@link #read}, with the line of each setting and with warnings. */
  public static GivenSettings parse(Path file) throws IOException {
    List<String> lines = text(file).lines().toList();
    GivenSettings settings = new GivenSettings();
    int next = 0;
    while (next < lines.size()) {
      int first = next++;
      if (isComment(lines.get(first))) {
        continue;
      }
      while (continues(lines.get(next - 1)) && next < lines.size()) {
        next++;
      }
      add(settings, file, first + 1, String.join("\n", lines.subList(first, next)));
    }
    return settings;
  }

  static boolean isReadable(Path file) {
    return Files.isRegularFile(file) && Files.isReadable(file);
  }

  /** The contents of a file that holds one password. */
  static String readPassword(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return TextFile.read(in, MAX_BYTES).trim();
    } catch (TextFile.InvalidTextException e) {
      throw new IOException(file + " is not a password file: it " + e.getMessage(), e);
    }
  }

  private static String text(Path file) throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      return TextFile.readProperties(in, MAX_BYTES);
    } catch (TextFile.InvalidTextException e) {
      throw new IllegalArgumentException("it " + e.getMessage(), e);
    }
  }

  private static boolean isComment(String line) {
    String text = line.trim();
    return text.isEmpty() || text.charAt(0) == '#' || text.charAt(0) == '!';
  }

  /** An odd number of backslashes at the end joins a line to the next. */
  private static boolean continues(String line) {
    int end = line.length();
    while (end > 0 && line.charAt(end - 1) == '\\') {
      end--;
    }
    return (line.length() - end) % 2 == 1;
  }

  /** The JDK parses each entry, so that its syntax is exactly Kafka's. */
  private static void add(GivenSettings settings, Path file, int line, String entry)
      throws IOException {
    Properties parsed = new Properties();
    try {
      parsed.load(new StringReader(entry));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "line " + line + " has a malformed \\u escape; write a backslash as \\\\", e);
    }
    String origin = file + " line " + line;
    for (String name : parsed.stringPropertyNames()) {
      String earlier = settings.origins().get(name);
      if (earlier != null) {
        settings.warn(
            origin,
            Printable.of(name) + " is set again. This value replaces that of " + earlier + ".");
      }
      if (entry.indexOf('\\') >= 0) {
        checkBackslashes(settings, origin, name, entry);
      }
      settings.put(name, parsed.getProperty(name), origin);
    }
  }

  private static void checkBackslashes(
      GivenSettings settings, String origin, String name, String entry) {
    String unpaired = entry.replace("\\\\", "");
    if (unpaired.matches("(?s).*\\\\[ \\t]+")) {
      settings.warn(
          origin,
          "A space follows the last backslash, so %s does not continue on the next line. Remove the space."
              .formatted(Printable.of(name)));
    } else if (name.matches(".*\\.(dirs?|location)") && unpaired.matches("(?s).*\\\\[^\\Wu].*")) {
      settings.warn(
          origin,
          "A backslash in %s starts an escape and is not part of the path. Write / or \\\\."
              .formatted(Printable.of(name)));
    }
  }

  /**
   * A name without the byte order mark that {@link Properties#load} leaves in a file's first key.
   */
  public static String withoutMark(String name) {
    return name.replace(BYTE_ORDER_MARK, "").replace(MISREAD_MARK, "");
  }
}
