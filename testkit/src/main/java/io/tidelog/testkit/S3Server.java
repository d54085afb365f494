package io.tidelog.testkit;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.NioDisk;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A real S3 server on loopback: SeaweedFS, with one bucket and one user. Unsigned requests may
 * read. {@code ./dev test} installs it; the system property {@code tidelog.weed} names another copy
 * of its program.
 */
public final class S3Server implements AutoCloseable {
  public static final String BUCKET = "tidelog";
  public static final String ACCESS_KEY = "tidelog-test-key-id";
  public static final String SECRET_KEY = "tidelog-test-secret-key";

  /** The reason for skipping a test. */
  public static final String MISSING =
      "needs micromamba create -p ./it/target/seaweedfs -c conda-forge seaweedfs=4.18";

  private static final String HOST = "127.0.0.1";

  /** Each has two consecutive ports, for HTTP and for gRPC. */
  private static final List<String> SERVICES = List.of("s3", "filer", "master", "volume");

  private static final Disk DISK = new NioDisk();
  private static final int STARTUP_POLLS = 2400;
  private static final int POLL_MS = 50;

  private final Process process;
  private final Thread killer;
  private final int port;

  private S3Server(Process process, int port) {
    this.process = process;
    this.port = port;
    this.killer = new Thread(process::destroyForcibly);
    Runtime.getRuntime().addShutdownHook(killer);
  }

  private static Path program() {
    String inCheckout = "it/target/seaweedfs/bin/weed";
    // Maven runs a test in the directory of its module.
    String usual = DISK.exists(Path.of(inCheckout)) ? inCheckout : "../" + inCheckout;
    return Path.of(System.getProperty("tidelog.weed", usual)).toAbsolutePath();
  }

  public static boolean isInstalled() {
    return DISK.exists(program());
  }

  /**
   * Starts a server with its files in a new subdirectory. The first upload is served at once, but
   * SeaweedFS delays all others until about 20 s after its startup.
   */
  public static S3Server start(Path parent) throws IOException, InterruptedException {
    System.setProperty("aws.disableEc2Metadata", "true");
    int first = Ports.firstOfFree(2 * SERVICES.size());
    Path directory = parent.toAbsolutePath().resolve("s3-" + first);
    DISK.createDirectories(directory);
    Path users = directory.resolve("users.json");
    try (DiskFile file = DISK.create(users)) {
      String json =
          """
          {"identities": [{"name": "test", "actions": ["Admin", "Read", "Write", "List"],
            "credentials": [{"accessKey": "%s", "secretKey": "%s"}]},
            {"name": "anonymous", "actions": ["Read", "List"]}]}\
          """
              .formatted(ACCESS_KEY, SECRET_KEY);
      file.write(ByteBuffer.wrap(json.getBytes(StandardCharsets.UTF_8)), 0);
    }
    List<String> command = new ArrayList<>(List.of(program().toString(), "-logtostderr", "server"));
    command.addAll(List.of("-ip=" + HOST, "-ip.bind=" + HOST, "-s3.ip.bind=" + HOST));
    command.addAll(List.of("-master.telemetry=false", "-s3.port.iceberg=0"));
    command.addAll(List.of("-dir=" + directory, "-filer", "-s3", "-s3.config=" + users));
    command.addAll(List.of("-volume.minFreeSpace=0", "-master.electionTimeout=100ms"));
    command.addAll(List.of("-filer.localSocket=filer.sock", "-s3.localSocket=s3.sock"));
    int next = first;
    for (String service : SERVICES) {
      command.add("-" + service + ".port=" + next++);
      command.add("-" + service + ".port.grpc=" + next++);
    }
    Path log = directory.resolve("weed.log");
    ProcessBuilder builder =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    builder.environment().clear(); // No proxy, and none of the user's credentials.
    // By default the first upload waits for seven new volumes.
    builder.environment().put("WEED_MASTER_VOLUME_GROWTH_COPY_1", "1");
    S3Server server = new S3Server(builder.start(), first);
    // The filer needs no signature, and a directory below /buckets is a bucket.
    String bucket = "http://%s:%d/buckets/%s/".formatted(HOST, first + 2, BUCKET);
    for (int poll = 0; poll < STARTUP_POLLS; poll++) {
      if (textOf(log).contains("added volume server")
          && status("GET", server.endpoint() + "/status") == HttpURLConnection.HTTP_OK
          && status("POST", bucket) == HttpURLConnection.HTTP_CREATED) {
        return server;
      }
      if (server.process.waitFor(POLL_MS, TimeUnit.MILLISECONDS)) {
        break;
      }
    }
    server.close();
    throw new IOException("SeaweedFS did not start:\n" + textOf(log));
  }

  private static String textOf(Path log) throws IOException {
    return StandardCharsets.UTF_8.decode(DISK.readFirst(log, 1 << 20)).toString();
  }

  private static int status(String method, String url) {
    try {
      HttpURLConnection http =
          (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
      http.setRequestMethod(method);
      http.setReadTimeout(30_000);
      int status = http.getResponseCode();
      http.disconnect();
      return status;
    } catch (IOException notYet) {
      return -1;
    }
  }

  public int port() {
    return port;
  }

  public String endpoint() {
    return "http://" + HOST + ":" + port;
  }

  /**
   * The settings of a store on this server.
   *
   * @param names {@code tidelog.remote.} for Tidelog, {@code rsm.config.} for the plugin in Kafka
   * @param keyPrefix where in the bucket the objects go
   */
  public Map<String, String> settings(String names, String keyPrefix) {
    return Map.of(
        names + "location",
        "s3://" + BUCKET + "/" + keyPrefix,
        names + "s3.endpoint",
        endpoint(),
        names + "s3.region",
        "us-east-1",
        names + "s3.access.key.id",
        ACCESS_KEY,
        names + "s3.secret.access.key",
        SECRET_KEY);
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly().onExit().join();
    Runtime.getRuntime().removeShutdownHook(killer);
    for (int i = 0; i < SERVICES.size(); i++) {
      // No option moves these.
      Path socket =
          Path.of("/tmp/seaweedfs-" + SERVICES.get(i) + "-grpc-" + (port + 2 * i + 1) + ".sock");
      if (DISK.exists(socket)) {
        DISK.delete(socket);
      }
    }
  }
}
