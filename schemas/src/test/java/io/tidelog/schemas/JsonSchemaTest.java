package io.tidelog.schemas;

import static io.tidelog.schemas.Known.encode;
import static io.tidelog.schemas.Known.json;
import static io.tidelog.schemas.Known.only;
import static io.tidelog.schemas.Known.roundTrip;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.schemas.format.Decoding;
import io.tidelog.schemas.format.SchemaException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class JsonSchemaTest {
  private static Schemas with(String keywords) {
    return only("{'$schema':''," + keywords + "}");
  }

  private static ByteBuffer prefixed(String text) {
    return Known.bytes("0000000001" + HexFormat.of().formatHex(json(text).getBytes(UTF_8)));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          'type':['integer','null']                          | 1.0       | 1.5        | expected the type integer or null
          'enum':[1,'a']                                     | 1.0       | 2          | expected one of [1,'a']
          'required':['a']                                   | {'a':1}   | {}         | a is missing
          'properties':{'a':{'items':{'minimum':1}}}         | {'a':[1]} | {'a':[1,0]} | a[1] is 0
          'patternProperties':{'^x':{}},'additionalProperties':false | {'x1':1} | {'y':1} | y is not allowed
          'maximum':5,'exclusiveMaximum':true                | 4         | 5          | maximum 5
          'multipleOf':0.01                                  | 0.07      | 0.075      | multipleOf
          'maxLength':1                                      | '🌊'      | 'ab'       | maxLength is 1
          'pattern':'^(a+)+$'                                | 'aa'      | 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab' | a match of
          'uniqueItems':true                                 | [1,2]     | [1,1]      | [1] is a duplicate
          'prefixItems':[{'const':1}],'items':false          | [1]       | [1,1]      | [1] is not allowed
          'oneOf':[{'minimum':1},{'maximum':3}]              | 0         | 2          | matches 2 schemas
          'anyOf':[{'type':'null'},{'type':'string'}]        | null      | 2          | matches no schema of anyOf
          'if':{'minimum':5},'then':{'not':{'const':6}}      | 4         | 6          | does not exclude
          '$ref':'#/$defs/n','$defs':{'n':{'type':'number'}} | 1         | true       | expected the type number
          """)
  void both_directions_validate(String keywords, String valid, String invalid, String message)
      throws SchemaException {
    Schemas schemas = with(keywords);
    assertThat(roundTrip(schemas, valid)).isEqualTo(json(valid));
    assertThatThrownBy(() -> encode(schemas, invalid)).hasMessageContaining(json(message));
    assertThat(schemas.decode(prefixed(invalid), null).error()).contains(json(message));
  }

  @Test
  void json_becomes_compact_and_keeps_its_digits() {
    Decoded decoded =
        with("'title':'T'")
            .locate(prefixed("{\n 'a': [1.10, 123456789012345678901], 'b': 'x' }"), null);
    assertThat(Known.text(decoded)).isEqualTo(json("{'a':[1.10,123456789012345678901],'b':'x'}"));
    assertThat(decoded.fields()).startsWith(new Decoding.Field("a[0]", 14, 18, "1.10"));
    assertThat(with("'title':'T'").decode(prefixed("1 2"), null).error()).contains("more than one");
  }

  @Test
  void a_schema_cannot_make_validation_endless() throws SchemaException {
    assertThat(with("'anyOf':[{'$ref':'#'},{'$ref':'#'}]").decode(prefixed("1"), null).error())
        .contains("too many steps");
    assertThat(roundTrip(with("'pattern':'((a{999}){999}){999}'"), "'b'")).isEqualTo("\"b\"");
  }
}
