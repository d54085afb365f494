package io.tidelog.schemas;

import io.tidelog.schemas.format.Decoding;
import io.tidelog.schemas.format.Schema;
import java.util.List;

/**
 * A key or a value as JSON, or the reason why it could not be decoded.
 *
 * @param json compact UTF-8 on one line; null on failure
 * @param error a lower-case clause that may hold users' text; null on success
 * @param id null without a prefix, and for a GUID whose id is unknown
 * @param schema null if none was found
 * @param name the full name of the record or message, or null
 * @param fields null unless they were asked for and there is a schema
 * @param isGuess whether the bytes also fit as a prefix with an unknown id, and the rest
 * @param unchecked why the JSON was not validated against its JSON Schema, or null
 * @param work what it took, in units that compare with bytes
 */
@SuppressWarnings("ArrayRecordComponent") // It is never compared, and a copy would cost time.
public record Decoded(
    byte[] json,
    String error,
    Integer id,
    Schema schema,
    String name,
    List<Decoding.Field> fields,
    long work,
    boolean isGuess,
    String unchecked) {
  public Decoded(
      byte[] json,
      String error,
      Integer id,
      Schema schema,
      String name,
      List<Decoding.Field> fields,
      long work) {
    this(json, error, id, schema, name, fields, work, false, null);
  }

  Decoded asGuess() {
    return new Decoded(json, error, id, schema, name, fields, work, true, unchecked);
  }
}
