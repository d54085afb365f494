package io.tidelog.cli.records;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.schemas.NumberFormat;
import io.tidelog.schemas.SchemaFile;
import io.tidelog.schemas.Schemas;
import io.tidelog.schemas.format.SchemaException;
import io.tidelog.schemas.source.Registry;
import io.tidelog.schemas.source.SchemaSource;
import io.tidelog.schemas.source.SchemasTopic;
import io.tidelog.storage.runtime.SteadyClock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import picocli.CommandLine.Option;

/**
 * The options of produce and consume that choose a number format, or say where schemas come from.
 */
final class SchemaOptions {
  private static final int FETCH_WAIT_MS = 20;

  @Option(
      names = "--registry",
      paramLabel = "URL",
      description =
          "The schema registry (default: schema.registry.url of the profile or client configs). The"
              + " topic _schemas is used without one.")
  private String registry;

  @Option(
      names = "--schema",
      paramLabel = "FILE",
      description = "The schema of the values: an .avsc, .proto or .json file.")
  private Path valueFile;

  @Option(names = "--key-schema", paramLabel = "FILE", description = "The same for keys.")
  private Path keyFile;

  @Option(
      names = "--schema-path",
      paramLabel = "DIR",
      description = "A further directory with files that a schema file imports. Repeatable.")
  private List<Path> roots = new ArrayList<>();

  @Option(
      names = "--message",
      paramLabel = "NAME",
      description = "The Protobuf message of the values (default: the schema's first).")
  private String valueMessage;

  @Option(names = "--key-message", paramLabel = "NAME", description = "The same for keys.")
  private String keyMessage;

  @Option(
      names = "--value-format",
      paramLabel = "FORMAT",
      description =
          "The values are binary numbers of Kafka's serializers: integer, long or double.")
  private String valueFormat;

  @Option(names = "--key-format", paramLabel = "FORMAT", description = "The same for keys.")
  private String keyFormat;

  /** Null if none is named. */
  NumberFormat numberFormat(Side side) {
    String name = side.of(keyFormat, valueFormat);
    if (name == null) {
      return null;
    } else if (hasFile(side)) {
      throw formatWithSchema(side);
    }
    for (NumberFormat format : NumberFormat.values()) {
      if (format.toString().equals(name)) {
        return format;
      }
    }
    throw CommandException.usage(
        "--%s-format is \"%s\", expected integer, long or double".formatted(side.word(), name));
  }

  static CommandException formatWithSchema(Side side) {
    return CommandException.usage(
        "--%1$s-format cannot be used with a schema for %1$ss".formatted(side.word()));
  }

  boolean isGiven() {
    return registry != null || valueFile != null || keyFile != null;
  }

  boolean hasRegistry() {
    return registry != null;
  }

  boolean hasFile(Side side) {
    return side.of(keyFile, valueFile) != null;
  }

  /** Null if none is named. */
  String message(Side side) {
    return side.of(keyMessage, valueMessage);
  }

  /** Null if none is named. */
  SchemaFile file(Side side, Boolean isPrefixed) {
    Path file = side.of(keyFile, valueFile);
    if (file != null && !Files.isReadable(file)) {
      throw CommandException.unreachable(file + " does not exist or is not readable");
    }
    try {
      return file == null ? null : SchemaFile.read(file, message(side), roots, isPrefixed);
    } catch (SchemaException invalid) {
      throw CommandException.usage(side.option("schema") + ": " + invalid.getMessage());
    }
  }

  /** The registry, if there is one, and then the topic. Contacts neither yet. */
  Schemas open(BrokerOptions broker, InstantSource clock) {
    Map<String, String> settings = broker.registrySettings(registry);
    List<SchemaSource> sources = new ArrayList<>();
    try {
      Registry.of(settings).ifPresent(sources::add);
    } catch (IllegalArgumentException invalid) {
      throw CommandException.usage(invalid.getMessage());
    }
    Map<String, Object> consumer = Reading.consumerSettings("earliest");
    // Each look-up first waits for the pending fetch at the end of the log.
    consumer.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, FETCH_WAIT_MS);
    sources.add(
        SchemasTopic.through(
            () -> broker.connect(consumer, configs -> new KafkaConsumer<byte[], byte[]>(configs)),
            Duration.ofMillis(broker.timeoutMs())));
    return new Schemas(sources, new SteadyClock(clock, System::nanoTime));
  }
}
