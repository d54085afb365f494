package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import io.tidelog.cli.terminal.Payload;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;

/** Reads a record from each JSON value. */
final class JsonInput implements RecordInput {
  private final String name;
  private final JsonValues values;
  private final boolean isValueOnly;
  private final JsonFormat.Rules rules;
  private final KeyAndTime keyAndTime;

  /**
   * Starts reading.
   *
   * @param text the encoding; null for UTF-8
   * @param isValueOnly whether a JSON value is the record's value, and not its description
   */
  JsonInput(
      String name,
      InputStream in,
      Charset text,
      boolean isValueOnly,
      JsonFormat.Rules rules,
      KeyAndTime keyAndTime)
      throws IOException {
    this.name = name;
    this.values =
        new JsonValues(
            TextInput.decoded(in, text), !isValueOnly || !rules.encoding().takesArrays());
    this.isValueOnly = isValueOnly;
    this.rules = rules;
    this.keyAndTime = keyAndTime;
  }

  @Override
  public Place place() {
    return new Place(name, values.startLine());
  }

  @Override
  public Input next() throws IOException, InvalidLineException {
    try {
      for (byte[] json = values.next(); json != null; json = values.next()) {
        Input record = parse(json);
        if (record != null) {
          return record;
        }
      }
      return null;
    } catch (TextInput.NotTextException invalid) {
      throw invalid.at(name + " line " + values.line());
    } catch (JsonProcessingException invalid) {
      throw located(syntaxError(invalid));
    } catch (InvalidLineException invalid) {
      throw located(invalid.at(place().toString()));
    }
  }

  private InvalidLineException located(InvalidLineException invalid) {
    return isValueOnly || values.isInDocument()
        ? InvalidLineException.ofWholeInput(invalid.getMessage())
        : invalid;
  }

  private Input parse(byte[] json) throws IOException, InvalidLineException {
    String text = new String(json, StandardCharsets.UTF_8);
    boolean isUtf8 = text.indexOf(0xfffd) < 0 || Payload.text(ByteBuffer.wrap(json)).isPresent();
    text = isUtf8 ? text : new String(json, ISO_8859_1);
    // kcat copies binary data into its strings, so there each character stands for a byte.
    if (!isUtf8 && (isValueOnly || !JsonFormat.isOfKcat(text))) {
      throw TextInput.notUtf8();
    } else if (text.indexOf(0) >= 0) {
      throw InvalidLineException.ofWholeInput(
          "has zero bytes (if it is UTF-16, add --encoding UTF-16LE or UTF-16BE)");
    }
    if (!isValueOnly) {
      return JsonFormat.parse(text, isUtf8 ? StandardCharsets.UTF_8 : ISO_8859_1, rules);
    }
    String value = text;
    return keyAndTime.applyTo(
        JsonFormat.parseValue(value, rules), path -> JsonFormat.field(value, path));
  }

  private InvalidLineException syntaxError(JsonProcessingException invalid) {
    JsonLocation at = invalid.getLocation();
    if (at == null || invalid instanceof StreamConstraintsException) {
      return new InvalidLineException(
          place() + " is nested too deeply, or has too long a number or name");
    }
    return new InvalidLineException(
        "%s line %d %s at column %d%s"
            .formatted(
                name,
                values.startLine() + at.getLineNr() - 1,
                invalid.getOriginalMessage().startsWith("Duplicate")
                    ? "repeats a field"
                    : "is not valid JSON",
                at.getColumnNr() + (at.getLineNr() == 1 ? values.startColumn() - 1 : 0),
                isValueOnly ? "" : ", expected an object such as " + JsonFormat.EXAMPLE));
  }
}
