package io.tidelog.storage.ids;

import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.random.RandomGenerator;

/**
 * A topic's unique id: 128 bits, written as 22 characters of URL-safe base64.
 *
 * @param high the first eight bytes
 * @param low the last eight bytes
 */
public record TopicId(long high, long low) {
  private static final int TEXT_CHARS = 22;
  private static final long VERSION_MASK = 0xF000L;
  private static final long VERSION_4 = 0x4000L;
  private static final long VARIANT_MASK = 0xC000_0000_0000_0000L;
  private static final long VARIANT_RFC = 0x8000_0000_0000_0000L;

  /** Ids are random, so two that differ in so few characters are the same id with a flipped bit. */
  private static final int MOST_WRONG_CHARACTERS = 2;

  /** Stands for "no id" on the wire; no topic has it. */
  public static final TopicId ZERO = new TopicId(0, 0);

  /** The id that Kafka reserves for the cluster metadata topic. */
  public static final TopicId METADATA = new TopicId(0, 1);

  /**
   * A new id: a version-4 UUID whose text has no dash, so that it can never look like an option to
   * a command.
   */
  public static TopicId random(RandomGenerator random) {
    while (true) {
      TopicId id =
          new TopicId(
              (random.nextLong() & ~VERSION_MASK) | VERSION_4,
              (random.nextLong() & ~VARIANT_MASK) | VARIANT_RFC);
      if (id.toString().indexOf('-') < 0) {
        return id;
      }
    }
  }

  /**
   * Reads the 22-character form.
   *
   * @throws IllegalArgumentException if it is not one
   */
  public static TopicId parse(String text) {
    if (!isText(text)) {
      throw new IllegalArgumentException(
          "an id must be 22 characters of URL-safe base64, found \"" + text + "\"");
    }
    ByteBuffer bytes = ByteBuffer.wrap(Base64.getUrlDecoder().decode(text));
    return new TopicId(bytes.getLong(), bytes.getLong());
  }

  private static boolean isText(String text) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c > 'z' || !(Character.isLetterOrDigit(c) || c == '_' || c == '-')) {
        return false;
      }
    }
    return text.length() == TEXT_CHARS;
  }

  /** Whether this differs from another in so few characters that one of the two is corrupt. */
  public boolean isAlmost(TopicId other) {
    if (equals(other)) {
      return false;
    }
    String text = toString();
    String others = other.toString();
    int wrong = 0;
    for (int i = 0; i < text.length(); i++) {
      wrong += text.charAt(i) == others.charAt(i) ? 0 : 1;
    }
    return wrong <= MOST_WRONG_CHARACTERS;
  }

  // Explicit, because the generated methods take milliseconds to link on first use.

  @Override
  public boolean equals(Object other) {
    return other instanceof TopicId that && high == that.high && low == that.low;
  }

  @Override
  public int hashCode() {
    return Long.hashCode(high ^ low);
  }

  @Override
  public String toString() {
    byte[] bytes = ByteBuffer.allocate(2 * Long.BYTES).putLong(high).putLong(low).array();
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
