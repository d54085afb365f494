package io.tidelog.config;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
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
  @CsvSource({
    "UTF-8, false",
    "UTF-8, true",
    "UTF-16LE, true",
    "UTF-16BE, true",
    "ISO-8859-1, false"
  })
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
  void an_empty_file_has_no_settings() throws IOException {
    assertThat(SettingsFile.read(write("", UTF_8))).isEmpty();
  }
}
