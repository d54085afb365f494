package io.tidelog.library;

import java.util.Arrays;
import java.util.Objects;

/**
 * A header of a record. A record may have several with the same key.
 *
 * @param key not null
 * @param value may be null; the array is not copied
 */
public record Header(String key, byte[] value) {
  public Header {
    Objects.requireNonNull(key, "A header's key must not be null.");
  }

  /** The value decoded as UTF-8, or null. */
  public String valueAsString() {
    return Bytes.text(value);
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Header that && key.equals(that.key) && Arrays.equals(value, that.value);
  }

  @Override
  public int hashCode() {
    return 31 * key.hashCode() + Arrays.hashCode(value);
  }

  @Override
  public String toString() {
    return key + "=" + valueAsString();
  }
}
