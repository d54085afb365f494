package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonInputTest {
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          [1]                                    | is not a JSON object
          {}                                     | has no value
          {"value":"a"                           | is not valid JSON
          {"value":"a","headers":[               | is not valid JSON
          {"value":"a" {"value":"b"}             | is not valid JSON at column 14
          {"value":"a","transaction":"aborted"}  | unknown field "transaction"
          {"valueDecoded":{}}                    | needs --encode
          {"kind":"corrupt","lastOffset":1}      | the console could not read
          {"timestampType":"","value":{"text":"a","truncated":true}} | only the start of its value
          {"timestampType":"","value":null,"headerCount":1}          | only 0 of its 1 headers
          {"value":"a","value":"b"}              | repeats a field
          {"value":"a","valueBase64":"YQ=="}     | has both value and valueBase64
          {"valeu":"a"}                          | unknown field "valeu"
          {"valueBase64":"?"}                    | expected a Base64 string
          {"value":"\\ud800"}                    | unpaired surrogate
          {"value":"a","partition":4294967296}   | expected a partition number
          {"value":"a","timestamp":"today"}      | expected milliseconds
          {"value":"a","headers":[{"value":""}]} | invalid field headers
          """)
  void invalid_json_is_rejected_with_the_accepted_form(String line, String message) {
    assertThatThrownBy(() -> input(stream(line), false).next())
        .isInstanceOf(InvalidLineException.class)
        .hasMessageContaining(message);
  }

  @Test
  void values_are_the_same_wherever_a_read_ends() throws Exception {
    String text =
        "[ {\"a\":\"\\\\\"},{\"b\":[{}]} ]\n[1, [2]] \"\u00e4\\\"\" 12 true\n{\n\"c\": \" \"\n}-1e3";
    for (int size = 1; size < 8; size++) {
      int most = size;
      JsonInput input =
          input(
              new FilterInputStream(stream(text)) {
                @Override
                public int read(byte[] target, int offset, int length) throws IOException {
                  return super.read(target, offset, Math.min(length, most));
                }
              },
              true);
      List<String> values = new ArrayList<>();
      for (Input record = input.next(); record != null; record = input.next()) {
        values.add(new String(record.value(), UTF_8));
      }
      assertThat(values)
          .containsExactly(
              "{\"a\":\"\\\\\"}",
              "{\"b\":[{}]}",
              "[1, [2]]",
              "\"\u00e4\\\"\"",
              "12",
              "true",
              "{\"c\":\" \"}",
              "-1e3");
    }
  }

  @Test
  void a_value_that_is_too_large_or_too_deep_is_rejected() {
    assertThatThrownBy(() -> input(stream("\"" + "x".repeat(17 << 20)), true).next())
        .hasMessage("in line 1 has more than 16,777,216 bytes");
    assertThatThrownBy(() -> input(stream("[".repeat(5_000)), true).next())
        .hasMessageContaining("nested too deeply");
  }

  private static InputStream stream(String text) {
    return new ByteArrayInputStream(text.getBytes(UTF_8));
  }

  private static JsonInput input(InputStream in, boolean isValueOnly) throws IOException {
    return new JsonInput(
        "in",
        in,
        null,
        isValueOnly,
        new JsonFormat.Rules(new Encoding(Map.of()), false, kind -> {}, warning -> {}),
        new KeyAndTime(null, null, new Encoding(Map.of()), false));
  }
}
