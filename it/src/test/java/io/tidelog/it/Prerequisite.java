package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.testkit.device.SlowDevice;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * A program that some tests need; {@code it/debian-packages} has its packages. Without it these
 * tests are skipped. {@code ./dev test} lists them at its end, and fails if {@code CI=true}.
 */
public enum Prerequisite {
  KCAT,
  CURL,
  STRACE,
  PROMETHEUS,
  PYTHON_CLIENTS,
  PYTEST,
  KERBEROS,
  POSTGRESQL,
  /** What the Python client needs for Avro, Protobuf and JSON Schema. */
  SERIALIZERS,
  PID_NAMESPACES,
  NETWORK_NAMESPACES,
  SLOW_DEVICES,
  XFS,
  HELM,
  GPG,
  GO,
  NODE;

  /** Skips the calling test, with the command that installs what is missing. */
  public void require() {
    List<String> missing = missingPackages();
    assumeTrue(missing.isEmpty(), "needs sudo apt-get install " + String.join(" ", missing));
    switch (this) {
      case PID_NAMESPACES ->
          assumeTrue(succeeds(asProcessOne("true")), "needs permission to run unshare --pid");
      case NETWORK_NAMESPACES ->
          assumeTrue(canShapeTraffic(), "needs permission to run unshare --net");
      case SLOW_DEVICES ->
          assumeTrue(SlowDevice.isPermitted(), "needs root, FUSE and loop devices");
      case XFS ->
          assumeTrue(
              Files.isWritable(Path.of("/dev/loop-control"))
                  && succeeds(List.of("grep", "-qw", "xfs", "/proc/filesystems")),
              "needs root, loop devices and XFS in the kernel");
      case HELM ->
          assumeTrue(isOnPath("helm"), "needs helm, which ./dev test installs with micromamba");
      case NODE -> {
        requireNodeVersion();
        assumeTrue(
            Files.exists(NodeClients.DIRECTORY.resolve("installed.json")),
            "needs the Node clients, which ./dev test installs");
      }
      default -> {}
    }
  }

  private static void requireNodeVersion() {
    try {
      Process check = new ProcessBuilder("../.ci/require-node").start();
      String reason = new String(check.getErrorStream().readAllBytes(), UTF_8).strip();
      assumeTrue(check.onExit().join().exitValue() == 0, reason);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private List<String> missingPackages() {
    try (Stream<String> lines = Files.lines(Path.of("debian-packages"))) {
      return lines
          .filter(line -> line.endsWith(" Prerequisite." + name()))
          .map(line -> line.split(" "))
          .filter(row -> !Files.exists(Path.of(row[1])) && !isOnPath(row[1]))
          .map(row -> row[0].replace(":service", ""))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static boolean canShapeTraffic() {
    return succeeds(
        inOwnNetwork(
            "sh",
            "-ec",
            "ip link add br0 type bridge; ip link add to1 type veth; nft add table ip t;"
                + " tc qdisc add dev to1 root tbf rate 1mbit burst 16k latency 1s"));
  }

  /** The command that runs another as process 1 of a new PID namespace. */
  static List<String> asProcessOne(String... command) {
    List<String> whole = new ArrayList<>(List.of("unshare", "--pid", "--fork", "--kill-child"));
    if (!"root".equals(System.getProperty("user.name"))) {
      whole.add("--map-root-user");
    }
    whole.addAll(List.of(command));
    return whole;
  }

  /**
   * As {@link #asProcessOne}, and in a network namespace without a name or a link to this machine's
   * network. When the command ends, the kernel removes all processes and links that it made.
   */
  public static List<String> inOwnNetwork(String... command) {
    String path = "PATH=" + System.getenv("PATH") + ":/usr/sbin:/sbin";
    List<String> whole = asProcessOne("--net", "--mount-proc", "env", path);
    whole.addAll(List.of(command));
    return whole;
  }

  private static boolean succeeds(List<String> command) {
    try {
      return new ProcessBuilder(command).start().onExit().join().exitValue() == 0;
    } catch (IOException notInstalled) {
      return false;
    }
  }

  private static boolean isOnPath(String program) {
    return Stream.of(System.getenv().getOrDefault("PATH", "").split(File.pathSeparator))
        .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
  }
}
