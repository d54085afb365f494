package io.tidelog.cli.records;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.client.Quantities;
import io.tidelog.cli.client.StartingPoint;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog consume}: shows records as lines. */
@Command(
    name = "consume",
    description = {
      "Print the committed records of topics, one per line, until interrupted.",
      "",
      "A terminal gets decoded records, and other binary data in hexadecimal. A pipe gets the stored bytes."
          + " Add --client isolation.level=read_uncommitted for aborted and open transactions.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog consume orders --exit-at-end",
      "  tidelog consume orders --tail 10 --exit-at-end",
      "  tidelog consume orders --group billing --format json",
      "  tidelog consume orders refunds --from -2h --to -1h --decode",
      "  tidelog consume orders --filter value.status=FAILED --template '{time},{value.id}'",
      "  tidelog consume orders --exit-at-end --csv --fields time,key,value.total",
      "  tidelog consume prices --latest --format key-value",
      "  tidelog consume orders --total",
      "  tidelog consume jobs --share-group workers --count 1"
    })
public final class ConsumeCommand implements Callable<Integer> {
  private static final int SHORT_FETCH_WAIT_MS = 25;
  private static final int TAIL_FETCH_WAIT_MS = 100;

  /** For speed in little memory. A profile and --client may set other values. */
  private static final Map<String, Integer> TUNING =
      Map.of(
          ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 2_000,
          ConsumerConfig.FETCH_MAX_BYTES_CONFIG, 8 << 20,
          ConsumerConfig.RECEIVE_BUFFER_CONFIG, -1);

  private final InstantSource clock;
  private final Streams streams;
  private final StopRequest stop;

  private List<String> topics;

  @Parameters(index = "0", paramLabel = "TOPIC", description = "The topic to read.")
  private String firstTopic;

  @Parameters(index = "1..*", arity = "0..*", paramLabel = "TOPIC", description = "More topics.")
  private List<String> moreTopics = List.of();

  @Option(
      names = "--from",
      paramLabel = "WHERE",
      description = {
        "Where to start: beginning, end, an offset, or a time such as -1h or 2024-05-31T12:00:00 (default:"
            + " beginning). With --group only beginning and end are allowed, and they apply"
            + " to partitions without a committed offset."
      })
  private String from;

  @Option(names = "--from-beginning", hidden = true)
  private boolean isFromBeginning;

  @Option(
      names = "--to",
      paramLabel = "WHERE",
      description =
          "Exit before this offset, or at the end. With a time such as now or +5m, read to the end and"
              + " print the records with an earlier timestamp.")
  private String to;

  @Option(
      names = "--tail",
      paramLabel = "N",
      description = "Start at the last N records of each partition, at most 1,000,000.")
  private Integer tail;

  @Option(
      names = {"-g", "--group"},
      paramLabel = "NAME",
      description = "Join this consumer group and commit offsets.")
  private String group;

  @Option(
      names = "--share-group",
      paramLabel = "NAME",
      description =
          "Join this share group and acknowledge each printed record. A new group starts at the end,"
              + " unless its config share.auto.offset.reset says otherwise.")
  private String shareGroup;

  @Option(
      names = "--ack",
      paramLabel = "TYPE",
      description = "accept, release or reject, for --share-group (default: accept).")
  private String ack;

  @Option(
      names = {"-p", "--partition"},
      paramLabel = "N",
      description = "Read this partition only.")
  private Integer partition;

  @Option(
      names = {"-n", "--count"},
      paramLabel = "N",
      description = "Exit after printing N records.")
  private Long count;

  @Option(
      names = {"-e", "--exit-at-end"},
      description =
          "Exit at the end offsets that the topic had when the command started."
              + " Waits up to --timeout for the transactions that were open then, and fails if one stays open.")
  private boolean exitAtEnd;

  @Option(
      names = "--idle-timeout",
      paramLabel = "DURATION",
      description = "Exit when no record has arrived for this long, such as 10s.")
  private String idleTimeout;

  @Option(
      names = "--filter",
      paramLabel = "EXPRESSION",
      description =
          "Print only the records that match, such as 'value.status = \"FAILED\"'. Repeatable; all must match.")
  private List<String> filters = new ArrayList<>();

  @Option(
      names = "--latest",
      description =
          "Read to the end, and print only the last record of each key. Deleted keys are left out.")
  private boolean isLatest;

  @Option(
      names = "--total",
      description = "Read to the end, and print the number of records instead of the records.")
  private boolean isTotal;

