package io.tidelog.console.records;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** A search that ignores the case of letters beyond ASCII. */
class TextSearchTest {
  private final TextSearch search = new TextSearch("köln🌊", TextSearch.Scope.ALL, false);

  @Test
  void a_text_is_found_across_the_pieces_of_a_long_value() {
    for (int at = TextSearch.PIECE_CHARS - 7; at <= TextSearch.PIECE_CHARS; at++) {
      assertThat(search.isIn(UTF_8.encode("é".repeat(at) + "KÖLN🌊!"))).isTrue();
      assertThat(search.isIn(UTF_8.encode("é".repeat(at) + "KÖLN!🌊"))).isFalse();
    }
  }

  @Test
  void a_text_is_found_behind_the_escapes_of_json_at_any_position() {
    for (int at = 0; at <= 2 * Long.BYTES; at++) {
      ByteBuffer json = UTF_8.encode("\\" + "x".repeat(at) + "K\\u00D6ln\\ud83c\\udf0a");
      assertThat(search.isIn(json.position(1))).isTrue();
    }
    TextSearch exact = new TextSearch("a/\"b\" <c>", TextSearch.Scope.ALL, true);
    assertThat(exact.isIn(UTF_8.encode("a\\/\\\"b\\\" \\u003cc\\u003e"))).isTrue();
    assertThat(exact.isIn(UTF_8.encode("a\\/\\\"b\\\" \\u003cC\\u003e"))).isFalse();
  }

  @Test
  void what_only_looks_like_an_escape_matches_nothing_and_hides_nothing() {
    assertThat(search.isIn(UTF_8.encode("k\\\\u00f6ln🌊"))).isFalse();
    for (String broken : new String[] {"\\", "\\u", "\\u00", "\\uZZZZ", "\\ud83c", "\\é"}) {
      assertThat(search.isIn(UTF_8.encode("k\\u00f6ln" + broken))).isFalse();
      assertThat(search.isIn(UTF_8.encode(broken + " k\\u00f6ln🌊" + broken))).isTrue();
    }
  }

  @Test
  void bytes_that_are_not_utf_8_hide_no_match() {
    byte[] text = "?KÖLN🌊".getBytes(UTF_8);
    text[0] = (byte) 0xff;

    assertThat(search.isIn(ByteBuffer.wrap(text))).isTrue();
    assertThat(search.isIn(ByteBuffer.wrap(text, 0, text.length - 1))).isFalse();
    assertThat(search.isIn(ByteBuffer.allocate(0))).isFalse();
  }
}
