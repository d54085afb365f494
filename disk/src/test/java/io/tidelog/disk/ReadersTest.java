package io.tidelog.disk;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Only Linux has a temporary directory that all users can enter. */
@EnabledOnOs(OS.LINUX)
class ReadersTest {
  @TempDir Path root;

  private static Path withMode(Path directory, String octal) throws IOException {
    return Files.setAttribute(
        Files.createDirectories(directory), "unix:mode", Integer.parseInt(octal, 8));
  }

  @ParameterizedTest
  @CsvSource({
    "755, 755, 755, 755",
    "711, 755, 775, 775",
    "755, 700, 755, 700",
    "700, 755, 755, 700",
    "755, 711, 755, 700",
    "755, 750, 2775, 2770",
    "755, 755, 700, 700"
  })
  void a_copy_admits_nobody_whom_its_source_or_a_directory_above_it_keeps_out(
      String home, String data, String before, String after) throws IOException {
    withMode(root, "755");
    Path source = withMode(withMode(root.resolve("home"), home).resolve("data"), data);
    Path link = Files.createSymbolicLink(root.resolve("link"), source);
    Path copy = withMode(root.resolve("copy"), before);

    new NioDisk().restrictLike(link, copy);

    int mode = (Integer) Files.getAttribute(copy, "unix:mode");
    assertThat(Integer.toOctalString(mode % 4096)).isEqualTo(after);
    assertThat(Readers.areLimited(link)).isEqualTo(!before.equals(after));
  }
}
