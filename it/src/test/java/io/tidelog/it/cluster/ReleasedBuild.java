package io.tidelog.it.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Optional;

/**
 * The program of a release. It is built once from the git history, in {@code it/target}. {@code
 * -Dtidelog.released=DIR,DIR} names checkouts that are built already, each at a released commit or
 * with a name that ends in one.
 */
public final class ReleasedBuild {
  private static final String JAR = "cli/target/tidelog.jar";

  private ReleasedBuild() {}

  /** The jar of a released commit, whose manifest names its libraries. */
  public static Path jar(String commit) throws IOException {
    Path checkout = given(commit).orElse(null);
    Path jar = (checkout == null ? builtCheckout(commit) : checkout).resolve(JAR);
    if (!Files.isRegularFile(jar)) {
      throw new IOException(jar + " does not exist. Run ./dev build in that checkout.");
    }
    return jar;
  }

  private static Optional<Path> given(String commit) throws IOException {
    for (String directory : System.getProperty("tidelog.released", "").split(",", -1)) {
      if (!directory.isEmpty()
          && (directory.endsWith(commit) || headOf(directory).startsWith(commit))) {
        return Optional.of(Path.of(directory));
      }
    }
    return Optional.empty();
  }

  private static String headOf(String directory) throws IOException {
    Process git = new ProcessBuilder("git", "-C", directory, "rev-parse", "HEAD").start();
    try (InputStream output = git.getInputStream()) {
      return new String(output.readAllBytes(), UTF_8);
    }
  }

  /** Test classes run in several JVMs at once, and may need the same release. */
  private static synchronized Path builtCheckout(String commit) throws IOException {
    Path checkout =
        Files.createDirectories(Path.of("target", "released-" + commit).toAbsolutePath());
    Path done = checkout.resolve("built");
    try (FileChannel lock =
        FileChannel.open(
            checkout.resolve("build.lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
      lock.lock();
      if (!Files.exists(done)) {
        build(commit, checkout);
        Files.createFile(done);
      }
    }
    return checkout;
  }

  /** Writes the files of {@code COMMIT} or {@code COMMIT:DIRECTORY} into a directory. */
  public static void extract(String tree, Path checkout) throws IOException {
    String archive = checkout.resolve("sources.tar").toString();
    assumeTrue(
        succeeds(Path.of(".."), checkout, "git", "archive", "--output", archive, tree),
        "needs git and a clone whose history has " + tree + ": git fetch --unshallow");
    if (!succeeds(checkout, checkout, "tar", "-xf", archive)) {
      throw new IOException("Could not extract " + tree + ":\n" + Files.readString(log(checkout)));
    }
  }

  private static void build(String commit, Path checkout) throws IOException {
    extract(commit, checkout);
    if (!succeeds(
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
      throw new IOException("Could not build " + commit + ":\n" + Files.readString(log(checkout)));
    }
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
