package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.it.embedded.UserProgram;
import io.tidelog.testkit.Ports;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Windows under Wine, and ARM under qemu. Only {@code ./dev platforms} runs it. */
class OtherPlatformsTrial {
  enum Platform {
    WINDOWS,
    ARM;

    String name(Path path) {
      return this == WINDOWS ? "Z:" + path.toString().replace('/', '\\') : path.toString();
    }

    /** Skips the test if this Java cannot run Tidelog. */
    Path jdk() throws IOException {
      Jdk jdk = Jdk.of(name());
      assumeTrue(jdk.version() >= NEEDED_JAVA, this + " has only Java " + jdk.version());
      return jdk.home();
    }
  }

  /** A Java that dist/platforms has installed. */
  private record Jdk(Path home, int version) {
    static Jdk of(String name) throws IOException {
      Path home = Path.of(System.getenv("TIDELOG_" + name + "_JDK"));
      String release = Files.readString(home.resolve("release"));
      return new Jdk(
          home, Integer.parseInt(release.replaceFirst("(?s).*JAVA_VERSION=\"(\\d+).*", "$1")));
    }
  }

  private static final int NEEDED_JAVA = 25;
  private static final Path WINDOWS_LAUNCHER =
      PackageTree.PROJECT.resolve("dist/package/bin/tidelog.cmd");

  @TempDir Path root;
  private Path home;
  private Path temporary;
  private Shell shell;

  @BeforeEach
  void createDirectories() throws Exception {
    home = Files.createDirectory(root.resolve("J\u00fcrgen M"));
    temporary = Files.createDirectory(home.resolve("tmp"));
    shell = new Shell(home);
    System.getenv().forEach(shell::set);
  }

  @AfterEach
  void stop() {
    shell.close();
  }

  /** With the packaged tidelog-embedded first, and the tests of these modules last. */
  private List<String> java(Platform platform, Class<?> main, String... arguments)
      throws Exception {
    String classPath =
        Stream.of(
                Stream.of(built("embedded/target", "tidelog-embedded-*[0-9T].jar")),
                Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                    .map(Path::of),
                Stream.of("disk", "storage", "junit")
                    .map(module -> PackageTree.PROJECT.resolve(module + "/target/test-classes")))
            .flatMap(paths -> paths)
            .map(platform::name)
            .collect(Collectors.joining(platform == Platform.WINDOWS ? ";" : ":"));
    Files.writeString(home.resolve("options"), "-cp \"" + classPath.replace('\\', '/') + "\"");
    List<Object> command =
        new ArrayList<>(
            platform == Platform.WINDOWS
                ? List.of("wine", platform.jdk().resolve("bin/java.exe"))
                : List.of(platform.jdk().resolve("bin/java")));
    command.addAll(
        List.of(
            "@options",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "-Djava.io.tmpdir=" + platform.name(temporary),
            main.getName()));
    command.addAll(List.of(arguments));
    return shell.start(command.toArray()).output();
  }

  private static Path built(String directory, String glob) throws Exception {
    try (var files = Files.newDirectoryStream(PackageTree.PROJECT.resolve(directory), glob)) {
      return files.iterator().next();
    }
  }

