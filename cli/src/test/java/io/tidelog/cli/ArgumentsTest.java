package io.tidelog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.ChildJvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The errors of these commands quote the argument as they have received it. */
class ArgumentsTest {
  @Test
  void an_argument_that_starts_with_an_at_sign_is_no_file(@TempDir Path directory)
      throws Exception {
    Path notes = Files.writeString(directory.resolve("notes"), "bash");

    assertThat(CommandRun.of("completion", "@" + notes).err()).contains("\"@", "notes\"");
    assertThat(CommandRun.of("completion", "@@twice").err()).contains("\"@@twice\"");
  }

  @ParameterizedTest
  @EnabledOnOs(OS.LINUX)
  @CsvSource({
    "LANG=xx_XX.UTF-8, J\\303\\266rg, J\u00f6rg",
    "LANG=C.UTF-8 LC_TIME=xx_XX.UTF-8, J\\303\\266rg, J\u00f6rg",
    "LANG=C, J\\357\\277\\275rg, J\ufffdrg",
    "LANG=C.UTF-8, J\\366rg, argument 2 is not valid text"
  })
  void an_argument_arrives_as_typed_or_is_rejected(String variables, String bytes, String expected)
      throws Exception {
    String script =
        """
        unset LANG "${!LC_@}"; export %s
        . src/main/launcher/options.sh; choose_locale
        exec "$@" verify "$(printf '%s')"
        """
            .formatted(variables, bytes);
    List<String> command = new ArrayList<>(List.of("bash", "-c", script, "bash"));
    command.addAll(ChildJvm.command("-XX:TieredStopAtLevel=1", Tidelog.class.getName()));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();

    assertThat(new String(process.getInputStream().readAllBytes(), UTF_8)).contains(expected);
    assertThat(process.waitFor()).isNotZero();
  }
}
