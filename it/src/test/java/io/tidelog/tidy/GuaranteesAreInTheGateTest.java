package io.tidelog.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each row of evidence.md names tests that the gate runs. If a class also has long tests, the row
 * names the method, so that its test cannot leave the gate while the class stays.
 */
@Tag("check")
class GuaranteesAreInTheGateTest {
  private static final Project PROJECT = Project.find();
  private static final Pattern NAME =
      Pattern.compile("`(\\w+(?:Test|IT))#?(\\w*)\\*?`( \\(needs root\\))?");
  private static final Pattern TEST = Pattern.compile("@(Test|ParameterizedTest)\\b");
  private static final Pattern OMITTED = Pattern.compile("@(Tag\\(\"long\"\\)|Disabled|Enabled)");
  private static final Pattern ROOT = Pattern.compile("SmallDisk|_NAMESPACES");

  @Test
  void each_guarantee_has_a_test_that_the_gate_runs() {
    List<String> rows =
        Stream.of(Project.read(PROJECT.file("docs/internals/evidence.md")).split("\n\n"))
            .filter(block -> block.startsWith("|"))
            .flatMap(table -> table.lines().skip(2))
            .toList();

    assertThat(rows)
        .hasSizeGreaterThan(25)
        .allSatisfy(row -> assertThat(problems(row.split("\\|")[2])).isEmpty());
  }

  @ParameterizedTest
  @CsvSource({
    "`./dev power`, names no test",
    "`NoSuchTest`, does not exist",
    "`CrashLoopIT#no_such*`, does not exist",
    "`KillLoopIT`, is not in the gate",
    "`CrashLoopIT`, is not in the gate",
    "`CrashLoopIT#three_nodes*`, is not in the gate",
    "`FullDiskIT`, needs root"
  })
  void a_wrong_row_is_noticed(String cell, String problem) {
    assertThat(problems(cell)).singleElement().asString().contains(problem);
  }

  /** Why a table's cell does not name tests that the gate runs. */
  static Stream<String> problems(String cell) {
    return NAME.matcher(cell).find()
        ? NAME.matcher(cell).results().flatMap(GuaranteesAreInTheGateTest::problemsOf)
        : Stream.of("The row names no test");
  }

  private static Stream<String> problemsOf(MatchResult name) {
    List<Path> files = PROJECT.files("/" + name.group(1) + ".java");
    String source = files.isEmpty() ? "" : Project.read(files.get(0));
    // The formatter leaves no empty line between a method and its annotations.
    List<String> tests =
        Stream.of(source.split("\n\n"))
            .filter(block ->
                TEST.matcher(block).find()
                    && Pattern.compile("void\\s+" + name.group(2)).matcher(block).find())
            .toList();
    if (tests.isEmpty()) {
      return Stream.of(name.group() + " does not exist");
    }
    String header = source.substring(0, source.indexOf("class " + name.group(1)));
    if (OMITTED.matcher(header + String.join("", tests)).find()) {
      return Stream.of(name.group() + ", or a part of it, is not in the gate");
    }
    return ROOT.matcher(source).find() && name.group(3) == null
        ? Stream.of(name.group() + " needs root, and the row must say so")
        : Stream.empty();
  }
}
