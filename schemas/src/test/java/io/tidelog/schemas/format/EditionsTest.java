package io.tidelog.schemas.format;

import static io.tidelog.schemas.format.Lookups.finds;
import static io.tidelog.schemas.format.Lookups.parse;
import static io.tidelog.schemas.format.Lookups.stored;
import static io.tidelog.schemas.format.Schema.Type.PROTOBUF;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class EditionsTest {
  private static final String LAMP =
      """
      edition = "2024";

      import "google/protobuf/java_features.proto";

      option features.(pb.java).utf8_validation = VERIFY;

      export message Lamp {
        reserved color, size;
        reserved 5 to max;

        string export = 1 [default = "; reserved a; .("];

        local enum Kind {
          reserved OLD;
          NONE = 0;
        }
      }
      """;

  @Test
  void the_forms_of_editions_are_stored_as_they_were_written() throws SchemaException {
    Schema schema = parse(PROTOBUF, LAMP.replace("color,", "color, // A comment; with 'text\n"));
    schema.requireComplete();
    assertThat(schema.canonical(false)).isEqualTo(LAMP);
    assertThat(stored(schema, true).canonical(true)).isEqualTo(schema.canonical(true));
  }

  @Test
  void a_descriptor_finds_the_text() throws SchemaException {
    Schema text = parse(PROTOBUF, LAMP);
    assertThat(finds(parse(PROTOBUF, text.serialized()), false, stored(text, false))).isTrue();
  }

  @Test
  void a_stored_name_keeps_its_quotes() throws SchemaException {
    assertThat(parse(PROTOBUF, "edition = '2023'; message M { reserved 'a'; }").canonical(false))
        .contains("reserved \"a\";");
  }
}
