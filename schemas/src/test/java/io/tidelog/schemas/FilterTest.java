package io.tidelog.schemas;

import static io.tidelog.schemas.Known.json;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.nio.ByteBuffer;
import java.time.ZoneId;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FilterTest {
  record Input(ByteBuffer key, ByteBuffer value, int partition, long offset, long timestamp)
      implements Filter.Input {
    static Input of(String key, String value) {
      return new Input(
          UTF_8.encode(key), value == null ? null : UTF_8.encode(value), 2, 40, 1_717_156_800_000L);
    }

    @Override
    public List<ByteBuffer> headers(String name) {
      return name.equals("trace.id") ? List.of(UTF_8.encode("a"), UTF_8.encode("b")) : List.of();
    }
  }

  private static final Input ORDER =
      Input.of(
          "order-7",
          json(
              "{'status':'FAILED','total':12.50,'id':'9007199254740993','paid':false,'note':null,"
                  + "'at':'2024-05-31T12:00:00.500Z','odd name':1,"
                  + "'items':[{'sku':'A','count':1},{'sku':'B','count':10}]}"));

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          value.status = "FAILED"                ; value.status = "failed"
          value.status==FAILED                   ; value.status != 'FAILED'
          "status": "FAILED",                    ; "status": "PAID"
          "count": 10                            ; "count": 2
          value.total = 12.5                     ; value.total > 100
          value.id > 9007199254740992            ; value.id = 9007199254740992
          value.paid = false                     ; value.paid = true
          value.note = null                      ; value.note = "null"
          value.missing = null                   ; value.items = null
          value.missing != 1                     ; value.missing < 1
          value.at > 2024-05-31T12:00:00Z        ; value.at > 2024-06-01
          value["odd name"] <= 1                 ; value["odd name"] < 1
          value.items[1].sku = B                 ; value.items[0].sku = B
          value.items[*].count >= 10             ; value.items[*].count > 10
          value..sku = B                         ; value.sku = B
          value.items contains B                 ; value.items contains sku
          key = order-7                          ; key.id = 7
          key contains "er-"                     ; key contains "ER-"
          headers.trace.id = b                   ; headers["trace.id"] = null
          partition = 2 AND offset < 41          ; partition = 2 and offset < 40
          timestamp >= 2024-05-31T14:00:00+02:00 ; timestamp < 2024-05-31
          offset = 40 or key = a and key = b     ; (offset = 40 or key = a) and key = b
          not key = a                            ; not (key = a or offset = 40)
          """)
  void a_filter_tells_records_apart(String matching, String other) {
    assertThat(Filter.parse(matching).matches(ORDER)).as(matching).isTrue();
    assertThat(Filter.parse(other).matches(ORDER)).as(other).isFalse();
  }

  @Test
  void a_decoded_string_a_tombstone_and_broken_json_can_be_filtered() {
    assertThat(Filter.parse("key = abc and value = null").matches(Input.of("\"abc\"", null)))
        .isTrue();
    assertThat(Filter.parse("value.a = 1").matches(Input.of("", "{\"b\":["))).isFalse();
    assertThat(Filter.parse("value..a = 1").matches(Input.of("", "[".repeat(100_000)))).isFalse();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          status = 1        ; expected key, value, headers, partition, offset or timestamp at column 1
          value.a           ; expected =, !=, <, <=, >, >= or contains at column 8
          value.a = "x      ; expected a string that ends with " at column 11
          value.a = two words ; expected and, or, or the end at column 15
          (key = 1          ; expected ")" at column 9
          offset > soon     ; expected a number at column 10
          value.at > 2027-02-30 ; expected a valid time such as 2024-05-31T12:00:00Z at column 12
          value.at < '2027-01-05 25:00' ; expected a valid time
          """)
  void an_error_names_the_column(String text, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Filter.parse(text))
        .withMessageStartingWith(message);
  }

  @ParameterizedTest
  @CsvSource({"2024-05-31", "2024-05-31 00:00", "2024-05-31T00:00:00", "2024-05-30T15:00Z"})
  void a_date_and_a_time_without_an_offset_are_in_the_same_zone(String midnight) {
    Filter filter = Filter.parse("value.at = '" + midnight + "'", ZoneId.of("Asia/Tokyo"));

    assertThat(filter.matches(Input.of("", json("{'at':1717081200000}")))).isTrue();
    assertThat(filter.matches(Input.of("", json("{'at':'2024-05-31'}")))).isTrue();
    assertThat(filter.matches(Input.of("", json("{'at':'2024-05-31T00:00:00Z'}")))).isFalse();
  }

  @Test
  void an_invalid_date_can_be_searched_as_text() {
    Filter filter = Filter.parse("key = '2027-02-30' and key contains 2027-02-30");

    assertThat(filter.matches(Input.of("2027-02-30", null))).isTrue();
  }

  @Test
  void a_filter_is_bounded() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Filter.parse("(".repeat(1000)))
        .withMessageContaining("at most 50 terms");
  }

  @Test
  void a_time_without_a_zone_is_local_and_a_number_matches_inside_a_union() {
    assertThat(
            Filter.parse("value.at >= 2024-05-01T00:00:00")
                .matches(Input.of("", json("{'at':1717156800000}"))))
        .isTrue();
    assertThat(Filter.parse("value.amount > 5").matches(Input.of("", json("{'amount':{'int':7}}"))))
        .isTrue();
    assertThat(Filter.parse("value.amount > 8").matches(Input.of("", json("{'amount':{'int':7}}"))))
        .isFalse();
  }
}
