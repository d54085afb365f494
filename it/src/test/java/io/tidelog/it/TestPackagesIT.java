package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.config.Build;
import io.tidelog.testkit.ChildJvm;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Builds the pytest plugin and the Node.js package, and installs each outside the checkout. There
 * it runs the example, and the package's own tests of bad input and of killed processes.
 */
@Timeout(value = 6, unit = TimeUnit.MINUTES)
class TestPackagesIT {
  private static final Path PROJECT = PackageTree.PROJECT;
  private static final String PYTHON = "/usr/bin/python3";

  @TempDir Path directory;

  @Test
  void the_installed_wheel_passes_the_example() throws Exception {
    try (Shell shell = shell()) {
      installWheel(shell);

      Shell.Run example = shell.start(PYTHON, "-m", "pytest", "pytest");
      assertThat(example.output()).last().asString().contains(" 3 passed");
    }
  }

  @Test
  @Tag("long")
  void the_installed_wheel_passes_its_own_tests() throws Exception {
    try (Shell shell = shell().set("TIDELOG_BIN", quickProgram())) {
      installWheel(shell);

      Shell.Run own = shell.start(PYTHON, "-m", "pytest", "tests");
      assertThat(own.output()).last().asString().contains(" passed").doesNotContain("skipped");
    }
  }

  @Test
  void the_installed_npm_archive_passes_the_example() throws Exception {
    try (Shell shell = shell()) {
      installNpmArchive(shell);

      Shell.Run example = shell.start("node", "--test-reporter=tap", "node/billing.test.js");
      assertThat(example.output()).contains("# pass 3");
    }
  }

  @Test
  @Tag("long")
  void the_installed_npm_archive_passes_its_own_tests() throws Exception {
    try (Shell shell = shell().set("TIDELOG_BIN", quickProgram())) {
      installNpmArchive(shell);

      Shell.Run own = shell.start("node", "--test-reporter=tap", "test/package.test.mjs");
      assertThat(own.output()).contains("# fail 0", "# skipped 0").doesNotContain("# pass 0");
    }
  }

  private void installWheel(Shell shell) throws Exception {
    Prerequisite.PYTEST.require();
    Prerequisite.PYTHON_CLIENTS.require();
    shell.set("PYTHON", PYTHON).set("PYTHONPATH", directory.resolve("site"));
    Path wheel = buildTwice(shell, "wheel");
    assertThat(wheel.getFileName())
        .hasToString("pytest_tidelog-%s-py3-none-any.whl".formatted(pythonVersion()));
    shell
        .start(PYTHON, "-m", "pip", "install", "--no-index", "--no-deps", "--target=site", wheel)
        .output();
    assertThat(directory.resolve("site/pytest_tidelog/py.typed")).exists();
    copy(shell, "examples/pytest", "packages/pytest/tests");
  }

  private void installNpmArchive(Shell shell) throws Exception {
    Prerequisite.NODE.require();
    shell.set("NODE_PATH", NodeClients.DIRECTORY.resolve("node_modules"));
    Path archive = buildTwice(shell, "npm");
    shell.start("npm", "install", "--prefix=.", "--offline", "--no-audit", archive).output();
    Path installed = directory.resolve("node_modules/tidelog-testing");
    assertThat(installed.resolve("package.json")).content().contains('"' + Build.VERSION + '"');
    assertThat(installed.resolve("index.d.ts")).exists();
    copy(shell, "examples/node", "packages/node/test");
  }

  private static String pythonVersion() {
    return Build.VERSION
        .replace("-SNAPSHOT", ".dev0")
        .replace("-alpha", "a")
        .replace("-beta", "b")
        .replace("-rc", "rc");
  }

  private Shell shell() throws Exception {
    Path withoutJava = PackageTree.create(directory.resolve("without java"));
    Path search = directory.resolve("without java/libexec/jdk.sh");
    Files.writeString(search, Files.readString(search) + "oldest_java=999\n");
    Path temporary = Files.createDirectory(directory.resolve("tmp"));
    return new Shell(directory)
        .set("HOME", directory)
        .set("TMPDIR", temporary)
        .set("JAVA_HOME", System.getProperty("java.home"))
        .set("TIDELOG_BIN", PackageTree.create(directory.resolve("the program")))
        .set("TIDELOG_CLASS_ARCHIVES", "off")
        .set("TIDELOG_JAVA_OPTS", "-XX:TieredStopAtLevel=1 -Djava.io.tmpdir=" + temporary)
        .set("LAUNCHER_WITHOUT_JAVA", withoutJava);
  }

  /** Starts faster than the launcher. */
  private Path quickProgram() throws Exception {
    List<String> java = ChildJvm.command("io.tidelog.cli.Tidelog");
    String script =
        "#!/bin/sh\nJDK_JAVA_OPTIONS=$TIDELOG_JAVA_OPTS exec '%s' \"$@\"\n"
            .formatted(String.join("' '", java));
    Path program = Files.writeString(directory.resolve("quick"), script);
    return Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwx------"));
  }

  /** Returns the file of this part, which must not depend on the path, time zone or umask. */
  private Path buildTwice(Shell shell, String part) throws Exception {
    shell.set("PACKAGE_TIME", "2026-01-31T12:00:00Z");
    String build = "umask $1 && TZ=$2 PACKAGE_DIRECTORY=$PWD/$1 \"$0\" " + part;
    shell.start("sh", "-c", build, PROJECT.resolve("dist/assemble"), "022", "UTC").output();
    shell.start("sh", "-c", build, PROJECT.resolve("dist/assemble"), "077", "JST-9").output();
    try (Stream<Path> listed = Files.list(directory.resolve("022"))) {
      List<Path> files = listed.toList();
      assertThat(files).hasSize(1);
      assertThat(directory.resolve("077").resolve(files.get(0).getFileName()))
          .hasSameBinaryContentAs(files.get(0));
      return files.get(0);
    }
  }

  private static void copy(Shell shell, String example, String tests) throws Exception {
    shell.start("cp", "-R", PROJECT.resolve(example), PROJECT.resolve(tests), ".").output();
  }
}
