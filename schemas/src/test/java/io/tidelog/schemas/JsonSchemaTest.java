package io.tidelog.schemas;

import static io.tidelog.schemas.Known.encode;
import static io.tidelog.schemas.Known.json;
import static io.tidelog.schemas.Known.only;
import static io.tidelog.schemas.Known.roundTrip;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.schemas.format.Decoding;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.schemas.source.Registered;
import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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
          'type':['integer','null']                          | 1.0       | 1.5        | [integer, null] expected
          'enum':[1,'a']                                     | 1.0       | 2          | enumeration [1, 'a']
          'required':['a']                                   | {'a':1}   | {}         | required property
          'properties':{'a':{'items':{'minimum':1}}}         | {'a':[1]} | {'a':[1,0]} | a[1] is invalid
          'patternProperties':{'^x':{}},'additionalProperties':false | {'x1':1} | {'y':1} | not allow additional properties
          'maximum':5,'exclusiveMaximum':true                | 4         | 5          | maximum value of 5
          'type':['integer','number'],'exclusiveMinimum':0   | 0.5       | 0.0        | minimum value of 0
          'type':['integer','number'],'maximum':5            | 5.0       | 5.5        | maximum value of 5
          'type':'integer','maximum':5                       | 5         | 1e30       | maximum value of 5
          'maximum':0.10000000000000000001                   | 0.10000000000000000001 | 0.10000000000000000002 | maximum value
          'multipleOf':0.01                                  | 0.07      | 0.075      | multiple of 0.01
          'maxLength':1                                      | '🌊'      | 'ab'       | at most 1
          'pattern':'^(a+)+$'                                | 'aa'      | 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaab' | regex pattern
          'pattern':'^(?!0[0-9])[0-9.]+$'                    | '9.5'     | '09'       | regex pattern
          'pattern':'^(?=a)a$'                               | 'a'       | 'a\\n'     | regex pattern
          'pattern':'^(?=a)[a&&[][^]$'                       | 'ab'      | 'a'        | regex pattern
          'pattern':'^(?!x)','maxLength':1                   | 'a'       | 'ab'       | at most 1
          'id':'a','const':{'id':'b'}                        | {'id':'b'} | {}        | constant value
          'uniqueItems':true                                 | [1,2]     | [1,1]      | only unique items
          'prefixItems':[{'const':1}],'items':false          | [1]       | [1,1]      | not allow additional items
          'oneOf':[{'minimum':1},{'maximum':3}]              | 0         | 2          | but 2 are valid
          'anyOf':[{'type':'null'},{'type':'string'}]        | null      | 2          | integer found
          'if':{'minimum':5},'then':{'not':{'const':6}}      | 4         | 6          | must not be valid
          '$ref':'#/$defs/n','$defs':{'n':{'type':'number'}} | 1         | true       | number expected
          """)
  void both_directions_validate(String keywords, String valid, String invalid, String message)
      throws SchemaException {
    Schemas schemas = with(keywords);
    assertThat(roundTrip(schemas, valid)).isEqualTo(json(valid));
    assertThatThrownBy(() -> encode(schemas, invalid)).hasMessageContaining(json(message));
    assertThat(schemas.decode(prefixed(invalid), null).error()).contains(json(message));
  }

  @Test
  void the_bounds_of_an_import_apply_to_fractions() throws SchemaException {
    Schemas schemas =
        new Known()
            .add("{'$ref':'price.json'}", new Registered.Reference("price.json", "s2", 1))
            .add("{'$schema':'','type':['integer','number'],'exclusiveMinimum':0,'maximum':5}")
            .schemas();
    assertThat(roundTrip(schemas, "0.5")).isEqualTo("0.5");
    assertThatThrownBy(() -> encode(schemas, "5.5")).hasMessageContaining("maximum value of 5");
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
    assertThatThrownBy(() -> encode(with("'pattern':'((a{999}){999}){999}'"), "'b'"))
        .hasMessageContaining("regex pattern");
    for (String pattern :
        List.of("(?=a)(.*a){20}b", "(?=a)" + "(|)".repeat(26) + "^$", "(?=a)((){9999}){9999}b")) {
      assertThatThrownBy(
              () -> encode(with("'pattern':'" + pattern + "'"), "'" + "a".repeat(28) + "'"))
          .as(pattern)
          .hasMessageContaining("too many steps");
    }
  }

  @Test
  void a_value_is_valid_if_one_reading_of_the_schema_allows_it() throws SchemaException {
    for (String keywords :
        List.of(
            "'not':{'pattern':'^(?=x)'}",
            "'oneOf':[{'format':'date'},{'format':'email'}]",
            "'$ref':'#/definitions/s','maxLength':1,'definitions':{'s':{'type':'string'}}")) {
      assertThat(roundTrip(with(keywords), "'2024-05-31'"))
          .as(keywords)
          .isEqualTo(json("'2024-05-31'"));
    }
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '`',
      textBlock =
          """
          '$ref':'a.json'                  | 1       | the $ref a.json was not found
          '$ref':'#/definitions/none'      | 1       | /definitions/none
          'not':{'pattern':'(?=a)(?#a)'}   | 'a'     | the pattern (?=a)(?#a) is not supported
          'multipleOf':3                   | 1e-5000 | a number has more than 1000 digits
          """)
  void what_cannot_be_checked_is_not_encoded_and_is_shown_with_the_reason(
      String keywords, String value, String reason) {
    assertThatThrownBy(() -> encode(with(keywords), value))
        .hasMessageContainingAll("it cannot be validated", reason);
    Decoded decoded = with(keywords).decode(prefixed(value), null);
    assertThat(Known.text(decoded)).isEqualTo(json(value));
    assertThat(decoded.unchecked()).contains(reason);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "'id':'order'",
        "'$id':'My order'",
        "'$id':'#root'",
        "'$id':''",
        "'$id':'http://json-schema.org/draft-07/schema#'",
        "'$id':'shop/order.json'",
        "'$id':'urn:shop:order'",
        "'nullable':true,'required':true",
        "'properties':{'b':{'$id':'#/properties/b','format':'money'}}"
      })
  void the_mistakes_of_generators_do_not_stop_validation(String keywords) throws SchemaException {
    Schemas schemas =
        with(
            keywords
                + ",'additionalProperties':{'$ref':'#/definitions/n'},'definitions':{'n':{'type':'number'}}");
    assertThat(roundTrip(schemas, "{'a':1,'b':1}")).isEqualTo(json("{'a':1,'b':1}"));
    assertThatThrownBy(() -> encode(schemas, "{'a':''}")).hasMessageContaining("number expected");
  }

  @Test
  void the_public_test_suite_agrees_except_on_remote_references() throws IOException {
    Path suite = Path.of("/usr/share/json-schema-test-suite/tests");
    assumeTrue(Files.exists(suite), "needs sudo apt-get install json-schema-test-suite");
    List<String> wrong = new ArrayList<>();
    int count = 0;
    for (String draft : List.of("4", "6", "7")) {
      for (File file : suite.resolve("draft" + draft).toFile().listFiles(File::isFile)) {
        for (JsonNode group : new ObjectMapper().readTree(file)) {
          JsonNode schema = group.get("schema");
          if (schema instanceof ObjectNode object) {
            object.put("$schema", "http://json-schema.org/draft-0" + draft + "/schema#");
          }
          Known known = new Known();
          known.all.add(new Registered(1, "JSON", schema.toString(), List.of()));
          Schemas schemas = known.schemas();
          for (JsonNode test : group.get("tests")) {
            count++;
            Decoded decoded =
                Known.decode(
                    schemas, HexFormat.of().formatHex(test.get("data").toString().getBytes(UTF_8)));
            String error = decoded.error() == null ? decoded.unchecked() : decoded.error();
            // These need documents from an address, which is never asked.
            boolean isUnchecked =
                schema.toString().contains("http://localhost") && decoded.unchecked() != null;
            if ((error == null) != test.get("valid").asBoolean() && !isUnchecked) {
              wrong.add(
                  draft
                      + " "
                      + group.get("description")
                      + " "
                      + test.get("description")
                      + " "
                      + error);
            }
          }
        }
      }
    }
    assertThat(count).isGreaterThan(1000);
    assertThat(wrong).isEmpty();
  }
}
