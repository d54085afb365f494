package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.config.Build;
import io.tidelog.it.cluster.ReleasedBuild;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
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

  @TempDir static Path repository;

  @BeforeAll
  static void fillRepository() throws Exception {
    Path users = localRepository();
    linkAllBut("io", users, repository);
    linkAllBut("tidelog", users.resolve("io"), repository.resolve("io"));
    install(ROOT.resolve("target/published.pom"), "tidelog", "pom");
    try (Stream<Path> entries = Files.list(ROOT)) {
      for (Path module : entries.toList()) {
        String artifact = "tidelog-" + module.getFileName();
        Path jar = module.resolve("target/%s-%s.jar".formatted(artifact, Build.VERSION));
        Path pom = module.resolve("target/published.pom");
        if (Files.exists(jar) && Files.exists(pom)) {
          install(jar, artifact, "jar");
          install(pom, artifact, "pom");
        }
      }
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

  private static void install(Path file, String artifact, String type) throws IOException {
    Path directory = repository.resolve("io/tidelog").resolve(artifact).resolve(Build.VERSION);
    Files.createDirectories(directory);
    Files.copy(file, directory.resolve(artifact + "-" + Build.VERSION + "." + type));
  }

  @ParameterizedTest
  @CsvSource({
    "library, 3",
    "outbox, 1",
    "junit, 3",
    "spring-boot, 8",
    "spring-queue, 2",
    "quarkus, 2"
  })
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void an_example_builds_and_passes_its_tests(String example, int tests, @TempDir Path work)
      throws Exception {
    assertPasses(ROOT.resolve("examples").resolve(example), tests, work);
  }

  /** They use JUnit 5.12 and 5.14, Spring Boot 3.5, Quarkus 3.33 and kafka-clients 3.9. */
  @ParameterizedTest
  @CsvSource({
    "library, 3",
    "outbox, 1",
    "junit, 3",
    "spring-boot, 8",
    "spring-queue, 2",
    "quarkus, 2"
  })
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void an_example_of_release_0_8_passes_unchanged(String example, int tests, @TempDir Path work)
      throws Exception {
    ReleasedBuild.extract("d64b2070:examples/" + example, work);
    assertMavenPasses(work, tests);
  }

  @ParameterizedTest
  @CsvSource({"spring-kafka-3, 12", "spring-kafka-4, 10"})
  @Timeout(value = 15, unit = TimeUnit.MINUTES)
  void tests_that_pass_on_springs_broker_pass_with_one_changed_import(
      String profile, int tests, @TempDir Path springs, @TempDir Path ours) throws Exception {
    Path source = Path.of("src/test/spring-kafka");
    copy(source, springs);
    copy(source, ours);
    try (Stream<Path> files = Files.list(ours.resolve("src/test/java/com/example"))) {
      for (Path file : files.toList()) {
        String changed =
            Files.readString(file)
                .replace("org.springframework.kafka.test.context", "io.tidelog.junit.spring");
        assertThat(changed).contains("import io.tidelog.junit.spring.EmbeddedKafka;");
        Files.writeString(file, changed);
      }
    }
    assertMavenPasses(ours, tests, "-Ptidelog," + profile, "-Dfree.port=" + Ports.free());
    assertMavenPasses(springs, tests, "-P" + profile, "-Dfree.port=" + Ports.free());
  }

  private static void assertPasses(Path source, int tests, Path work) throws Exception {
    copy(source, work);
    assertMavenPasses(work, tests);
  }

  private static void copy(Path source, Path work) throws IOException {
    Files.copy(source.resolve("pom.xml"), work.resolve("pom.xml"));
    try (Stream<Path> files = Files.walk(source.resolve("src"))) {
      for (Path file : files.toList()) {
        Files.copy(file, work.resolve(source.relativize(file)));
      }
    }
  }

  private static void assertMavenPasses(Path work, int tests, String... options) throws Exception {
    Path output = work.resolve("maven.log");
    String quick = String.join(" ", ChildJvm.QUICK_STARTUP);
    ProcessBuilder builder =
        new ProcessBuilder(
                "mvn",
                "-B",
                "-ntp",
                "-Dmaven.repo.local=" + repository,
                "-Dtidelog.version=" + Build.VERSION,
                "-DargLine=" + quick,
                "test")
            .directory(work.toFile())
            .redirectErrorStream(true)
            .redirectOutput(output.toFile());
    builder.command().addAll(List.of(options));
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
