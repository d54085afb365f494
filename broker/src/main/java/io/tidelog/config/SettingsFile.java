package io.tidelog.config;

import java.io.IOException;
import java.io.StringReader;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;

/**
 * Reads a {@code server.properties} in the encodings that editors write: UTF-8 with or without a
 * byte order mark, UTF-16 with one, and Latin-1.
 *
 * <p>Internal: not part of the released API.
 */
public final class SettingsFile {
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
    String text = decode(Files.readAllBytes(file));
    if (text.indexOf('\0') >= 0) {
      // UTF-16 without a mark would otherwise parse as names that nothing recognizes.
      throw new IllegalArgumentException("it contains NUL characters; save it as UTF-8");
    }
    Properties properties = new Properties();
    // Concatenated files have marks in the middle too.
    properties.load(new StringReader(text.replace(BYTE_ORDER_MARK, "")));
    Map<String, String> settings = new TreeMap<>();
    for (String name : properties.stringPropertyNames()) {
      settings.put(name, properties.getProperty(name));
    }
    return settings;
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
