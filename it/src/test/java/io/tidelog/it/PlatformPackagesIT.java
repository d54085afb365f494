package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * How the platform packages for pip and npm find their program, which is a script here. {@code
 * dist/check-platform-packages} tests the real ones.
 */
class PlatformPackagesIT {
  private static final Path PROJECT = PackageTree.PROJECT;
  private static final String PYTHON = "/usr/bin/python3";

  @TempDir Path directory;

  @Test
  void the_wheel_prefers_its_program_and_checks_the_platform() throws Exception {
    Prerequisite.PYTEST.require();
    try (Shell shell = new Shell(directory).set("PYTHON", PYTHON).set("PYTHONPATH", "my site")) {
      shell.set("PACKAGE_DIRECTORY", directory);
      String small = shell.start(PROJECT.resolve("dist/assemble"), "wheel").output().getFirst();
      String name = small.replace("dist/target/", "");
      Path bundle = fakeBundle(directory.resolve("bundle"));
      String tag = "linux_" + shell.start("uname", "-m").line();
      shell.start(PYTHON, PROJECT.resolve("dist/platform_wheel.py"), name, bundle, tag).output();
      String wheel = name.replace("-any", "-" + tag);
      shell
          .start(PYTHON, "-m", "pip", "install", "--no-index", "--no-deps", "-t", "my site", wheel)
          .output();

      String module = "from pytest_tidelog._program import *; ";
      check(
          shell,
          directory.resolve("my site/pytest_tidelog/bundle"),
          List.of(PYTHON, "-c", module + "main()"),
          List.of(PYTHON, "-c", module + "print(find_program())"));
    }
  }

  @Test
  void the_npm_package_prefers_its_program_and_checks_the_platform() throws Exception {
    Prerequisite.NODE.require();
    try (Shell shell = new Shell(directory)) {
      shell.start("cp", "-R", PROJECT.resolve("packages/node"), "my package").output();
      check(
          shell,
          fakeBundle(directory.resolve("my package/bundle")),
          List.of(directory.resolve("my package/command.js").toString()),
          List.of("node", "-p", "require('./my package/program.js').findProgram()"));
    }
  }

  private static Path fakeBundle(Path bundle) throws Exception {
    Path program = Files.createDirectories(bundle.resolve("bin")).resolve("tidelog");
    Files.writeString(program, "#!/bin/sh\nprintf '%s\\n' bundled \"$@\"\n");
    Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.writeString(bundle.resolve("platform.json"), "{\"name\": \"Linux\", \"loader\": \"/\"}");
    return bundle;
  }

  private static void check(Shell shell, Path bundle, List<String> command, List<String> find)
      throws Exception {
    assertThat(Path.of(shell.start(find.toArray()).line()).toRealPath())
        .isEqualTo(bundle.resolve("bin/tidelog").toRealPath());

    shell.set("TIDELOG_BIN", "/bin/sh");
    Object[] withArguments = Stream.concat(command.stream(), Stream.of("a b", "")).toArray();
    assertThat(shell.start(withArguments).output()).containsExactly("bundled", "a b", "");

    Files.writeString(bundle.resolve("platform.json"), "{\"name\": \"VAX\", \"loader\": \"/no\"}");
    assertThat(shell.start(find.toArray()).output()).containsExactly("/bin/sh");
    shell.set("TIDELOG_BIN", "");
    for (List<String> rejected : List.of(command, find)) {
      Shell.Run run = shell.start(rejected.toArray());
      assertThat(run.process().waitFor()).isNotZero();
      assertThat(run.errors()).contains("another platform: VAX. Install the small ");
    }
  }
}
