package io.tidelog.it.cluster;

import static io.tidelog.it.cluster.ClusterPartition.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Debezium copies a table of PostgreSQL, in a Connect worker with exactly-once sources. */
final class DebeziumPipeline extends Pipeline {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final boolean IS_ROOT = System.getProperty("user.name").equals("root");

  private final HttpClient http = HttpClient.newHttpClient();
  private final int databasePort = Ports.free();
  private final int restPort = Ports.free();
  private final int replicas;
  private final Path programs;
  private final Path database;

  DebeziumPipeline(Path root, String bootstrap, int replicas)
      throws IOException, InterruptedException {
    super("debezium", root, bootstrap);
    this.replicas = replicas;
    try (Stream<Path> versions = Files.list(Path.of("/usr/lib/postgresql"))) {
      programs = versions.max(Comparator.naturalOrder()).orElseThrow().resolve("bin");
    }
    database = Files.createDirectory(root.resolve("database"));
    if (IS_ROOT) {
      Files.setPosixFilePermissions(root, PosixFilePermissions.fromString("rwxr-xr-x"));
      run(List.of("chown", "nobody", database.toString()));
    }
    run(onDatabase("initdb", "--auth=trust", "--username=shop", "--no-sync"));
    String options = "-h 127.0.0.1 -p %d -k '' -c wal_level=logical".formatted(databasePort);
    run(onDatabase("pg_ctl", "start", "--options=" + options));
  }

  /** PostgreSQL does not run as root. */
  private List<String> onDatabase(String program, String... arguments) {
    List<String> command =
        new ArrayList<>(IS_ROOT ? List.of("setpriv", "--reuid=nobody") : List.of());
    command.addAll(List.of(programs.resolve(program).toString(), "--pgdata=" + database));
    command.addAll(List.of(arguments));
    return command;
  }

  private void execute(String statement) throws IOException, InterruptedException {
    String address = "postgresql://shop@127.0.0.1:" + databasePort + "/postgres";
    run(List.of(programs.resolve("psql").toString(), "-Xq", "-c", statement, address));
  }

  @Override
  void start() throws Exception {
    Path settings = root.resolve("worker.properties");
    boolean isNew = !Files.exists(settings);
    Files.writeString(
        settings,
        """
        bootstrap.servers=%s
        listeners=http://127.0.0.1:%d
        group.id=connect
        exactly.once.source.support=enabled
        scheduled.rebalance.max.delay.ms=0
        plugin.discovery=service_load
        key.converter=org.apache.kafka.connect.json.JsonConverter
        value.converter=org.apache.kafka.connect.json.JsonConverter
        config.storage.topic=connect-configs
        offset.storage.topic=connect-offsets
        status.storage.topic=connect-status
        config.storage.replication.factor=%3$d
        offset.storage.replication.factor=%3$d
        status.storage.replication.factor=%3$d
        """
            .formatted(bootstrap, restPort, replicas));
    launch("org.apache.kafka.connect.cli.ConnectDistributed", settings.toString());
    if (isNew) {
      execute("create table orders (id bigint primary key)");
      createConnector();
    }
  }

  /** With an interval as the boundary, a kill finds an open transaction. */
  private void createConnector() {
    String config =
        """
        {"connector.class": "io.debezium.connector.postgresql.PostgresConnector",
         "plugin.name": "pgoutput", "topic.prefix": "shop",
         "database.hostname": "127.0.0.1", "database.port": "%d",
         "database.user": "shop", "database.dbname": "postgres",
         "exactly.once.support": "required",
         "transaction.boundary": "interval", "transaction.boundary.interval.ms": "1000"}
        """
            .formatted(databasePort);
    eventually().untilAsserted(() -> assertThat(configure(config)).contains("\"tasks\""));
    // Debezium may repeat the rows that are written while it takes its first snapshot.
    eventually()
        .untilAsserted(() ->
            assertThat(root.resolve("application.log")).content().contains("Processing messages"));
  }

  private String configure(String config) throws IOException, InterruptedException {
    URI uri = URI.create("http://127.0.0.1:" + restPort + "/connectors/shop/config");
    return http.send(
            HttpRequest.newBuilder(uri)
                .timeout(Duration.ofSeconds(10))
                .header("Content-Type", "application/json")
                .PUT(HttpRequest.BodyPublishers.ofString(config))
                .build(),
            HttpResponse.BodyHandlers.ofString())
        .body();
  }

  @Override
  void write(long number) throws IOException, InterruptedException {
    execute("insert into orders values (" + number + ")");
  }

  @Override
  long numberIn(String value) throws IOException {
    return JSON.readTree(value).requiredAt("/payload/after/id").longValue();
  }

  @Override
  public void close() throws IOException {
    kill();
    logged(onDatabase("pg_ctl", "stop", "--mode=immediate")).start().onExit().join();
  }
}
