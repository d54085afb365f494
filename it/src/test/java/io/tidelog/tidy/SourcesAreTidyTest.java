package io.tidelog.tidy;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.tidy.Sources.Source;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Rules for all source files that the compiler and the formatter do not check. */
@Tag("check")
class SourcesAreTidyTest {
  private static Project project;
  private static List<Source> mainSources;

  @BeforeAll
  static void parse() {
    project = Project.find();
    mainSources =
        Sources.parse(project.files(".java").stream().filter(SourcesAreTidyTest::isMain).toList());
  }

  private static boolean isMain(Path file) {
    return project.nameOf(file).contains("/src/main/");
  }

  private static Stream<Shapes> mainShapes() {
    return mainSources.stream().map(source -> Shapes.of(project, source));
  }

  @Test
  void every_public_type_says_what_it_is() {
    List<String> found =
        mainShapes()
            .flatMap(shape -> shape.types().stream())
            .filter(type -> type.isOpen() && !type.isDocumented())
            .map(Shapes.Type::place)
            .toList();
    assertThat(found).isEmpty();
  }

  @Test
  void every_package_says_job_start_uses_and_threads() {
    List<String> found = new ArrayList<>();
    for (Source source : mainSources) {
      Path info = source.file().resolveSibling("package-info.java");
      if (!Files.exists(info)) {
        found.add(project.nameOf(info) + " is missing");
      } else if (!Project.read(info)
          .matches(
              "(?s).*\\* Job: .*\\* <p>Start reading at: .*\\* <p>Uses: .*\\* <p>Threads: .*")) {
        found.add(project.nameOf(info) + " lacks one of Job, Start reading at, Uses, Threads");
      }
    }
    assertThat(found.stream().distinct()).isEmpty();
  }

  @Test
  void nothing_is_left_to_do_later() {
    // Written so that this file does not contain what it looks for.
    assertNowhere(project.texts(), "\\b(TO" + "DO|FIX" + "ME|XX" + "X)\\b");
    assertNowhere(project.files(".java"), "@Dis" + "abled");
  }

  @Test
  void no_test_waits_for_a_time_to_pass() {
    assertNowhere(project.files(".java"), "Thread\\.sl" + "eep|TimeUnit\\.[A-Z]+\\.sl" + "eep");
  }

  @Test
  void no_test_inspects_the_stack_or_state_of_a_thread() {
    List<Path> tests = project.files(".java").stream().filter(file -> !isMain(file)).toList();
    assertNowhere(
        tests,
        "getAllStack"
            + "Traces|[tT]hread(\\(\\))?\\.(getStackTrace|State\\b)|\\bThread"
            + "Info\\b");
  }

  @Test
  void no_text_has_tabs_or_blanks_at_the_end_of_a_line() {
    assertNowhere(project.texts(), "\\t|[ \\t]+$");
  }

  @Test
  void no_text_has_the_markers_of_a_merge_conflict() {
    assertNowhere(project.texts(), "^(<{7}|>{7}) ");
  }

  @Test
  void no_text_names_a_directory_of_one_machine() {
    assertNowhere(project.texts(), "(?<![\\w.])/(work|root|ho" + "me)/\\w");
  }

  private static void assertNowhere(List<Path> files, String regex) {
    Pattern pattern = Pattern.compile(regex);
    List<String> found = new ArrayList<>();
    for (Path file : files) {
      List<String> lines = Project.read(file).lines().toList();
      for (int i = 0; i < lines.size(); i++) {
        if (pattern.matcher(lines.get(i)).find()) {
          found.add(project.nameOf(file) + ":" + (i + 1) + " " + lines.get(i).strip());
        }
      }
    }
    assertThat(found).as(regex).isEmpty();
  }
}
