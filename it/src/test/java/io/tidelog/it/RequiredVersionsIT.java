package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The launchers and {@code ./dev} on a machine whose Java or Maven is missing or too old. */
class RequiredVersionsIT {
  private static final Path PROJECT = Path.of("..");

  @TempDir Path directory;
  private Shell shell;

  /** The copies of the scripts search {@code jvm} instead of the machine's directories. */
  @BeforeEach
  void copyScripts() throws IOException {
    PackageTree.create(directory.resolve("package"));
    Path search = directory.resolve("package/libexec/jdk.sh");
    Files.writeString(
        search,
        Files.readString(search)
            .replaceAll("for home in (?s).*?; do", "for home in " + directory + "/jvm/*; do"));
    for (String name : List.of("jdk", "jobs", "memory", "native", "options", "archives")) {
      PackageTree.copy(
          search.resolveSibling(name + ".sh"),
          directory.resolve("cli/src/main/launcher/" + name + ".sh"));
    }
    for (String name : List.of("tidelog", "dev")) {
      PackageTree.copy(PROJECT.resolve(name), directory.resolve(name));
    }
    Path bin = Files.createDirectory(directory.resolve("bin"));
    for (String command :
        List.of("bash", "cat", "dirname", "getconf", "mkdir", "readlink", "sed", "flock")) {
      Files.createSymbolicLink(bin.resolve(command), Path.of("/usr/bin", command));
    }
    shell =
        new Shell(directory)
            .set("PATH", bin)
            .set("JAVA_HOME", "")
            .set("TIDELOG_CLASS_ARCHIVES", "off");
  }

  @ParameterizedTest
  @ValueSource(strings = {"tidelog", "dev", "package/bin/tidelog"})
  void without_java_one_sentence_says_how_to_get_it(String script) throws Exception {
    assertThat(onlyErrorOf(script))
        .contains("needs Java 25 or later", "no Java was found", "https://adoptium.net");
  }

  @ParameterizedTest
  @CsvSource({"tidelog, 17.0.9, 17", "dev, 1.8.0_402, 8", "package/bin/tidelog, 24, 24"})
  void an_older_java_is_named(String script, String version, int feature) throws Exception {
    shell.set("JAVA_HOME", jdk("elsewhere", version));

    assertThat(onlyErrorOf(script))
        .contains("needs Java 25 or later", "found is Java " + feature + ";", "adoptium.net");
  }

  @Test
  void an_installed_java_25_wins_over_an_older_one_on_the_path_and_in_java_home() throws Exception {
    Path old = jdk("jvm/a", "17.0.9");
    script(jdk("jvm/b", "25.0.1").resolve("bin/java"), "echo this is 25");
    shell.set("JAVA_HOME", old).set("PATH", old.resolve("bin") + ":" + directory.resolve("bin"));

    assertThat(shell.start(directory.resolve("package/bin/tidelog").toString()).output())
        .containsExactly("this is 25");
  }

  @Test
  void so_does_one_that_is_only_later_on_the_path() throws Exception {
    Path later = jdk("opt/new", "25.0.1");
    script(later.resolve("bin/java"), "echo '    java.home = " + later + "'");
    shell.set("PATH", "%s/bin:%s/bin:%s/bin".formatted(jdk("opt/old", "17.0.9"), later, directory));

    assertThat(shell.start(directory.resolve("package/bin/tidelog").toString()).output())
        .containsExactly("    java.home = " + later);
  }

  @ParameterizedTest
  @ValueSource(strings = {"tidelog", "dev"})
  void a_missing_or_older_maven_is_named(String script) throws Exception {
    jdk("jvm/a", "25");
    assertThat(onlyErrorOf(script))
        .contains("needs Maven 3.10 or later", "not on the PATH", "https://maven.apache.org");

    script(directory.resolve("bin/mvn"), "echo Apache Maven 3.8.7; echo Maven home: /usr");
    assertThat(onlyErrorOf(script))
        .contains("needs Maven 3.10 or later", "this is Maven 3.8.7;", "https://maven.apache.org");
  }

  private String onlyErrorOf(String script) throws Exception {
    Shell.Run run = shell.start(directory.resolve(script).toString(), "build");
    assertThat(run.process().waitFor()).isEqualTo(3);
    assertThat(run.errors()).hasLineCount(1);
    return run.errors();
  }

  private Path jdk(String name, String version) throws IOException {
    Path home = directory.resolve(name);
    script(home.resolve("bin/java"), "exit 1");
    script(home.resolve("bin/javac"), "exit 1");
    Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + "\"\n");
    return home;
  }

  private static void script(Path file, String command) throws IOException {
    Files.createDirectories(file.getParent());
    Files.writeString(file, "#!/bin/sh\n" + command + "\n");
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }
}
