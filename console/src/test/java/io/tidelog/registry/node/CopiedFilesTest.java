package io.tidelog.registry.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.console.testing.ApiClient;
import io.tidelog.console.testing.TestConsole;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.NioDisk;
import io.tidelog.registry.RegistrySettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CopiedFilesTest {
  @TempDir Path root;

  /** Starts the node, and returns the ids of new schemas. */
  private List<Integer> register(String directory, String... names) throws IOException {
    try (TestConsole node =
        TestConsole.start(
            root.resolve(directory), Map.of(RegistrySettings.ADDRESS, "127.0.0.1:0"))) {
      ApiClient client = new ApiClient(node.registryUrl());
      return Stream.of(names)
          .map(name ->
              client.send(
                  "POST",
                  "/subjects/" + name + "/versions",
                  Map.of("schema", "{\"type\":\"fixed\",\"name\":\"" + name + "\",\"size\":1}")))
          .map(response -> response.json().get("id").asInt())
          .toList();
    }
  }

  private void copy(String from, String to) throws IOException {
    try (Stream<Path> files = Files.walk(root.resolve(from))) {
      for (Path file : files.toList()) {
        Files.copy(file, root.resolve(to).resolve(root.resolve(from).relativize(file).toString()));
      }
    }
  }

  @Test
  void a_node_on_a_copy_skips_the_ids_of_its_original_once() throws IOException {
    assertThat(register("data", "orders")).containsExactly(1);
    copy("data", "copy");
    Files.move(root.resolve("data"), root.resolve("renamed"));
    assertThat(register("renamed", "payments")).containsExactly(2);

    assertThat(register("copy", "orders")).as("a run that writes nothing").containsExactly(1);
    List<Integer> ids = register("copy", "refunds", "returns");
    int first = ids.getFirst();
    assertThat(first).isBetween(10_002, 11_000);
    assertThat(ids).containsExactly(first, first + 1);
    assertThat(register("copy", "invoices")).containsExactly(first + 2);
  }

  @Test
  void a_copy_with_the_inode_of_its_original_is_detected_and_each_restore_skips_further()
      throws IOException {
    long[] createdMs = {InstantSource.system().millis()};
    var disk =
        new ForwardingDisk(new NioDisk()) {
          @Override
          public long createdMs(Path file) {
            return createdMs[0];
          }
        };
    assertThat(new CopiedFiles(disk, List.of(root), InstantSource.system()).ageS()).isEmpty();

    createdMs[0]++;
    for (long laterS : new long[] {600, 1200}) {
      InstantSource later =
          InstantSource.offset(InstantSource.system(), Duration.ofSeconds(laterS));
      assertThat(new CopiedFiles(disk, List.of(root), later).ageS().orElseThrow())
          .isBetween(laterS, laterS + 300);
    }
  }
}
