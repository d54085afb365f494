package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.ChildJvm;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Builds and tests a copy of each project in {@code examples} with Maven. A temporary local
 * repository holds the jars of this build and links to the user's other artifacts, so nothing of
 * Tidelog is installed.
 */
@Tag("long")
class ExamplesIT {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final List<String> MODULES =
      List.of("disk", "record", "storage", "embedded", "junit");

  @TempDir static Path repository;

  @BeforeAll
  static void fillRepository() throws Exception {
    Path users = localRepository();
    linkAllBut("io", users, repository);
    linkAllBut("tidelog", users.resolve("io"), repository.resolve("io"));
    Matcher found =
        Pattern.compile("<version>(.*?)</version>")
            .matcher(Files.readString(ROOT.resolve("pom.xml")));
    assertThat(found.find()).isTrue();
    String version = found.group(1);
    install(ROOT.resolve("pom.xml"), "tidelog", version, "pom");
    for (String module : MODULES) {
      String artifact = "tidelog-" + module;
      Path jar = ROOT.resolve("%s/target/%s-%s.jar".formatted(module, artifact, version));
      assertThat(jar).as("the jar that ./dev build makes").exists();
      install(jar, artifact, version, "jar");
      install(ROOT.resolve(module).resolve("pom.xml"), artifact, version, "pom");
    }
  }

  /** The repository that JUnit's own jar came from. */
  private static Path localRepository() throws Exception {
    Path path = Path.of(Test.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    while (!path.endsWith("org/junit")) {
      path = path.getParent();
    }
    return path.getParent().getParent();
  }

  private static void linkAllBut(String name, Path from, Path to) throws IOException {
    Files.createDirectories(to);
    if (Files.isDirectory(from)) {
      try (Stream<Path> entries = Files.list(from)) {
        for (Path entry : entries.filter(path -> !path.endsWith(name)).toList()) {
          Files.createSymbolicLink(to.resolve(entry.getFileName()), entry);
        }
      }
    }
  }

  private static void install(Path file, String artifact, String version, String type)
      throws IOException {
    Path directory = repository.resolve("io/tidelog").resolve(artifact).resolve(version);
    Files.createDirectories(directory);
    Files.copy(file, directory.resolve(artifact + "-" + version + "." + type));
  }

  @ParameterizedTest
  @CsvSource({"library, 2", "junit, 3", "spring-boot, 8", "spring-queue, 2"})
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void an_example_builds_and_passes_its_tests(String example, int tests, @TempDir Path work)
      throws Exception {
    Path source = ROOT.resolve("examples").resolve(example);
    Files.copy(source.resolve("pom.xml"), work.resolve("pom.xml"));
    try (Stream<Path> files = Files.walk(source.resolve("src"))) {
      for (Path file : files.toList()) {
        Files.copy(file, work.resolve(source.relativize(file)));
      }
    }
    Path output = work.resolve("maven.log");
    String quick = String.join(" ", ChildJvm.QUICK_STARTUP);
    ProcessBuilder builder =
        new ProcessBuilder(
                "mvn",
                "-B",
                "-ntp",
                "-Dmaven.repo.local=" + repository,
                "-DargLine=" + quick,
                "test")
            .directory(work.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.environment().put("MAVEN_OPTS", quick);
    Process maven = builder.start();
    try {
      int status = maven.waitFor();
      String log = Files.readString(output);
      assertThat(status).as("%s", log).isZero();
      assertThat(log).contains("Tests run: " + tests + ", Failures: 0, Errors: 0, Skipped: 0\n");
    } finally {
      maven.descendants().forEach(ProcessHandle::destroyForcibly);
      maven.destroyForcibly();
    }
  }
}
