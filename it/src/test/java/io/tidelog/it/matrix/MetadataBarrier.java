package io.tidelog.it.matrix;

import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;

/**
 * Lets a client in any language wait until all brokers have applied its last change: it connects
 * and reads one byte. As in Kafka, a change returns before the other brokers know it, so the rows
 * would otherwise have to repeat their checks.
 */
final class MetadataBarrier implements AutoCloseable {
  /** It has no effect, because no replica is throttled. */
  private static final String MARKER = "leader.replication.throttled.rate";

  private final ServerSocket server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
  private final Admin admin;
  private final List<ConfigResource> brokers;
  private long marks;

  MetadataBarrier(String bootstrap, int nodes) throws IOException {
    admin = Admin.create(Map.of("bootstrap.servers", bootstrap));
    brokers = IntStream.rangeClosed(1, nodes).mapToObj(id -> broker("" + id)).toList();
    Thread thread = new Thread(this::serve, "metadata-barrier");
    thread.setDaemon(true);
    thread.start();
  }

  private static ConfigResource broker(String name) {
    return new ConfigResource(ConfigResource.Type.BROKER, name);
  }

  int port() {
    return server.getLocalPort();
  }

  private void serve() {
    while (!server.isClosed()) {
      try (Socket client = server.accept()) {
        // A broker shows a config before it has applied the rest of the same batch.
        mark();
        mark();
        client.getOutputStream().write(1);
      } catch (IOException | ExecutionException | InterruptedException | RuntimeException e) {
        if (!server.isClosed()) {
          System.err.println("The metadata barrier failed: " + e);
        }
      }
    }
  }

  private void mark() throws ExecutionException, InterruptedException {
    String value = Long.toString(++marks);
    AlterConfigOp set = new AlterConfigOp(new ConfigEntry(MARKER, value), AlterConfigOp.OpType.SET);
    admin.incrementalAlterConfigs(Map.of(broker(""), List.of(set))).all().get();
    await()
        .atMost(Duration.ofSeconds(60))
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .until(() ->
            admin.describeConfigs(brokers).all().get().values().stream()
                .map(config -> config.get(MARKER))
                .allMatch(entry -> entry != null && value.equals(entry.value())));
  }

  @Override
  public void close() throws IOException {
    server.close();
    admin.close(Duration.ZERO);
  }
}