  @Option(
      names = "--decode",
      negatable = true,
      description =
          "Print Avro, Protobuf and JSON Schema data as JSON (default: on a terminal, and with --registry or a schema file).")
  private Boolean decode;

  @Option(
      names = "--prefix",
      negatable = true,
      description =
          "Whether the data of a schema file starts with a schema id (default: what fits each record).")
  private Boolean isPrefixed;

  @Option(
      names = "--template",
      paramLabel = "TEXT",
      description =
          "Print this for each record, with {topic}, {partition}, {offset}, {timestamp}, {time}, {deliveryCount},"
              + " {key}, {value}, {headers.NAME} and fields such as {value.items[0].sku} filled in.")
  private String template;

  @Option(
      names = "--format",
      paramLabel = "FORMAT",
      description = {
        "value prints the value, key-value prints key and value, text and json print all fields,"
            + " csv prints the --fields (default: value)."
      })
  private String format;

  @Option(names = "--json", description = "The same as --format json.")
  private boolean json;

  @Option(names = "--csv", description = "The same as --format csv.")
  private boolean csv;

  @Option(
      names = "--fields",
      paramLabel = "LIST",
      description =
          "The columns of --csv, named as in --template and separated by commas (default: "
              + CsvOutput.DEFAULT_FIELDS
              + ").")
  private String fields;

  @Option(
      names = "--keep-formulas",
      description =
          "With --csv, put no apostrophe before a cell that a spreadsheet would run as a formula.")
  private boolean keepsFormulas;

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

  @Mixin private SchemaOptions schemas;
  @Mixin private BrokerOptions broker;

  public ConsumeCommand(InstantSource clock, Streams streams, StopRequest stop) {
    this.clock = clock;
    this.streams = streams;
    this.stop = stop;
  }

  @Override
  public Integer call() {
    topics =
        Stream.concat(Stream.of(firstTopic), moreTopics.stream())
            .flatMap(list -> Stream.of(list.split(",")))
            .distinct()
            .toList();
    StartingPoint start = check();
    StartingPoint end = end(start);
    boolean endsAtTime = end != null && end.kind() == StartingPoint.Kind.TIME;
    Reading.Until until =
        new Reading.Until(start, end, exitAtEnd || ((isLatest || isTotal) && !endsAtTime));
    Printing.Limits limits = new Printing.Limits(count == null ? Long.MAX_VALUE : count, idleMs());
    boolean isDecoded = decode != null ? decode : streams.isOutTerminal() || schemas.isGiven();
    Predicate<Consumed> filter = filters.isEmpty() ? record -> true : RecordFilter.of(filters);
    try (Progress progress = Progress.ofOutput(streams, "records")) {
      Warnings warnings = new Warnings("consume", streams, progress);
      RecordFormat recordFormat =
          recordFormat(
              new Display(nullText, streams.isOutTerminal(), isDecoded || isCsv()), warnings);
      // On a terminal the reason is printed with the record, unless that is not shown whole.
      boolean showsReasons =
          streams.isOutTerminal() && filters.isEmpty() && template == null && !isCsv();
      Consumer<String> undecoded = showsReasons ? reason -> {} : warnings::print;
      Optional<Latest> latest =
          isLatest ? Optional.of(new Latest(temporaryDirectory())) : Optional.empty();
      var selection = new Printing.Selection(latest, filter);
      try (Decoding decoding =
              new Decoding(schemas, broker, clock, isDecoded, isPrefixed, undecoded);
          Printing printing =
              new Printing(streams, progress, decoding, selection, recordFormat, limits)) {
        int exitCode =
            shareGroup == null
                ? read(until, printing, warnings)
                : readShared(limits.count(), printing, warnings);
        printing.printHeldBack();
        latest
            .map(Latest::keyless)
            .filter(keyless -> keyless > 0)
            .ifPresent(keyless ->
                warnings.print("--latest left out %,d record(s) without a key".formatted(keyless)));
        requireComplete(until, printing, decoding);
        printing.finish();
        return exitCode;
      }
    } catch (KafkaException e) {
      throw broker.failure(String.join(", ", topics) + " could not be read", e);
    }
  }

  /** An interrupt is the ordinary end of a command that has no other. */
  private void requireComplete(Reading.Until until, Printing printing, Decoding decoding) {
    if (!until.atEnd() && until.to() == null && count == null && idleTimeout == null) {
      return;
    } else if (printing.isInterrupted()) {
      throw CommandException.failed("the output is incomplete: the command was interrupted");
    } else if (decoding.hasHiddenFields() && !Boolean.FALSE.equals(decode)) {
      throw CommandException.failed(
          "the output may be incomplete: a filter or a field needed data that was not decoded. With --no-decode, such data counts as plain bytes.");
    }
  }

