package io.tidelog.schemas;

import static io.tidelog.schemas.Known.decode;
import static io.tidelog.schemas.Known.encode;
import static io.tidelog.schemas.Known.json;
import static io.tidelog.schemas.Known.only;
import static io.tidelog.schemas.Known.roundTrip;
import static io.tidelog.schemas.Known.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.schemas.format.Decoding;
import io.tidelog.schemas.format.SchemaException;
import java.io.ByteArrayOutputStream;
import java.util.HexFormat;
import java.util.List;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AvroTest {
  static final String ORDER =
      """
      {'type':'record','name':'Order','namespace':'shop','fields':[
        {'name':'id','type':'int'},
        {'name':'note','type':['null','string']},
        {'name':'tags','type':{'type':'array','items':{'type':'enum','name':'Tag','symbols':['A','B']}},'default':['B']},
        {'name':'next','type':['null','Order'],'default':null}]}\
      """;

  /** Apache Avro writes the bytes, from its own JSON encoding. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'long'                                                  | -9223372036854775808 | -9223372036854775808
          'double'                                                | 'NaN'                | 'NaN'
          'float'                                                 | 0.1                  | 0.1
          'double'                                                | -0.0                 | -0.0
          'string'                                                | 'é🌊\\u001b'         | 'é🌊\\u001B'
          ['null','bytes']                                        | {'bytes':'\\u00ff'}  | '/w=='
          ['null','long','string']                                | {'string':'7'}       | '7'
          ['null','int','long']                                   | {'long':7}           | {'long':7}
          ['null',{'type':'map','values':'int'}]                  | {'map':{'map':1}}    | {'map':1}
          {'type':'int','logicalType':'date'}                     | -1                   | '1969-12-31'
          {'type':'int','logicalType':'time-millis'}              | 86399999             | '23:59:59.999'
          {'type':'long','logicalType':'time-micros'}             | 1                    | '00:00:00.000001'
          {'type':'long','logicalType':'timestamp-millis'}        | -1                   | '1969-12-31T23:59:59.999Z'
          {'type':'long','logicalType':'timestamp-nanos'}         | -9223372036854775808 | '1677-09-21T00:12:43.145224192Z'
          {'type':'long','logicalType':'local-timestamp-millis'}  | 0                    | '1970-01-01T00:00:00'
          {'type':'fixed','name':'D','size':2,'logicalType':'decimal','precision':4,'scale':3} | '\\u00ff\\u00ff' | -0.001
          {'type':'fixed','name':'U','size':16,'logicalType':'uuid'} | '0123456789abcdef' | '30313233-3435-3637-3839-616263646566'
          """)
  void each_type_has_a_form_that_encodes_to_the_same_bytes(String type, String avros, String ours)
      throws Exception {
    Schema schema = new Schema.Parser().parse(json(type));
    Object value =
        new GenericDatumReader<>(schema)
            .read(null, DecoderFactory.get().jsonDecoder(schema, json(avros)));
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    new GenericDatumWriter<>(schema)
        .write(value, EncoderFactory.get().directBinaryEncoder(out, null));
    String hex = HexFormat.of().formatHex(out.toByteArray());

    assertThat(text(decode(only(type), hex))).isEqualTo(json(ours));
    assertThat(encode(only(type), ours)).asHexString().isEqualToIgnoringCase("0000000001" + hex);
  }

  @Test
  void encoding_fills_in_defaults_and_takes_wrapped_unions() throws SchemaException {
    assertThat(
            roundTrip(
                only(ORDER), "{'id':1,'next':{'shop.Order':{'id':'2','note':{'string':'x'}}}}"))
        .isEqualTo(
            json(
                "{'id':1,'note':null,'tags':['B'],'next':{'id':2,'note':'x','tags':['B'],'next':null}}"));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          {'id':1,'next':{'id':'x'}} | next.id is 'x', expected an int
          {'id':2147483648}          | id is 2147483648, expected an int
          {'id':1e999999999}         | id is 1E+999999999, expected an int
          {'note':'a'}               | id is missing, and has no default
          {'id':1,'note':'\\ud83c'}  | note has an unpaired surrogate, which UTF-8 cannot encode
          {'id':1,'note':5}          | note is 5, expected null or string
          {'id':1,'tags':['A','C']}  | tags[1] is 'C', expected one of A, B
          {'id':1,'nte':'a'}         | nte is not a field of Order, which has id, note, tags, next
          [1]                        | the JSON is an array, expected an object
          """)
  void encoding_names_the_field_that_does_not_fit(String value, String message) {
    assertThatThrownBy(() -> encode(only(ORDER), value)).hasMessage(json(message));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          02 02 14 61          | expected 10 bytes but found 1 at byte 8, in note
          02 02 02 ff 00 00    | a string is not UTF-8 at byte 8, in note
          02 04                | index 2 is outside the 2 branches of a union at byte 7, in note
          02 00 04 00          | the data ends at byte 9, in tags[1]
          02 00 00 00 00       | 1 bytes are left over at byte 9
          02 00 feffffff0f     | a count of 2147483647 is over the limit
          """)
  void decoding_says_where_the_bytes_do_not_fit(String hex, String message) {
    assertThat(decode(only(ORDER), hex).error()).contains(message);
  }

  @Test
  void a_block_may_state_its_size() {
    assertThat(text(decode(only("{'type':'array','items':'int'}"), "03 04 02 04 02 06 00")))
        .isEqualTo("[1,2,3]");
  }

  @Test
  void a_few_bytes_cannot_claim_many_values_much_text_or_a_deep_stack() {
    assertThat(decode(only("{'type':'array','items':'null'}"), "c09a0c00").error())
        .contains("more than 11152 values");
    String wide = "{'type':'record','name':'R','fields':[{'name':'%s','type':'null'}]}";
    String array = "{'type':'array','items':%s}".formatted(wide.formatted("n".repeat(10_000)));
    assertThat(decode(only(array), "a01f00").error()).contains(Decoding.MAX_BYTES + " bytes");
    assertThat(decode(only(ORDER), "02000002".repeat(300)).error()).contains("more than 200 deep");
  }

  @Test
  void a_default_that_holds_itself_is_an_error() {
    Schemas schemas =
        only("{'type':'record','name':'R','fields':[{'name':'r','type':'R','default':{}}]}");
    assertThatThrownBy(() -> encode(schemas, "{}")).hasMessageContaining("nested too deeply");
  }

  @Test
  void the_places_of_the_fields_include_their_branch_and_length() {
    assertThat(only(ORDER).locate(Known.bytes("0000000001 02 020261 020200 00"), null).fields())
        .containsExactly(
            new Decoding.Field("id", 5, 6, "1"),
            new Decoding.Field("note", 6, 9, "\"a\""),
            new Decoding.Field("tags[0]", 10, 11, "\"B\""),
            new Decoding.Field("next", 12, 13, "null"));
  }

  @Test
  void a_union_rounds_a_number_as_little_as_it_can() throws SchemaException {
    Schemas schemas = only("{'type':'array','items':['float','double','long']}");
    assertThat(roundTrip(schemas, "[1.5,1234567.89,9007199254740993,'9007199254740993','NaN']"))
        .isEqualTo(
            json(
                "[{'float':1.5},{'double':1234567.89},{'long':9007199254740993},{'long':9007199254740993},{'float':'NaN'}]"));
  }

  @Test
  void a_decimal_keeps_more_digits_than_a_double() throws SchemaException {
    Schemas schemas = only("{'type':'bytes','logicalType':'decimal','precision':30,'scale':2}");
    assertThat(roundTrip(schemas, "-12345678901234567890.12"))
        .isEqualTo("-12345678901234567890.12");
  }

  @Test
  void a_repeated_field_and_a_truncated_uuid_are_rejected() {
    assertThatThrownBy(() -> encode(only(ORDER), "{'id':1,'id':2}"))
        .hasMessageContaining("Duplicate field 'id'");
    Schemas uuids = only("{'type':'fixed','name':'U','size':16,'logicalType':'uuid'}");
    assertThatThrownBy(() -> encode(uuids, "'30313233-3435-3637-3839-6162'"))
        .hasMessageContaining("expected a UUID");
  }

  @Test
  void a_time_outside_the_day_is_shown_as_its_number_and_is_not_encoded() {
    Schemas times = only("{'type':'int','logicalType':'time-millis'}");
    assertThat(text(decode(times, "80f0b252"))).isEqualTo("86400000");
    assertThatThrownBy(() -> encode(times, "86400000")).hasMessageContaining("a time of day");
  }

  @Test
  void a_string_that_means_other_bytes_in_avros_own_json_is_rejected() throws SchemaException {
    Schemas schemas =
        only(
            """
            {'type':'record','name':'R','fields':[
              {'name':'amount','type':['null',{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}]},
              {'name':'blob','type':'bytes','default':''},
              {'name':'note','type':['null','string']}]}\
            """);
    for (String value :
        List.of("{'amount':{'bytes':'09'}}", "{'blob':'abcd','note':{'string':'x'}}")) {
      assertThatThrownBy(() -> encode(schemas, value)).hasMessageContaining("Avro's own JSON");
    }
    assertThat(roundTrip(schemas, "{'amount':'9','blob':'abcd'}"))
        .isEqualTo(json("{'amount':9.00,'blob':'abcd','note':null}"));
    assertThat(roundTrip(schemas, "{'amount':{'bytes':9}}")).startsWith(json("{'amount':9.00,"));
  }
}
