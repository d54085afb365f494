package io.tidelog.released;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The schemas that a release stored stay as they are, and its clients keep working. */
class ReleasedRegistryIT {
  @TempDir Path directory;

  static List<Release> releases() {
    return Release.CFA99913.andLatest();
  }

  @ParameterizedTest
  @MethodSource("releases")
  void schemas_keep_their_ids_texts_and_guids_and_clients_find_them_again(Release release)
      throws Exception {
    try (RegistryNode registry = new RegistryNode(release.extract("registry.zip", directory))) {
      release.assertKept("registry-stored.txt", registry.stored());

      for (String line : release.lines("registry-registrations.txt")) {
        registry.assertFinds(line);
        registry.assertRegisters(line);
      }
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void no_id_is_given_twice_and_routes_output_and_metrics_stay(Release release) throws Exception {
    try (RegistryNode registry = new RegistryNode(release.extract("registry.zip", directory))) {
      registry.exercise(Facts.kept());
    }
  }

  @ParameterizedTest
  @MethodSource("releases")
  void versions_that_differ_only_in_metadata_keep_their_ids_also_after_a_soft_delete(
      Release release) throws Exception {
    List<String> lines = release.lines(RecordSchemaMetadata.REGISTRATIONS);
    try (RegistryNode registry =
        new RegistryNode(release.extract(RecordSchemaMetadata.ZIP, directory))) {
      for (String line : lines) {
        registry.assertFinds(line);
        registry.assertRegisters(line);
      }
      for (JsonNode subject : registry.send("GET /subjects")) {
        registry.send("DELETE /subjects/" + subject.asText());
      }
      assertRegistersAll(registry, lines);
    }
  }

  @Test
  void schemas_of_release_04_keep_their_ids_in_a_subject_with_a_newer_version() throws Exception {
    Release release = Release.CFA99913;
    try (RegistryNode registry =
        new RegistryNode(release.extract(RecordSchemaMetadata.ZIP, directory))) {
      RecordSchemaMetadata.beginSubjects(registry, "later");
      assertRegistersAll(
          registry,
          release.lines(RecordSchemaMetadata.REGISTRATIONS).stream()
              .map(line -> line.replace("/subjects/" + release.commit(), "/subjects/later"))
              .toList());
    }
  }

  /**
   * Registers twice in subjects that lack these versions, so no later version may take the request
   * of an earlier one. A second spelling of equal metadata finds the first, as it does since 0.5.
   */
  private static void assertRegistersAll(RegistryNode registry, List<String> lines)
      throws Exception {
    for (int round = 0; round < 2; round++) {
      String id = "";
      for (String line : lines) {
        String[] idAndRequest = line.split(" ", 2);
        if (!RecordSchemaMetadata.isSecondSpelling(line)) {
          id = idAndRequest[0];
        }
        registry.assertRegisters(id + " " + idAndRequest[1]);
      }
    }
  }
}
