package io.tidelog.it.cluster;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * The program of the last release. It is built once from the git history, in {@code it/target}.
 * {@code -Dtidelog.released=DIR} names a checkout of it that is built already.
 */
public final class ReleasedBuild {
  private static final String COMMIT = "e6884c6c";
  private static final String JAR = "cli/target/tidelog.jar";

  private ReleasedBuild() {}

  /** The jar, whose manifest names its libraries. */
  public static Path jar() throws IOException {
    String given = System.getProperty("tidelog.released");
    Path jar = (given == null ? build() : Path.of(given)).resolve(JAR);
    if (!Files.isRegularFile(jar)) {
      throw new IOException(jar + " does not exist. Run ./dev build in that checkout.");
    }
    return jar;
  }

  private static Path build() throws IOException {
    Path checkout = Path.of("target", "released-" + COMMIT).toAbsolutePath();
    Path done = checkout.resolve("built");
    if (Files.exists(done)) {
      return checkout;
    }
    Files.createDirectories(checkout);
    String archive = checkout.resolve("sources.tar").toString();
    assumeTrue(
        succeeds(Path.of(".."), checkout, "git", "archive", "--output", archive, COMMIT),
        "needs git and a clone whose history has commit " + COMMIT);
    if (!succeeds(checkout, checkout, "tar", "-xf", archive)
        || !succeeds(
            checkout,
            checkout,
            "mvn",
            "-B",
            "-q",
            "-pl",
            "cli",
            "-am",
            "package",
            "-Dmaven.test.skip")) {
      throw new IOException("Could not build " + COMMIT + ":\n" + Files.readString(log(checkout)));
    }
    Files.createFile(done);
    return checkout;
  }

  private static boolean succeeds(Path directory, Path checkout, String... command)
      throws IOException {
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log(checkout).toFile())
            .start();
    return process.onExit().join().exitValue() == 0;
  }

  private static Path log(Path checkout) {
    return checkout.resolve("build.log");
  }
}
