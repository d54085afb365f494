package io.tidelog.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRegularExpression;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class ClientPatternTest {
  /** Every program has an instruction that fails, one that matches, and an empty one at least. */
  private static final int FIXED_INSTRUCTIONS = 3;

  static List<String> harmful() {
    return List.of(
        "((a{1000}){1000}){1000}",
        "a{1000}(?i){1000}",
        "a{1000}\\Q\\E{1000}",
        "(a{1000}[)]\\)\\Q)\\E){1000}",
        "[+-[:alpha:](a{1000}){1000}]",
        "(?:a".repeat(700) + ")?".repeat(700),
        "a".repeat(ClientPattern.MAX_SIZE + 1),
        "(?i)\\x{1c80}",
        "(?si:" + (char) 0x1c80 + ")");
  }

  @ParameterizedTest
  @MethodSource("harmful")
  void a_harmful_pattern_is_rejected_before_it_is_compiled(String regex) {
    assertThatThrownBy(() -> ClientPattern.check(regex))
        .isInstanceOf(InvalidRegularExpression.class);
  }

  @Test
  void ordinary_patterns_are_accepted() {
    String uuid = "[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}";
    String many =
        IntStream.range(0, 200).mapToObj(i -> "orders.eu-" + i).collect(Collectors.joining("|"));
    Map.of(
            "app-" + uuid,
            "app-123e4567-e89b-12d3-a456-426614174000",
            many,
            "orders.eu-199",
            "(?i)ORDERS\\..{1,249}",
            "orders.new",
            "\\p{Greek}+[[:digit:]]{0,1000}",
            (char) 0x3b1 + "1")
        .forEach((regex, name) ->
            assertThat(ClientPattern.compile(regex).matches(name)).as(regex).isTrue());
  }

  @Test
  void the_estimate_is_never_below_the_size_of_the_program() {
    String[] parts =
        "a b . ( ( ) ) (?: (?i) (?P<n> | * + ? {0} {7} {7} {2,9} {3,} {03} { } [ [^ ] ] - [:alpha:] [: :] \\ \\Q \\E \\d \\pL \\x{41} \\x41 ^ $"
            .split(" ", -1);
    Random random = new Random(1);
    int valid = 0;
    for (int i = 0; i < 30_000; i++) {
      String regex =
          random
              .ints(random.nextInt(1, 12), 0, parts.length)
              .mapToObj(part -> parts[part])
              .collect(Collectors.joining());
      try {
        ClientPattern.check(regex);
        assertThat(ClientPattern.size(regex) + FIXED_INSTRUCTIONS)
            .as(regex)
            .isGreaterThanOrEqualTo(Pattern.compile(regex).programSize());
        valid++;
      } catch (PatternSyntaxException | InvalidRegularExpression rejected) {
        // Most random texts are not patterns.
      }
    }
    assertThat(valid).isGreaterThan(3_000);
  }

  @Test
  void every_character_that_a_pattern_without_case_can_name_is_compiled() {
    assertThat(ClientPattern.compile("(?i)[\\000-\\777]").matches("K")).isTrue();
  }

  @Test
  void the_patterns_of_client_metrics_have_the_same_limit() {
    ClientMetrics.check("name", Map.of("match", "client_id=(?!test).*"));
    assertThatThrownBy(
            () -> ClientMetrics.check("name", Map.of("match", "client_id=(a{1000}){1000}")))
        .isInstanceOf(InvalidConfigurationException.class)
        .hasMessageContaining("too complex");
  }
}
