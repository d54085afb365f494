package io.tidelog.cli.records;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.StartingPoint;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog consume}: shows records as lines. */
@Command(
    name = "consume",
    description = {"Print the records of a topic, one per line, until interrupted.", ""},
    footer = {
      "",
      "Examples:",
      "  tidelog consume orders --exit-at-end",
      "  tidelog consume orders --tail 10 --exit-at-end",
      "  tidelog consume orders --group billing --format json"
    })
public final class ConsumeCommand implements Callable<Integer> {
  private static final int TAIL_FETCH_WAIT_MS = 100;

  private final InstantSource clock;
  private final Streams streams;
  private final StopRequest stop;

  @Parameters(paramLabel = "TOPIC", description = "The topic to read.")
  private String topic;

  @Option(
      names = "--from",
      paramLabel = "WHERE",
      description = {
        "Where to start: beginning, end, an offset, or a time such as 2024-05-31T12:00:00 (default:"
            + " beginning). With --group only beginning and end are allowed, and they apply"
            + " to partitions without a committed offset."
      })
  private String from;

  @Option(
      names = "--tail",
      paramLabel = "N",
      description = "Start at the last N records of each partition, at most 1,000,000.")
  private Integer tail;

  @Option(
      names = "--group",
      paramLabel = "NAME",
      description = "Join this consumer group and commit offsets.")
  private String group;

  @Option(names = "--partition", paramLabel = "N", description = "Read this partition only.")
  private Integer partition;

  @Option(names = "--count", paramLabel = "N", description = "Exit after N records.")
  private Long count;

  @Option(
      names = "--exit-at-end",
      description = "Exit at the end offsets that the topic had when the command started.")
  private boolean exitAtEnd;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = {
        "value prints the value, key-value prints key and value, text and json print all fields"
            + " (default: value)."
      })
  private String format;

  @Option(names = "--json", description = "The same as --format json.")
  private boolean json;

  @Option(
      names = "--key-separator",
      paramLabel = "TEXT",
      defaultValue = ":",
      description =
          "The text between key and value, with the escapes of produce (default: '${DEFAULT-VALUE}').")
  private String keySeparator;

  @Option(
      names = "--null",
      paramLabel = "TEXT",
      defaultValue = "",
      description = "The text printed for a null key or value (default: empty).")
  private String nullText;

  @Mixin private BrokerOptions broker;

  public ConsumeCommand(InstantSource clock, Streams streams, StopRequest stop) {
    this.clock = clock;
    this.streams = streams;
    this.stop = stop;
  }

  @Override
  public Integer call() {
    StartingPoint start = check();
    RecordFormat recordFormat = recordFormat();
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(start)) {
      stop.whenAsked(consumer::wakeup);
      Reading reading = new Reading(consumer, broker, streams, recordFormat);
      if (group == null) {
        reading.assign(topic, partition, start);
        if (tail != null) {
          reading.seekToTail(tail);
        }
      } else {
        reading.join(topic);
      }
      reading.run(
          count == null ? Long.MAX_VALUE : count,
          exitAtEnd ? Reading.AtEnd.STOP : Reading.AtEnd.WAIT_FOR_MORE);
    } catch (WakeupException stopped) {
      return ExitCode.OK;
    } catch (KafkaException e) {
      throw broker.failure(topic + " could not be read", e);
    }
    return ExitCode.OK;
  }

  private StartingPoint check() {
    if (count != null && count < 0) {
      throw CommandException.usage("--count is " + count + ", expected 0 or more");
    }
    if (json && format != null && !format.equals("json")) {
      throw CommandException.usage("--json cannot be used with --format " + format);
    }
    if (tail != null && (tail < 0 || tail > Tail.MAX_RECORDS)) {
      throw CommandException.usage("--tail is " + tail + ", expected 0 to " + Tail.MAX_RECORDS);
    }
    if (tail != null && (from != null || group != null)) {
      throw CommandException.usage("--tail cannot be used with --from or --group");
    }
    StartingPoint start = StartingPoint.parse("--from", from == null ? "beginning" : from, clock);
    if (group != null && partition != null) {
      throw CommandException.usage(
          "--partition cannot be used with --group: the group assigns the partitions");
    }
    if (group != null
        && start.kind() != StartingPoint.Kind.BEGINNING
        && start.kind() != StartingPoint.Kind.END) {
      throw CommandException.usage("with --group, --from must be beginning or end");
    }
    return start;
  }

  private RecordFormat recordFormat() {
    LineFormat line = LineFormat.of(null, nullText);
    return switch (format != null ? format : json ? "json" : "value") {
      case "value" -> RecordFormat.value(streams.out(), line);
      case "key-value" -> RecordFormat.keyValue(streams.out(), line, Separator.bytes(keySeparator));
      case "text" -> RecordFormat.text(streams.out());
      case "json" -> RecordFormat.json(streams.out());
      default ->
          throw CommandException.usage(
              "--format is \"" + format + "\", expected value, key-value, text or json");
    };
  }

  private KafkaConsumer<byte[], byte[]> consumer(StartingPoint start) {
    Map<String, Object> settings = new HashMap<>();
    settings.put(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
    settings.put(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class);
    settings.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, false);
    settings.put(ConsumerConfig.ALLOW_AUTO_CREATE_TOPICS_CONFIG, false);
    settings.put(
        ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
        switch (start.kind()) {
          case BEGINNING, TIME -> "earliest";
          case END -> "latest";
          case OFFSET -> "none";
        });
    if (group != null) {
      settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    }
    if (tail != null) {
      // Each step of the search first waits for the pending fetch at the end of the log.
      settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, TAIL_FETCH_WAIT_MS);
    }
    return broker.connect(settings, properties -> new KafkaConsumer<>(properties));
  }
}
