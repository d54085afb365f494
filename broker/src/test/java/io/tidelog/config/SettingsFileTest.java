package io.tidelog.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.StringReader;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsFileTest {
  private static final String TEXT = "log.retention.hours=8760\r\n# café\r\nlog.dirs=/données";
  private static final Map<String, String> SETTINGS =
      Map.of("log.retention.hours", "8760", "log.dirs", "/données");

  @TempDir Path directory;

  private Path write(String text, Charset charset) throws IOException {
    return Files.writeString(
        directory.resolve("server.properties"),
        text,
        charset,
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
  }

  @ParameterizedTest
  @CsvSource({"UTF-8, false", "UTF-8, true", "UTF-16LE, true", "UTF-16BE, true"})
  void every_supported_encoding_gives_the_same_settings(Charset charset, boolean hasMark)
      throws IOException {
    assertThat(SettingsFile.read(write((hasMark ? "\uFEFF" : "") + TEXT, charset)))
        .isEqualTo(SETTINGS);
  }

  @Test
  void a_latin1_comment_does_not_change_a_utf8_path() throws IOException {
    write("# café\n", ISO_8859_1);
    assertThat(SettingsFile.read(write(TEXT, UTF_8))).isEqualTo(SETTINGS);
  }

  @Test
  void a_latin1_value_is_rejected_with_its_line() throws IOException {
    Path file = write(TEXT, ISO_8859_1);
    assertThatThrownBy(() -> SettingsFile.read(file))
        .hasMessage("it is not UTF-8 text in line 3; save it as UTF-8");
  }

  @Test
  void a_continued_value_that_looks_like_a_comment_must_be_utf8() throws IOException {
    Path file = write("password=a\\\r\n  #é\r\n", ISO_8859_1);
    assertThatThrownBy(() -> SettingsFile.read(file)).hasMessageContaining("in line 2");
  }

  @Test
  void a_mark_in_the_middle_of_concatenated_files_is_ignored() throws IOException {
    assertThat(SettingsFile.read(write("# first file\n\uFEFF" + TEXT, UTF_8))).isEqualTo(SETTINGS);
  }

  @Test
  void utf16_without_a_mark_is_rejected() throws IOException {
    Path file = write(TEXT, UTF_16LE);
    assertThatThrownBy(() -> SettingsFile.read(file))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("save it as UTF-8");
  }

  @Test
  void any_text_gives_the_settings_that_the_jdk_reads() throws IOException {
    List<String> parts =
        List.of("a", "b", "=", ":", " ", "\n", "\r\n", "\r", "x\\\n", "\\\\", "#", "!", "\t");
    Random random = new Random(1);
    for (int round = 0; round < 300; round++) {
      StringBuilder text = new StringBuilder();
      random.ints(20, 0, parts.size()).forEach(part -> text.append(parts.get(part)));
      Properties expected = new Properties();
      expected.load(new StringReader(text.toString()));
      Path file = Files.writeString(directory.resolve("random.properties"), text);

      assertThat(SettingsFile.read(file)).as(Printable.of(text.toString())).isEqualTo(expected);
    }
  }

  @Test
  void the_last_of_two_values_wins_with_a_warning_that_names_both_lines() throws IOException {
    Path file = write("num.partitions=1\n# comment\nlog.dirs=a,\\\n  b\nnum.partitions=2", UTF_8);

    GivenSettings settings = SettingsFile.parse(file);

    assertThat(settings.values()).isEqualTo(Map.of("num.partitions", "2", "log.dirs", "a,b"));
    assertThat(settings.warnings())
        .containsExactly(
            "%s line 5: num.partitions is set again. This value replaces that of %s line 1."
                .formatted(file, file));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      ignoreLeadingAndTrailingWhitespace = false,
      value = {
        "records # the big disk|records # the big disk|includes the #",
        "\"records\"|\"records\"|quotation marks",
        "D:\\data\\logs|D:datalogs|Write / or",
        "records\\ |records |A space follows the last backslash",
        "records\u00a0|records\u00a0|invisible character",
      })
  void a_doubtful_value_is_read_as_the_format_has_it_with_a_warning(
      String written, String value, String warning) throws IOException {
    GivenSettings settings = SettingsFile.parse(write("\nlog.dirs=" + written, UTF_8));

    assertThat(settings.values()).containsEntry("log.dirs", value);
    assertThat(settings.warnings())
        .singleElement()
        .asString()
        .contains("server.properties line 2: ", "log.dirs", warning)
        .doesNotContain("records");
  }

  @Test
  void an_empty_file_has_no_settings() throws IOException {
    assertThat(SettingsFile.read(write("", UTF_8))).isEmpty();
  }
}
