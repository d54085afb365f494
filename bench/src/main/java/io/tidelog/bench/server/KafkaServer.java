package io.tidelog.bench.server;

import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;

/**
 * Apache Kafka as its own scripts start it: one node that is broker and controller, with their heap
 * and collector.
 */
public final class KafkaServer implements Server {
  /** The settings that were prepared name it. */
  private static final int ANY_PORT = 0;

  private static final List<String> JVM_OPTIONS = KafkaJvm.options("-Xmx1G", "-Xms1G");

  private final Path java;
  private final String classPath;
  private final UnaryOperator<KafkaNode> configure;

  /** The files that Kafka's tool has written, by name: it takes seconds, so it is run once. */
  private final Map<Path, byte[]> formatted;

  /**
   * @param java the Java to run it with
   * @param classPath Kafka and all that it needs
   */
  public KafkaServer(Path java, String classPath) {
    this(java, classPath, UnaryOperator.identity());
  }

  /** The same, with changed settings. */
  public KafkaServer(Path java, String classPath, UnaryOperator<KafkaNode> configure) {
    this(java, classPath, configure, new HashMap<>());
  }

  private KafkaServer(
      Path java,
      String classPath,
      UnaryOperator<KafkaNode> configure,
      Map<Path, byte[]> formatted) {
    this.formatted = formatted;
    this.java = java;
    this.classPath = classPath;
    this.configure = configure;
  }

  /** Another node of the same cluster. Kafka's tool formats only the first one's directory. */
  public KafkaServer with(UnaryOperator<KafkaNode> other) {
    return new KafkaServer(java, classPath, other, formatted);
  }

  @Override
  public Server withShortSession() {
    Map<String, String> shortSession =
        Map.of("broker.session.timeout.ms", "2000", "broker.heartbeat.interval.ms", "500");
    return new KafkaServer(java, classPath, node -> configure.apply(node).with(shortSession));
  }

  @Override
  public String name() {
    return "Apache Kafka 4.4.0";
  }

  @Override
  public void prepare(Path directory, int port) throws IOException, InterruptedException {
    KafkaNode node = KafkaNode.on(java, classPath, directory.resolve("data"), port, Ports.free());
    KafkaNode configured = configure.apply(node);
    Files.writeString(settings(directory), configured.properties());
    if (formatted.isEmpty()) {
      format(node, directory);
    }
    for (Map.Entry<Path, byte[]> file : formatted.entrySet()) {
      Path copy = directory.resolve(file.getKey());
      Files.createDirectories(copy.getParent());
      Files.write(copy, file.getValue());
      if (copy.endsWith("meta.properties")) {
        Files.writeString(
            copy,
            Files.readString(copy)
                .replaceAll("node\\.id=.*", "node.id=" + configured.settings().get("node.id"))
                .replaceAll("directory\\.id=.*", "directory.id=" + Uuid.randomUuid()));
      }
    }
  }

  private void format(KafkaNode node, Path directory) throws IOException, InterruptedException {
    Path output = directory.resolve("format.log");
    Process format =
        node.format(settings(directory))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    if (format.waitFor() != 0) {
      throw new IOException(
          "Kafka's directory could not be formatted:\n" + Files.readString(output));
    }
    try (Stream<Path> all = Files.walk(directory.resolve("data"))) {
      for (Path file : all.filter(Files::isRegularFile).toList()) {
        formatted.put(directory.relativize(file), Files.readAllBytes(file));
      }
    }
  }

  @Override
  public ProcessBuilder command(Path directory, int port) {
    return KafkaNode.on(java, classPath, directory.resolve("data"), port, ANY_PORT)
        .run(settings(directory), JVM_OPTIONS);
  }

  @Override
  public Map<String, String> durableTopic() {
    return Map.of("flush.messages", "1");
  }

  @Override
  public Map<String, String> headerTopic() {
    return Map.of(); // it reads every record
  }

  private static Path settings(Path directory) {
    return directory.resolve("server.properties");
  }
}
