package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.dataformat.yaml.YAMLMapper;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Signing is a step of its own, so that the key never meets the code of the build. */
class ReleaseSigningTest {
  @Test
  void the_only_job_with_the_key_runs_nothing_but_the_signing() throws Exception {
    Path file = PackageTree.PROJECT.resolve(".github/workflows/release.yml");
    JsonNode workflow = new YAMLMapper().readTree(file.toFile());
    JsonNode sign = workflow.at("/jobs/sign");

    assertThat(sign.toString()).contains("secrets.");
    assertThat(workflow.toString().replace(sign.toString(), ""))
        .doesNotContain("secrets", "environment");
    assertThat(sign.findValuesAsText("uses"))
        .allMatch(action -> action.matches("actions/(checkout|(up|down)load-artifact)@.*"));
    assertThat(sign.findValuesAsText("run").stream().flatMap(String::lines))
        .allMatch(line -> line.matches("(mkdir|trap|printenv|dist/sign-release) .*"));
  }

  @Test
  void a_staged_directory_is_signed_only_as_it_was_staged(@TempDir Path directory)
      throws Exception {
    Prerequisite.GPG.require();
    try (Shell shell = new Shell(directory).set("GNUPGHOME", directory.resolve("keys"))) {
      try {
        List<String> key =
            bash(
                shell,
                """
                mkdir -m 700 keys reader; mkdir -p staged/repository
                gpg --batch --passphrase '' --quick-generate-key Throwaway ed25519 sign 1d
                gpg --list-keys --with-colons | awk -F: '$1 == "fpr" { print $10 }'
                cd staged; echo a >a.tgz; echo b >repository/b.jar; echo c >repository/b.jar.sha1
                sha256sum a.tgz repository/b.jar >SHA256SUMS
                """);
        shell.set("RELEASE_KEY", key.getFirst());
        Path script = PackageTree.PROJECT.resolve("dist/sign-release");
        for (String change : List.of("echo x >a.tgz", "touch added", "ln -s ../keys link")) {
          bash(shell, "rm -rf changed; cp -R staged changed; cd changed; " + change);
          Shell.Run run = shell.start(script, "changed");
          assertThat(run.process().waitFor()).as(change).isEqualTo(3);
          assertThat(run.errors()).contains("stage the release again");
          assertThat(directory.resolve("changed/a.tgz.asc")).doesNotExist();
        }

        shell.start(script, "staged").output();

        bash(
            shell,
            """
            export GNUPGHOME=$PWD/reader; cd staged
            gpg --batch --no-autostart --import KEYS.asc
            for file in a.tgz repository/b.jar SHA256SUMS; do gpg --no-autostart --verify $file.asc $file; done
            """);
        assertThat(Files.readString(directory.resolve("staged/KEYS.asc")))
            .doesNotContain("PRIVATE");
      } finally {
        bash(shell, "gpgconf --kill gpg-agent");
      }
    }
  }

  private static List<String> bash(Shell shell, String script) throws Exception {
    return shell.start("bash", "-ec", script).output();
  }
}
