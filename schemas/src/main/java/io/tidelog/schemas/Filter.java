package io.tidelog.schemas;

import java.nio.ByteBuffer;
import java.time.ZoneId;
import java.util.List;

/** A condition on a record's fields, such as {@code value.status = "FAILED"}. */
public interface Filter {
  /** A record. A method is only called if the filter needs its result, and maybe more than once. */
  interface Input {
    /** Its JSON if it was decoded, or else its bytes; null for null. */
    ByteBuffer key();

    /** As {@link #key}. */
    ByteBuffer value();

    /** The values of the headers with this name. A value may be null. */
    List<ByteBuffer> headers(String name);

    int partition();

    long offset();

    long timestamp();
  }

  /**
   * @throws IllegalArgumentException with a clause that names the column and gives an example
   */
  static Filter parse(String text) {
    return parse(text, ZoneId.systemDefault());
  }

  /** For a user in another zone, which applies to times without an offset. */
  static Filter parse(String text, ZoneId zone) {
    return new FilterParser(text, zone).parse();
  }

  /** Does not move the buffers. */
  boolean matches(Input record);
}
