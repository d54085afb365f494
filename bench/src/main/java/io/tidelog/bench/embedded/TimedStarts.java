package io.tidelog.bench.embedded;

import io.tidelog.embedded.EmbeddedTidelog;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Properties;

/**
 * Starts brokers in this JVM, one after the other, each on an empty directory. Prints for each the
 * milliseconds until it has responded to a first request.
 */
public final class TimedStarts {
  /** ApiVersions version 0. A raw request keeps a client's own startup out of the figure. */
  private static final String REQUEST = "0000000a0012000000000001ffff";

  private TimedStarts() {}

  /**
   * @param args tidelog or kafka, and the number of starts
   */
  public static void main(String[] args) throws Exception {
    for (int start = 0; start < Integer.parseInt(args[1]); start++) {
      long nanos =
          args[0].equals("kafka")
              ? kafka(Path.of(System.getProperty("java.io.tmpdir"), "start-" + start))
              : tidelog();
      System.out.println(nanos / 1e6);
    }
    System.exit(0); // Kafka leaves threads behind.
  }

  private static long tidelog() throws IOException {
    long startNanos = System.nanoTime();
    try (EmbeddedTidelog broker = EmbeddedTidelog.start()) {
      request(broker.port());
      return System.nanoTime() - startNanos;
    }
  }

  /** Formats the directory and starts a combined node, as Kafka's test kits do. */
  private static long kafka(Path directory) throws IOException, ReflectiveOperationException {
    int port = Ports.free();
    KafkaNode node = KafkaNode.on(Path.of(""), "", directory.resolve("data"), port, Ports.free());
    Path file = Files.createDirectories(directory).resolve("server.properties");
    Files.writeString(file, node.properties());
    Properties settings = new Properties();
    settings.putAll(node.settings());

    long startNanos = System.nanoTime();
    Class.forName("kafka.tools.StorageTool")
        .getMethod("execute", String[].class, PrintStream.class)
        .invoke(
            null,
            KafkaNode.formatArguments(file).toArray(String[]::new),
            new PrintStream(OutputStream.nullOutputStream()));
    Class<?> config = Class.forName("kafka.server.KafkaConfig");
    Class<?> time = Class.forName("org.apache.kafka.common.utils.Time");
    Class<?> type = Class.forName("kafka.server.KafkaRaftServer");
    Object server =
        type.getConstructor(config, time)
            .newInstance(
                config.getMethod("fromProps", Properties.class).invoke(null, settings),
                time.getField("SYSTEM").get(null));
    type.getMethod("startup").invoke(server);
    request(port);
    long nanos = System.nanoTime() - startNanos;
    type.getMethod("shutdown").invoke(server);
    return nanos;
  }

  private static void request(int port) throws IOException {
    try (Socket socket = new Socket(InetAddress.getByName("127.0.0.1"), port)) {
      socket.getOutputStream().write(HexFormat.of().parseHex(REQUEST));
      DataInputStream in = new DataInputStream(socket.getInputStream());
      in.readFully(new byte[in.readInt()]);
    }
  }
}
