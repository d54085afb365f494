package io.tidelog.storage.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EscapeTest {
  @ParameterizedTest
  @ValueSource(
      ints = {0, '\n', '\r', 0x1b, 0x7f, 0x85, 0x9b, 0x61c, 0x200f, 0x2028, 0x202e, 0x2066})
  void control_and_bidirectional_characters_are_escaped(int c) {
    assertThat(Escape.of("a" + (char) c + "b")).isEqualTo("a\\u%04xb".formatted(c));
  }

  @Test
  void ordinary_text_of_any_script_is_unchanged() {
    String text = "Zoë 日本 \\ \"q\" 👩" + (char) 0x200d + "💻";

    assertThat(Escape.of(text)).isEqualTo(text);
  }

  @Test
  void data_keeps_its_harmless_invisible_characters() {
    String harmless = "a" + (char) 0xad + (char) 0x200f + (char) 0xfeff;

    assertThat(Escape.ofData(harmless + (char) 0x202e)).isEqualTo(harmless + "\\u202e");
  }

  @Test
  void a_long_text_is_shortened_and_a_caller_can_escape_more() {
    assertThat(Escape.of("a=\rcd", 4, at -> at == 1)).isEqualTo("a\\u003d\\u000dc...");
    assertThat(Escape.of("abcd", 4, null)).isEqualTo("abcd");
  }
}
