package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

class ShellSupportTest {
  @TempDir static Path share;

  @BeforeAll
  static void generate() throws IOException {
    ShellSupport.main(new String[] {share.toString()});
  }

  @Test
  void each_command_has_a_man_page_with_its_options_and_examples() {
    assertThat(share.resolve("man/man1/tidelog.1"))
        .content()
        .contains("tidelog\\-topics(1)", ".SH EXIT STATUS", "TIDELOG_HEAP");
    assertThat(share.resolve("man/man1/tidelog-topics-create.1"))
        .content()
        .contains(".TP\n\\fB\\-p, \\-\\-partitions", ".SH EXAMPLES\n.nf\n  tidelog topics create");
  }

  @Test
  void help_text_is_not_read_as_roff() {
    CommandSpec command = CommandSpec.create().name("x");
    command.usageMessage().description("Summary.", "", ".log files, split at '\\t', 100%%.");

    assertThat(ManPage.of(new CommandLine(command).getCommandSpec()))
        .contains("\n\\&.log files, split at \\(aq\\et\\(aq, 100%.\n");
  }

  @Test
  void the_completion_command_prints_the_script_of_the_packages() {
    Path packaged = share.resolve("bash-completion/completions/tidelog");

    assertThat(packaged).hasContent(CommandRun.of("completion", "bash").out());
    assertThat(packaged).hasContent(CommandRun.of("completion", "zsh").out());
    assertThat(CommandRun.of("completion", "fish").exitCode()).isEqualTo(2);
  }

  @Test
  void bash_completes_a_subcommand() throws Exception {
    String script =
        """
        . "$0"
        COMP_WORDS=(tidelog topics cr) COMP_CWORD=2 COMP_LINE='tidelog topics cr'
        _complete_tidelog
        echo "${COMPREPLY[@]}"
        """;
    String file = share.resolve("bash-completion/completions/tidelog").toString();
    Process bash = new ProcessBuilder("bash", "-c", script, file).start();

    assertThat(new String(bash.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
        .isEqualTo("create\n");
  }
}
