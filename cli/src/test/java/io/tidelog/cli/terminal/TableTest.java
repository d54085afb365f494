package io.tidelog.cli.terminal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

class TableTest {
  @Test
  void text_is_left_aligned_and_numbers_are_right_aligned() {
    Table table = new Table("NAME", "BYTES", "NOTE").row("a", 1234567L, "x").row("longer", 5, null);

    assertThat(lines(table))
        .containsExactly("NAME        BYTES  NOTE", "a       1,234,567  x", "longer          5  -");
  }

  @Test
  void the_last_column_wraps_under_itself() {
    assertThat(lines(new Table("ID", "REASON").row("a", "word ".repeat(20) + "end")))
        .containsExactly("ID  REASON", "a   " + "word ".repeat(18) + "word", "    word end");
  }

  @Test
  void a_table_without_rows_prints_nothing() {
    assertThat(lines(new Table("ID"))).isEmpty();
  }

  @Test
  void a_word_longer_than_the_line_is_not_split() {
    assertThat(Paragraph.wrap("see /a/very/long/path now", 8))
        .containsExactly("see", "/a/very/long/path", "now");
  }

  private static List<String> lines(Table table) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    table.print(new PrintStream(out, true, StandardCharsets.UTF_8));
    return out.toString(StandardCharsets.UTF_8).lines().toList();
  }
}