  private static Path temporaryDirectory() {
    String chosen = System.getenv().getOrDefault("TMPDIR", "");
    return Path.of(chosen.isEmpty() ? System.getProperty("java.io.tmpdir") : chosen);
  }

  private int read(Reading.Until until, Printing printing, Warnings warnings) {
    String level = broker.property(ConsumerConfig.ISOLATION_LEVEL_CONFIG).orElse("read_committed");
    try (KafkaConsumer<byte[], byte[]> consumer = consumer(until, level);
        BrokerAdmin admin = BrokerAdmin.open(broker)) {
      stop.whenAsked(() -> {
        printing.stop();
        consumer.wakeup();
      });
      // The consumer has rejected any other value.
      IsolationLevel isolation = IsolationLevel.valueOf(level.toUpperCase(Locale.ROOT));
      var transactions =
          new OpenTransactions(
              admin, isolation, () -> consumer(until, "read_uncommitted"), warnings);
      Reading reading = new Reading(consumer, broker, clock, warnings, until, transactions);
      if (group == null) {
        reading.assign(topics, partition, until.from());
        if (tail != null) {
          reading.seekToTail(tail);
        }
      } else {
        requireCoordinator(admin, group);
        reading.join(topics);
      }
      reading.run(printing);
      if (group != null && !printing.isDone()) {
        reading.requireTopics(topics);
      }
    } catch (WakeupException _) {
      // The printing knows of the interrupt.
    }
    return ExitCode.OK;
  }

