package io.tidelog.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.StartupError;
import io.tidelog.storage.tools.verify.FindingKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each code that calls for an action has a row in {@code docs/reference/errors.md}. */
@Tag("check")
class FindingsHaveRowsTest {
  private static final Pattern FINDINGS =
      Pattern.compile("(?m)^\\| code \\| severity \\|.*\\n\\| --- .*\\n((?:\\|.*\\n)*)");
  private static final Pattern STARTUP_ERROR =
      Pattern.compile("(?m)^\\| ([a-z-]+) \\| [0-9] \\| \\S.* \\| \\S.* \\|$");

  private final Path page = Project.find().file("docs/reference/errors.md");

  @Test
  void every_finding_that_needs_an_action_has_its_row() throws IOException {
    String expected =
        Arrays.stream(FindingKind.values())
            .filter(kind -> !kind.advice().matches("none(, because .*)?"))
            .map(this::row)
            .collect(Collectors.joining());
    if (Boolean.getBoolean("tidelog.docs.write")) {
      String text = Project.read(page);
      Matcher table = findings(text);
      Files.writeString(
          page, text.substring(0, table.start(1)) + expected + text.substring(table.end(1)));
    }

    assertThat(findings(Project.read(page)).group(1))
        .as("To regenerate the rows: ./dev test FindingsHaveRowsTest -Dtidelog.docs.write=true")
        .isEqualTo(expected);
  }

  @Test
  void every_startup_error_has_a_row_with_a_cause_and_a_remedy() {
    assertThat(STARTUP_ERROR.matcher(Project.read(page)).results().map(row -> row.group(1)))
        .containsExactlyInAnyOrderElementsOf(
            Arrays.stream(StartupError.values()).map(StartupError::code).toList());
  }

  private static Matcher findings(String text) {
    Matcher table = FINDINGS.matcher(text);
    assertThat(table.find()).as("docs/reference/errors.md has a table of findings").isTrue();
    return table;
  }

  private String row(FindingKind kind) {
    String severity = kind.severity().name().toLowerCase(Locale.ROOT);
    return "| " + String.join(" | ", kind.code(), severity, kind.meaning(), kind.advice()) + " |\n";
  }
}
