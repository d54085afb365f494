package io.tidelog.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;

/**
 * Reads a {@code server.properties} in the encodings that editors write: UTF-8 with or without a
 * byte order mark, UTF-16 with one, and Latin-1.
 */
public final class SettingsFile {
  private static final int MAX_BYTES = 4 << 20;
  private static final String BYTE_ORDER_MARK = "\uFEFF";

  /** The bytes of a UTF-8 byte order mark, read as Latin-1. */
  private static final String MISREAD_MARK = "\u00EF\u00BB\u00BF";

  private SettingsFile() {}

  /**
   * The settings in a file, by name.
   *
   * @throws IllegalArgumentException if it is not a properties file in one of these encodings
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

  /** The contents of a file that holds one password, in the same encodings. */
  static String readPassword(Path file) throws IOException {
    try {
      return text(file).trim();
    } catch (IllegalArgumentException e) {
      throw new IOException(file + " is not a password file: " + e.getMessage(), e);
    }
  }

  private static String text(Path file) throws IOException {
    byte[] bytes;
    try (InputStream in = Files.newInputStream(file)) {
      bytes = in.readNBytes(MAX_BYTES + 1);
    }
    if (bytes.length > MAX_BYTES) {
      throw new IllegalArgumentException("it is larger than 4 MiB");
    }
    String text = decode(bytes);
    if (text.indexOf('\0') >= 0) {
      // UTF-16 without a mark would otherwise parse as names that nothing recognizes.
      throw new IllegalArgumentException("it contains NUL characters; save it as UTF-8");
    }
    // Concatenated files have marks in the middle too.
    return text.replace(BYTE_ORDER_MARK, "");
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

  private static String decode(byte[] bytes) {
    int mark = bytes.length < 2 ? 0 : ByteBuffer.wrap(bytes).getChar();
    if (mark == 0xFEFF || mark == 0xFFFE) {
      try {
        return StandardCharsets.UTF_16.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
      } catch (CharacterCodingException e) {
        throw new IllegalArgumentException("it is not valid UTF-16; save it as UTF-8", e);
      }
    }
    // Line by line, so that a Latin-1 comment does not change a UTF-8 path on another line.
    StringBuilder text = new StringBuilder(bytes.length);
    int start = 0;
    for (int end = 1; end <= bytes.length; end++) {
      if (end == bytes.length || bytes[end - 1] == '\n' || bytes[end - 1] == '\r') {
        text.append(decodeLine(bytes, start, end - start));
        start = end;
      }
    }
    return text.toString();
  }

  private static CharSequence decodeLine(byte[] bytes, int start, int length) {
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes, start, length));
    } catch (CharacterCodingException notUtf8) {
      return new String(bytes, start, length, StandardCharsets.ISO_8859_1)
          .replace(MISREAD_MARK, "");
    }
  }
}