  private int readShared(long most, Printing printing, Warnings warnings) {
    // A share consumer would wait for a mistyped topic for ever.
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      topics.forEach(new Partitions(admin)::describe);
      requireCoordinator(admin, shareGroup);
    }
    try (KafkaShareConsumer<byte[], byte[]> consumer =
        broker.connect(
            ShareReading.settings(shareGroup, most),
            properties -> {
              ShareReading.foreignSettings().stream()
                  .filter(name -> !broker.clientOptions().containsKey(name))
                  .forEach(properties::remove);
              return new KafkaShareConsumer<>(properties);
            })) {
      AcknowledgeType type =
          ack == null
              ? AcknowledgeType.ACCEPT
              : AcknowledgeType.valueOf(ack.toUpperCase(Locale.ROOT));
      ShareReading reading = new ShareReading(consumer, type, warnings);
      // Unlike a wakeup, this cannot interrupt the last acknowledgements.
      stop.whenAsked(printing::stop);
      boolean isAcknowledged = reading.run(topics, printing, broker.timeoutMs());
      if (!printing.isDone()) {
        requireLeaders();
      }
      if (printing.printed() == 0 && streams.isOutTerminal()) {
        warnings.print(
            "no record was delivered. A new share group starts at the end of a topic; `tidelog groups reset` moves it.");
      }
      return isAcknowledged ? ExitCode.OK : ExitCode.FAILED;
    }
  }

  /** A share consumer is also idle if its brokers are gone. */
  private void requireLeaders() {
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Partitions partitions = new Partitions(admin);
      topics.forEach(
          topic -> partitions.offsets(partitions.of(topic, List.of()), OffsetSpec.latest()));
    }
  }

  /** A consumer looks for its coordinator for ever. It reports all other errors itself. */
  private void requireCoordinator(BrokerAdmin admin, String name) {
    var nothing = new ListConsumerGroupOffsetsSpec().topicPartitions(List.of());
    try {
      admin.admin().listConsumerGroupOffsets(Map.of(name, nothing)).all().get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof TimeoutException timeout) {
        throw broker.failure("the coordinator of group " + name + " could not be reached", timeout);
      }
    } catch (InterruptedException e) {
      throw new InterruptException(e);
    }
  }

  private void checkSharing() {
    if (shareGroup == null) {
      if (ack != null) {
        throw CommandException.usage("--ack needs --share-group");
      }
    } else if (ack != null && !List.of("accept", "release", "reject").contains(ack)) {
      throw CommandException.usage("--ack is \"" + ack + "\", expected accept, release or reject");
    } else if (group != null || partition != null) {
      throw CommandException.usage("--share-group cannot be used with --group or --partition");
    } else if (from != null || tail != null) {
      throw CommandException.usage(
          "--share-group cannot be used with --from or --tail; `tidelog groups reset` sets where the group starts");
    } else if (to != null || exitAtEnd) {
      throw CommandException.usage(
          "--share-group cannot be used with --to or --exit-at-end; use --count or --idle-timeout");
    } else if (!filters.isEmpty()) {
      throw CommandException.usage(
          "--share-group cannot be used with --filter: it would take records from the group without printing them");
    }
  }

  /** Null without --to. */
  private StartingPoint end(StartingPoint start) {
    if (to == null) {
      return null;
    }
    StartingPoint end = StartingPoint.parse("--to", to, clock);
    if (end.kind() == StartingPoint.Kind.BEGINNING) {
      throw CommandException.usage("--to must be end, an offset or a time");
    } else if (end.kind() == start.kind() && end.number() < start.number()) {
      throw CommandException.usage(
          end.kind() == StartingPoint.Kind.OFFSET
              ? "--to is before --from"
              : "--to (%s) is before --from (%s)"
                  .formatted(
                      Instant.ofEpochMilli(end.number()), Instant.ofEpochMilli(start.number())));
    }
    return end;
  }

  private long idleMs() {
    if (idleTimeout == null) {
      return Long.MAX_VALUE;
    }
    long idleMs = Quantities.millis(idleTimeout).orElse(0);
    if (idleMs == 0) {
      throw CommandException.usage(
          "--idle-timeout is \"" + idleTimeout + "\", expected a duration such as 500ms or 10s");
    }
    return idleMs;
  }

  private StartingPoint check() {
    if (topics.isEmpty()) {
      throw CommandException.usage("expected a topic");
    }
    if (isFromBeginning && from != null) {
      throw CommandException.usage("--from-beginning cannot be used with --from");
    }
    from = isFromBeginning ? "beginning" : from;
    checkSharing();
    checkOutput();
    if (count != null && count < 0) {
      throw CommandException.usage("--count is " + count + ", expected 0 or more");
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

  private void checkOutput() {
    boolean hasFormat = json || csv || format != null;
    if (template != null && hasFormat) {
      throw CommandException.usage("--template cannot be used with --format, --json or --csv");
    } else if (json && csv) {
      throw CommandException.usage("--json cannot be used with --csv");
    } else if ((json || csv) && format != null && !format.equals(json ? "json" : "csv")) {
      throw CommandException.usage(
          (json ? "--json" : "--csv") + " cannot be used with --format " + format);
    } else if ((fields != null || keepsFormulas) && !isCsv()) {
      throw CommandException.usage("--fields and --keep-formulas need --csv");
    } else if (isTotal && (hasFormat || template != null)) {
      throw CommandException.usage("--total prints only a number, and takes no format or template");
    } else if ((isTotal || isLatest) && (group != null || shareGroup != null)) {
      throw CommandException.usage(
          "--latest and --total cannot be used with a group: they would take records from it without printing them");
    }
  }

  private boolean isCsv() {
    return csv || "csv".equals(format);
  }

  private RecordFormat recordFormat(Display display, Warnings warnings) {
    if (isTotal) {
      return RecordFormat.total(streams.out());
    } else if (isCsv()) {
      String columns = fields == null ? CsvOutput.DEFAULT_FIELDS : fields;
      return new CsvOutput(streams.out(), display, columns, keepsFormulas, warnings);
    } else if (template != null) {
      return new Template(streams.out(), display, template);
    }
    return switch (format != null ? format : json ? "json" : "value") {
      case "value" -> RecordFormat.value(streams.out(), display);
      case "key-value" ->
          RecordFormat.keyValue(streams.out(), display, Separator.bytes(keySeparator));
      case "text" -> RecordFormat.text(streams.out());
      case "json" -> RecordFormat.json(streams.out());
      default ->
          throw CommandException.usage(
              "--format is \"" + format + "\", expected value, key-value, text, json or csv");
    };
  }

  private KafkaConsumer<byte[], byte[]> consumer(Reading.Until until, String isolationLevel) {
    Map<String, Object> settings =
        Reading.consumerSettings(
            switch (until.from().kind()) {
              case BEGINNING, TIME -> "earliest";
              case END -> "latest";
              case OFFSET -> "none";
            });
    settings.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, isolationLevel);
    if (group != null) {
      settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
    }
    if (until.atEnd() || tail != null) {
      // Closing, and each step of the search for a tail, wait for the pending fetch at the end.
      settings.put(
          ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG,
          until.atEnd() ? SHORT_FETCH_WAIT_MS : TAIL_FETCH_WAIT_MS);
    }
    return broker.connect(
        settings,
        properties -> {
          TUNING.forEach(properties::putIfAbsent);
          properties.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, isolationLevel);
          return new KafkaConsumer<>(properties);
        });
  }
}
