package io.tidelog.cli.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Streams;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog produce}: sends lines as records. */
@Command(
    name = "produce",
    description = {
      "Send each input line as a record.",
      "",
      "The line feed is removed. All other bytes are sent unchanged, unless --text is given. A line may have 16 MiB.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  echo hello | tidelog produce orders",
      "  tidelog produce prices prices.txt --key-separator : --null NULL",
      "  tidelog produce copy orders.jsonl --format json"
    })
public final class ProduceCommand implements Callable<Integer> {
  static final int MAX_LINE_BYTES = 16 << 20;
  private static final long BUFFER_BYTES = 48L << 20;
  private static final int OVERHEAD_BYTES = 64 * 1024;
  private static final Path STANDARD_INPUT = Path.of("-");

  private final Streams streams;

  @Parameters(index = "0", paramLabel = "TOPIC", description = "The topic to write to.")
  private String topic;

  @Parameters(
      index = "1..*",
      arity = "0..*",
      paramLabel = "FILE",
      description = "Input files; - is standard input (default: -).")
  private List<Path> files = List.of(STANDARD_INPUT);

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description =
          "value, key-value, or json as consume prints it, with key, value, headers, timestamp and"
              + " partition (default: key-value with --key-separator, otherwise value).")
  private String format;

  @Option(names = "--json", description = "The same as --format json.")
  private boolean json;

  @Option(
      names = "--text",
      description =
          "Read the input as text: remove a byte order mark and the CR of CRLF, and convert UTF-16 to UTF-8.")
  private boolean isText;

  @Option(
      names = "--header",
      paramLabel = "NAME=VALUE",
      description = "Add a header to every record. NAME alone gives a null value. Repeatable.")
  private List<String> headerOptions = new ArrayList<>();

  @Option(
      names = "--key-separator",
      paramLabel = "TEXT",
      description =
          "Split each line into key and value at the first occurrence of this text. It may contain \\t, \\r, \\0, \\xHH and \\\\.")
  private String keySeparator;

  @Option(
      names = "--null",
      paramLabel = "TEXT",
      description = "Send a key or value that equals this text as null.")
  private String nullText;

  @Option(
      names = "--partition",
      paramLabel = "N",
      description = "Send to this partition (default: chosen by Kafka's partitioner).")
  private Integer partition;

  @Option(names = "--repartition", description = "Ignore the partitions in JSON input.")
  private boolean repartition;

  @Option(
      names = "--compression",
      paramLabel = "CODEC",
      description = "none, gzip, snappy, lz4 or zstd (default: none).")
  private String compression;

  @Option(
      names = "--acks",
      paramLabel = "0|1|all",
      description = "The acknowledgements to wait for (default: all).")
  private String acks;

  @Mixin private BrokerOptions broker;

  public ProduceCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    check();
    try (Sending sending = new Sending(topic, broker, producer());
        Progress progress = Progress.of(streams, "records")) {
      for (Path file : files) {
        send(file, sending, progress);
      }
      sending.finish();
    }
    return ExitCode.OK;
  }

  private void check() {
    if (json && format != null && !format.equals("json")) {
      throw CommandException.usage("--json cannot be used with --format " + format);
    }
    if (format == null) {
      format = json ? "json" : keySeparator == null ? "value" : "key-value";
    }
    if (!List.of("value", "key-value", "json").contains(format)) {
      throw CommandException.usage(
          "--format is \"" + format + "\", expected value, key-value or json");
    }
    if (format.equals("key-value")) {
      keySeparator = keySeparator == null ? ":" : keySeparator;
    } else if (keySeparator != null) {
      throw CommandException.usage("--key-separator cannot be used with --format " + format);
    }
    if (format.equals("json") && nullText != null) {
      throw CommandException.usage("--null cannot be used with --format json, which has null");
    }
    if (compression == null) {
      compression = broker.property(ProducerConfig.COMPRESSION_TYPE_CONFIG).orElse("none");
    }
    if (acks == null) {
      acks = broker.property(ProducerConfig.ACKS_CONFIG).orElse("all");
    }
    if (!List.of("none", "gzip", "snappy", "lz4", "zstd").contains(compression)) {
      throw CommandException.usage(
          "--compression is \"" + compression + "\", expected none, gzip, snappy, lz4 or zstd");
    }
    if (!List.of("0", "1", "all", "-1").contains(acks)) {
      throw CommandException.usage("--acks is \"" + acks + "\", expected 0, 1 or all");
    }
    if (partition != null && partition < 0) {
      throw CommandException.usage("--partition is " + partition + ", expected 0 or more");
    }
    if (keySeparator != null && keySeparator.isEmpty()) {
      throw CommandException.usage("--key-separator is empty");
    }
    for (Path file : files) {
      if (!file.equals(STANDARD_INPUT) && !Files.isReadable(file)) {
        throw unreadable(file, new NoSuchFileException(file.toString()));
      }
    }
  }

  private KafkaProducer<byte[], byte[]> producer() {
    Map<String, Object> settings = new HashMap<>();
    settings.put(ProducerConfig.KEY_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
    settings.put(ProducerConfig.VALUE_SERIALIZER_CLASS_CONFIG, ByteArraySerializer.class);
    settings.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, compression);
    settings.put(ProducerConfig.ACKS_CONFIG, acks);
    settings.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, acks.equals("all") || acks.equals("-1"));
    settings.put(ProducerConfig.MAX_REQUEST_SIZE_CONFIG, MAX_LINE_BYTES + OVERHEAD_BYTES);
    settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, BUFFER_BYTES);
    settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, broker.timeoutMs());
    settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, (int) (2 * broker.timeoutMs()));
    return broker.connect(settings, properties -> new KafkaProducer<>(properties));
  }

  private void send(Path file, Sending sending, Progress progress) {
    String name = file.equals(STANDARD_INPUT) ? "standard input" : file.toString();
    List<Header> headers = headerOptions.stream().map(ProduceCommand::header).toList();
    try (InputStream in = file.equals(STANDARD_INPUT) ? streams.in() : Files.newInputStream(file)) {
      RecordInput input =
          new RecordInput(
              name,
              in,
              isText,
              format.equals("json") ? null : LineFormat.of(keySeparator, nullText),
              streams.err());
      for (Input record = input.next(); record != null; record = input.next()) {
        if (record.partition() != null && partition == null && !repartition) {
          sending.requirePartition(record.partition(), input.place());
        }
        sending.send(withOptions(record, headers), input.place());
        progress.at(sending.acknowledged());
      }
    } catch (InvalidLineException invalid) {
      throw sending.stopped(invalid.getMessage());
    } catch (IOException e) {
      throw unreadable(file, e);
    }
  }

  private Input withOptions(Input record, List<Header> added) {
    List<Header> headers = new ArrayList<>(record.headers());
    headers.addAll(added);
    Integer target = partition != null || repartition ? partition : record.partition();
    return new Input(record.key(), record.value(), headers, target, record.timestamp());
  }

  private static Header header(String option) {
    String[] parts = option.split("=", 2);
    return new RecordHeader(parts[0], parts.length == 1 ? null : parts[1].getBytes(UTF_8));
  }

  private static CommandException unreadable(Path file, IOException e) {
    return CommandException.unreachable(
        e instanceof NoSuchFileException
            ? file + " does not exist or is not readable"
            : file + " cannot be read: " + e.getMessage());
  }
}
