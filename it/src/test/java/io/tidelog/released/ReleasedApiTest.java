package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.storage.tools.verify.FindingKind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A program or script that was written against the latest release keeps working. */
@Tag("check")
class ReleasedApiTest {
  private static final Release RELEASE = Release.latest();

  @Test
  void the_types_that_the_manual_offers_keep_their_members() throws Exception {
    RELEASE.assertKept("api.txt", PublicApi.offered());
  }

  @Test
  void a_package_with_offered_types_has_no_other_public_type() throws IOException {
    List<String> offered = PublicApi.offeredTypes();
    Set<String> packages = new TreeSet<>(offered.stream().map(ReleasedApiTest::packageOf).toList());
    List<String> publicTypes = new ArrayList<>();
    for (String module : List.of("storage", "broker", "embedded", "junit")) {
      try (Stream<Path> files = Files.walk(Path.of("..", module, "src/main/java"))) {
        for (Path file : files.filter(Files::isRegularFile).toList()) {
          String name = file.toString().replaceAll(".*/main/java/|[.]java$", "").replace('/', '.');
          if (packages.contains(packageOf(name)) && Files.readString(file).contains("\npublic ")) {
            publicTypes.add(name);
          }
        }
      }
    }
    assertThat(publicTypes).isNotEmpty().isSubsetOf(offered);
  }

  private static String packageOf(String type) {
    return type.substring(0, type.lastIndexOf('.'));
  }

  @Test
  void every_command_and_flag_stays() throws Exception {
    Set<String> current = new TreeSet<>(Cli.flags());
    // A command that no longer requires any option takes every command line that it took.
    RELEASE.lines("flags.txt").stream()
        .filter(line -> current.contains(line.replaceFirst(" requires \\[.*", " requires []")))
        .forEach(current::add);
    // So does one whose argument has become optional.
    List.copyOf(current)
        .forEach(line -> current.add(line.replaceFirst("( argument \\d takes) 0..1$", "$1 1")));
    RELEASE.assertKept("flags.txt", current);
  }

  @ParameterizedTest
  @MethodSource("io.tidelog.released.Release#all")
  void exit_codes_and_output_fields_stay(Release release, @TempDir Path directory)
      throws IOException {
    release.assertKept("output.txt", Cli.output(release.extract("clean-shutdown.zip", directory)));
  }

  @Test
  void every_finding_kind_stays() throws IOException {
    RELEASE.assertKept(
        "finding-kinds.txt", Stream.of(FindingKind.values()).map(FindingKind::code).toList());
  }

  @Test
  void every_setting_accepts_its_released_default_and_takes_effect() throws IOException {
    List<String> settings = RELEASE.lines("settings.txt");
    for (String line : settings) {
      String[] setting = line.split("=", 2);
      assertThat(BrokerSettings.defaults().with(setting[0], setting[1]).withoutEffect()).isEmpty();
    }
  }

  @Test
  void every_setting_and_startup_error_keeps_its_name() throws IOException {
    RELEASE.assertKept("names.txt", Names.all());
  }

  @Test
  void the_image_keeps_its_variables_and_the_chart_its_values() throws IOException {
    RELEASE.assertKept("container.txt", Names.ofImageAndChart());
  }

  @Test
  void scripts_mbeans_and_the_causes_of_lag_keep_their_names() throws IOException {
    RELEASE.assertKept("operations.txt", Names.ofScriptsMBeansAndCauses());
  }
}
