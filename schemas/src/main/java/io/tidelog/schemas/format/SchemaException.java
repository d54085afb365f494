package io.tidelog.schemas.format;

/**
 * A schema is missing or invalid, or data does not match it. The message is a lower-case clause for
 * the user, and may hold text from a record or a schema.
 */
public final class SchemaException extends Exception {
  private static final long serialVersionUID = 1L;
  private static final int MAX_CHARS = 500;

  /** Has no stack trace, because every record of a topic may cause one. */
  public SchemaException(String message) {
    super(shorten(message, MAX_CHARS), null, false, false);
  }

  static String shorten(String text, int maxChars) {
    return text.length() <= maxChars ? text : text.substring(0, maxChars) + "...";
  }
}
