package io.tidelog.bench.server;

import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * Tidelog on the same {@code server.properties} that a {@link KafkaServer} gets.
 *
 * @param launcher the {@code tidelog} script
 * @param configure changes the settings
 */
public record ConfiguredTidelog(Path launcher, UnaryOperator<KafkaNode> configure, Durability mode)
    implements Server {

  /** Without syncs, like Kafka. */
  public ConfiguredTidelog(Path launcher, UnaryOperator<KafkaNode> configure) {
    this(launcher, configure, Durability.PAGE_CACHE);
  }

  @Override
  public String name() {
    return "Tidelog";
  }

  @Override
  public void prepare(Path directory, int port) throws IOException {
    KafkaNode node = KafkaNode.on(launcher, "", directory.resolve("data"), port, Ports.free());
    Files.writeString(settings(directory), configure.apply(node).properties());
  }

  @Override
  public ProcessBuilder command(Path directory, int port) {
    return new ProcessBuilder(
        launcher.toString(),
        "serve",
        "--config",
        settings(directory).toString(),
        "--set",
        mode.setting());
  }

  @Override
  public Map<String, String> durableTopic() {
    return new TidelogServer(launcher).durableTopic();
  }

  @Override
  public Map<String, String> headerTopic() {
    return new TidelogServer(launcher).headerTopic();
  }

  private static Path settings(Path directory) {
    return directory.resolve("server.properties");
  }
}
