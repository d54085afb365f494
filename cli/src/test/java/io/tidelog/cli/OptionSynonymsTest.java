package io.tidelog.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.terminal.Streams;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

class OptionSynonymsTest {
  private static final CommandLine PROGRAM =
      Program.commandLine(Streams.ofProcess(Streams.ErrorOutput.REDIRECTED), action -> {});

  private static Stream<CommandLine> withSubcommands(CommandLine command) {
    return Stream.concat(
        Stream.of(command),
        command.getSubcommands().values().stream().flatMap(OptionSynonymsTest::withSubcommands));
  }

  /** Returns the result of the last subcommand. */
  private static ParseResult parse(String line) {
    ParseResult result = PROGRAM.parseArgs(line.substring("tidelog ".length()).split(" ", -1));
    while (result.hasSubcommand()) {
      result = result.subcommand();
    }
    return result;
  }

  @ParameterizedTest
  @CsvSource({
    "--apply, --execute, true",
    "--execute, --apply, true",
    "--execute, --apply=false, false",
    "--dir, --data a, a",
    "--dir, --data=a=b, a=b",
    "--data, --dir a, a",
    "--data, --dir=a=b, a=b"
  })
  void every_command_with_one_spelling_takes_the_other(String option, String typed, String value) {
    List<String> commands =
        withSubcommands(PROGRAM)
            .map(CommandLine::getCommandSpec)
            .filter(command -> command.optionsMap().containsKey(option))
            .map(command -> command.qualifiedName())
            .toList();
    assertThat(commands).isNotEmpty();
    for (String command : commands) {
      // With --help, the parser does not ask for the required arguments.
      ParseResult result = parse(command + " --help " + typed);
      assertThat(result.hasMatchedOption(option)).as(command).isTrue();
      assertThat(result.matchedOption(option).stringValues()).as(command).containsExactly(value);
    }
  }

  @Test
  void an_argument_after_two_dashes_keeps_its_spelling() {
    ParseResult result = parse("tidelog repair -- --execute");
    assertThat(result.matchedOptions()).isEmpty();
    assertThat(result.matchedPositional(0).stringValues()).containsExactly("--execute");
  }

  @Test
  void a_command_without_the_option_rejects_it_as_it_was_typed() {
    assertThat(CommandRun.of("dump", "file", "--apply").err())
        .contains("Unknown option: '--apply'");
  }
}
