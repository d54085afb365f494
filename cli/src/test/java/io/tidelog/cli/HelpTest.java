package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/**
 * What {@code --help} says, command by command, in {@code src/test/resources/help}. A change of a
 * command's options shows there, and is a change of the program's API. Run with {@code
 * -Dtidelog.docs.write=true} to update the files.
 */
class HelpTest {

  static Stream<String> commands() {
    return names(
        Program.commandLine(Streams.ofProcess(Streams.ErrorOutput.REDIRECTED), action -> {}));
  }

  private static Stream<String> names(CommandLine command) {
    return Stream.concat(
        Stream.of(command.getCommandSpec().qualifiedName()),
        command.getSubcommands().values().stream().flatMap(HelpTest::names));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void every_command_explains_itself(String command) throws IOException {
    List<String> args = new ArrayList<>(List.of(command.split(" ")));
    args.remove(0);
    args.add("--help");

    CommandRun run = CommandRun.of(args.toArray(String[]::new));

    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    assertThat(run.err()).isEmpty();
    Path expected = Path.of("src/test/resources/help", command.replace(' ', '-') + ".txt");
    if (Boolean.getBoolean("tidelog.docs.write")) {
      Files.writeString(expected, run.out());
    }
    assertThat(run.out()).isEqualTo(Files.readString(expected));
  }

  @Test
  void wrong_usage_is_exit_code_2_with_the_reason_first() {
    CommandRun unknown = CommandRun.of("comsume", "t");
    assertThat(unknown.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(unknown.err()).startsWith("Unmatched arguments").contains("Did you mean");
    assertThat(unknown.out()).isEmpty();

    CommandRun nothing = CommandRun.of();
    assertThat(nothing.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(nothing.err()).startsWith("Missing required subcommand");
  }

  @Test
  void the_version_is_one_line() {
    assertThat(CommandRun.of("--version").lines())
        .singleElement()
        .asString()
        .startsWith("tidelog ");
  }
}
