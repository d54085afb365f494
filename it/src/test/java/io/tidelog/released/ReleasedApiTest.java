package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.verify.FindingKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A program or script that was written against a release keeps working. */
@Tag("check")
class ReleasedApiTest {

  private static final Path NEW_API = Release.ROOT.resolve("new-api.txt");

  @ParameterizedTest
  @MethodSource("io.tidelog.released.Release#withApiList")
  void every_public_type_and_member_keeps_its_signature(Release release) throws IOException {
    Set<String> current = new TreeSet<>();
    release.lines("api.txt").stream()
        .map(line -> line.substring(0, line.indexOf(' ')))
        .distinct()
        .forEach(type -> current.addAll(PublicApi.of(type)));
    release.assertKept("api.txt", current);
  }

  @ParameterizedTest
  @MethodSource("io.tidelog.released.Release#all")
  void every_command_and_flag_stays(Release release) throws Exception {
    Set<String> current = new TreeSet<>(Cli.flags());
    // A command that no longer requires any option takes every command line that it took.
    release.lines("flags.txt").stream()
        .filter(line -> current.contains(line.replaceFirst(" requires \\[.*", " requires []")))
        .forEach(current::add);
    release.assertKept("flags.txt", current);
  }

  @ParameterizedTest
  @MethodSource("io.tidelog.released.Release#all")
  void exit_codes_and_output_fields_stay(Release release, @TempDir Path directory)
      throws IOException {
    release.assertKept("output.txt", Cli.output(release.extract("clean-shutdown.zip", directory)));
  }

  @ParameterizedTest
  @MethodSource("io.tidelog.released.Release#all")
  void every_finding_kind_stays(Release release) throws IOException {
    release.assertKept(
        "finding-kinds.txt", Stream.of(FindingKind.values()).map(FindingKind::code).toList());
  }

  @ParameterizedTest
  @MethodSource("io.tidelog.released.Release#all")
  void every_setting_accepts_its_released_default_and_takes_effect(Release release)
      throws IOException {
    List<String> settings = release.lines("settings.txt");
    for (String line : settings) {
      String[] setting = line.split("=", 2);
      assertThat(BrokerSettings.defaults().with(setting[0], setting[1]).withoutEffect()).isEmpty();
    }
  }

  @ParameterizedTest
  @MethodSource("io.tidelog.released.Release#withConsole")
  void every_setting_and_startup_error_keeps_its_name(Release release) throws IOException {
    release.assertKept("names.txt", Names.all());
  }

  @Test
  void every_public_member_is_released_or_internal_or_listed_as_new() throws Exception {
    Set<String> unreleased = PublicApi.offered();
    for (Release release : Release.withApiList()) {
      release.lines("api.txt").forEach(unreleased::remove);
    }
    if (Boolean.getBoolean("tidelog.api.write")) {
      Files.write(NEW_API, unreleased);
    }
    List<String> listed = Files.readAllLines(NEW_API);
    assertThat(unreleased.stream().filter(line -> !listed.contains(line)))
        .as("public but not released; annotate it with @Internal, or list it in %s", NEW_API)
        .isEmpty();
    assertThat(listed.stream().filter(line -> !unreleased.contains(line)))
        .as("listed in %s but not new public API", NEW_API)
        .isEmpty();
  }

  static Stream<Release> apiListsWithConsole() {
    return Release.withApiList().stream().filter(Release.withConsole()::contains);
  }

  @ParameterizedTest
  @MethodSource("apiListsWithConsole")
  void nothing_that_is_released_is_annotated_as_internal(Release release) throws Exception {
    release.assertKept("api.txt", PublicApi.offered());
  }

  @Test
  void the_image_keeps_its_variables_and_the_chart_its_values() throws IOException {
    Facts.keptSince(Release.CFA99913).once("container.txt", Names.ofImageAndChart());
  }

  @Test
  void scripts_mbeans_and_the_causes_of_lag_keep_their_names() throws IOException {
    Facts.keptSince(Release.V0_6).once("operations.txt", Names.ofScriptsMBeansAndCauses());
  }
}
