package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.schemas.TypedTime;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.ZoneId;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Takes a record's key and timestamp from fields of its value.
 *
 * @param keyField null to keep the record's key
 * @param timestampField null to keep its timestamp
 * @param isRaw whether to accept a number that hardly means milliseconds
 */
@NullMarked
record KeyAndTime(
    @Nullable String keyField, @Nullable String timestampField, Encoding encoding, boolean isRaw) {
  private static final Pattern DIGITS = Pattern.compile("\\d{1,18}");

  /** The fields of one value. */
  interface Fields {
    /**
     * The text of a field; null if it is null or an empty cell.
     *
     * @throws InvalidLineException if the value lacks the field
     */
    @Nullable String text(String name) throws IOException, InvalidLineException;
  }

  Input applyTo(Input record, Fields fields) throws IOException, InvalidLineException {
    if (keyField == null && timestampField == null) {
      return record;
    }
    String key = keyField == null ? null : fields.text(keyField);
    return new Input(
        key == null ? record.key() : encoding.ofText(Side.KEY, key.getBytes(UTF_8)),
        record.value(),
        record.headers(),
        record.partition(),
        timestampField == null
            ? record.timestamp()
            : Long.valueOf(timestamp(fields.text(timestampField))));
  }

  private long timestamp(@Nullable String text) throws InvalidLineException {
    String expected = "expected milliseconds since 1970, or a time such as 2024-05-31T12:00:00Z";
    if (text == null) {
      throw invalid("nothing", expected);
    } else if (DIGITS.matcher(text).matches()) {
      long timestamp = Long.parseLong(text);
      Optional<String> doubt = EpochNumber.doubt(timestamp, TimeUnit.MILLISECONDS);
      if (doubt.isPresent() && !isRaw) {
        throw invalid(text, doubt.get());
      }
      return timestamp;
    }
    try {
      long timestamp = TypedTime.parse(text.strip(), ZoneId.systemDefault()).toEpochMilli();
      if (timestamp >= 0) {
        return timestamp;
      }
      throw invalid('"' + text + '"', "expected a time after 1970");
    } catch (DateTimeException | ArithmeticException _) {
      throw invalid('"' + text + '"', expected);
    }
  }

  private InvalidLineException invalid(String found, String why) {
    return InvalidLineException.ofWholeInput(
        "has %s in the timestamp field %s, %s".formatted(found, timestampField, why));
  }
}
