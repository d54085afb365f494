package io.tidelog.bench;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.ParseResult;

class BenchmarksTest {
  @ParameterizedTest
  @CsvSource({
    "quick sizes, ./dev bench, quick sizes",
    "console cluster try, console, cluster try",
    "baseline /other quick verify, baseline, /other quick verify",
    "baseline, baseline, ''",
    "shares try, shares, try",
    "duplicates try, duplicates, try",
    "hung-disk try follower, hung-disk, try follower",
    "embedded, embedded, ''",
    "cluster, cluster, ''"
  })
  void the_first_word_selects_a_benchmark_which_gets_the_others(
      String line, String name, String arguments) {
    ParseResult parsed = Benchmarks.commandLine().parseArgs(line.split(" ", -1));
    ParseResult chosen = parsed.hasSubcommand() ? parsed.subcommand() : parsed;

    assertThat(chosen.commandSpec().name()).isEqualTo(name);
    assertThat(
            String.join(
                " ",
                chosen.matchedPositionalsSet().stream()
                    .flatMap(parameter -> parameter.originalStringValues().stream())
                    .toList()))
        .isEqualTo(arguments);
  }
}