  @ParameterizedTest
  @EnumSource
  void the_library_and_the_junit_extension_pass_their_tests(Platform platform) throws Exception {
    assertThat(
            java(
                platform,
                JUnitProgram.class,
                "io.tidelog.disk.WindowsDiskTest",
                "io.tidelog.storage.store.MovedWhileUsedTest",
                "io.tidelog.library.LogDirectoryTest",
                "io.tidelog.junit.TidelogExtensionTest"))
        .isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void the_embedded_broker_has_transactions_all_codecs_and_groups(Platform platform)
      throws Exception {
    assertThat(java(platform, UserProgram.class))
        .contains("read [none, gzip, snappy, lz4, zstd, sent]", "committed: true");
  }

  @ParameterizedTest
  @EnumSource
  void segments_and_topics_come_and_go_under_consumers_and_leave_no_file(Platform platform)
      throws Exception {
    assertThat(java(platform, Churn.class, platform == Platform.WINDOWS ? "100" : "10"))
        .containsExactly("done");

    await().untilAsserted(() -> assertThat(temporary).isEmptyDirectory());
  }

  /** Runs the text of a launcher with these Java homes. Wine's "call" would lose the exit code. */
  private Shell.Run launch(String launcher, Path javaHome, Path onPath) throws IOException {
    Files.writeString(home.resolve("launcher.cmd"), launcher);
    return shell
        .set("JAVA_HOME", Platform.WINDOWS.name(javaHome))
        .set("WINEPATH", Platform.WINDOWS.name(onPath.resolve("bin")))
        .start("wine", "cmd", "/c", "launcher.cmd");
  }

  @Test
  void the_windows_launcher_explains_an_old_or_missing_java_in_one_sentence() throws Exception {
    String launcher = Files.readString(WINDOWS_LAUNCHER);
    Path old = Jdk.of("OLD_WINDOWS").home();
    Path none = home.resolve("none");

    assertNeedsJava(launch(launcher, old, none), "the newest Java found is Java 17");
    assertNeedsJava(launch(launcher, none, old), "the newest Java found is Java 17");
    assertNeedsJava(launch(launcher, none, none), "no Java was found in JAVA_HOME or on the PATH");
  }

  private static void assertNeedsJava(Shell.Run run, String found) throws Exception {
    assertThat(run.process().waitFor()).isEqualTo(3);
    assertThat(run.errors().lines())
        .containsExactly(
            "tidelog: Tidelog needs Java %d or later, but %s; get a JDK from https://adoptium.net and set JAVA_HOME to it."
                .formatted(NEEDED_JAVA, found));
  }

  /** The launcher requires the version at hand here, so that this also runs without Java 25. */
  @Test
  void the_windows_launcher_takes_the_java_that_is_new_enough() throws Exception {
    Jdk newer = Jdk.of("WINDOWS");
    String launcher =
        Files.readString(WINDOWS_LAUNCHER)
            .replace("oldest_java=" + NEEDED_JAVA, "oldest_java=" + newer.version());
    Path good = Files.createSymbolicLink(home.resolve("Java (x64)"), newer.home());
    Path old = Jdk.of("OLD_WINDOWS").home();
    shell.set("TIDELOG_JAVA_OPTS", "--version");

    String version = "openjdk " + newer.version();
    assertThat(launch(launcher, good, old).output()).anyMatch(line -> line.startsWith(version));
    assertThat(launch(launcher, old, good).output()).anyMatch(line -> line.startsWith(version));
  }

  private Shell.Run tidelog(Platform platform, Object... arguments) throws Exception {
    Path bin = home.resolve("program/bin");
    List<Object> command =
        new ArrayList<>(
            platform == Platform.WINDOWS
                ? List.of("wine", "cmd", "/c", "call", platform.name(bin.resolve("tidelog.cmd")))
                : List.of(bin.resolve("tidelog")));
    command.addAll(List.of(arguments));
    return shell.start(command.toArray());
  }

  @ParameterizedTest
  @EnumSource
  void the_commands_work_on_paths_with_spaces_and_other_letters(Platform platform)
      throws Exception {
    shell
        .start(
            "tar",
            "-xzf",
            built("dist/target", "tidelog-*[0-9T].tar.gz"),
            "--strip-components=1",
            "-C",
            Files.createDirectory(home.resolve("program")))
        .output();
    shell
        .set("JAVA_HOME", platform.name(platform.jdk()))
        .set("XDG_CONFIG_HOME", platform.name(home))
        .set("TIDELOG_CLASS_ARCHIVES", "off")
        .set("TIDELOG_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
    if (platform == Platform.ARM) {
      shell.set("LC_ALL", "C");
    }
    Path node = home.resolve("node");
    tidelog(platform, "init", "--secure", "--port", Ports.free(), platform.name(node)).output();
    tidelog(
            platform,
            "profiles",
            "set",
            "admin",
            "--command-config",
            platform.name(node.resolve("client.properties")))
        .output();
    // Wine gives the rights of a user to the user's group as well.
    assertThat(Files.getPosixFilePermissions(home.resolve("tidelog/profiles/admin.properties")))
        .noneMatch(mode -> mode.name().startsWith("OTHERS"));
    assertThat(Files.getPosixFilePermissions(node.resolve("client.properties")))
        .noneMatch(mode -> mode.name().startsWith("OTHERS"));

    // This is the form in which Tidelog prints a location.
    String location = "file://" + platform.name(home.resolve("back up"));
    Shell.Run server =
        tidelog(
            platform,
            "serve",
            platform.name(node.resolve("server.properties")),
            "--set",
            "tidelog.backup.location=" + location,
            "--set",
            "tidelog.backup.interval.ms=1000");
    assertThat(server.line()).contains("Tidelog is ready");
    Path lines = Files.writeString(home.resolve("lines"), "one\ntwo\n");
    tidelog(platform, "topics", "create", "orders", "--profile", "admin").output();
    tidelog(platform, "produce", "orders", platform.name(lines), "--profile", "admin").output();
    assertThat(
            tidelog(platform, "consume", "orders", "--exit-at-end", "--profile", "admin").output())
        .containsExactly("one", "two");
    Shell.Run reserved = tidelog(platform, "topics", "create", "aux.events", "--profile", "admin");
    assertThat(reserved.process().waitFor() == 0)
        .as(reserved.errors())
        .isEqualTo(platform == Platform.ARM);

    Path restored = home.resolve("restored");
    await()
        .atMost(Duration.ofMinutes(2))
        .untilAsserted(() -> {
          Utils.delete(restored.toFile());
          tidelog(
                  platform,
                  "restore",
                  location,
                  "--data",
                  platform.name(restored),
                  "--trial",
                  "--execute")
              .output();
          assertThat(restored.resolve("orders-0/00000000000000000000.log")).isNotEmptyFile();
        });
    tidelog(platform, "verify", platform.name(restored)).output();
    assertThat(restored.resolve("orders-0/00000000000000000000.log"))
        .hasSameBinaryContentAs(node.resolve("data/orders-0/00000000000000000000.log"));
  }
}
