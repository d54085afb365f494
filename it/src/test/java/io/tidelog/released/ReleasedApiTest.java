package io.tidelog.released;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.verify.FindingKind;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A program or script that was written against the release keeps working. */
class ReleasedApiTest {

  private static void assertKept(String recorded, Collection<String> current) throws IOException {
    List<String> released = Release.lines(recorded);
    assertThat(released).isNotEmpty();
    assertThat(released.stream().filter(line -> !current.contains(line)))
        .as("released in %s but gone; deprecate it, do not remove it", recorded)
        .isEmpty();
  }

  @Test
  void every_public_type_and_member_keeps_its_signature() throws IOException {
    Set<String> current = new TreeSet<>();
    Release.lines("api.txt").stream()
        .map(line -> line.substring(0, line.indexOf(' ')))
        .distinct()
        .forEach(type -> current.addAll(PublicApi.of(type)));
    assertKept("api.txt", current);
  }

  @Test
  void every_command_and_flag_stays() throws Exception {
    assertKept("flags.txt", Cli.flags());
  }

  @Test
  void exit_codes_and_output_fields_stay(@TempDir Path directory) throws IOException {
    assertKept("output.txt", Cli.output(Release.extract("clean-shutdown.zip", directory)));
  }

  @Test
  void every_finding_kind_stays() throws IOException {
    assertKept(
        "finding-kinds.txt", Stream.of(FindingKind.values()).map(FindingKind::code).toList());
  }

  @Test
  void every_setting_accepts_its_released_default_and_takes_effect() throws IOException {
    List<String> settings = Release.lines("settings.txt");
    assertThat(settings).isNotEmpty();
    for (String line : settings) {
      String[] setting = line.split("=", 2);
      assertThat(BrokerSettings.defaults().with(setting[0], setting[1]).withoutEffect()).isEmpty();
    }
  }
}
