package io.tidelog.cli.serve;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog serve}: its options and help. */
@Command(
    name = "serve",
    description = {
      "Run a broker in the foreground.",
      "",
      "It prints one line to standard output when it is ready. SIGTERM or SIGINT (Ctrl-C) shuts it"
          + " down cleanly. Options override the environment, which overrides the file.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog serve --console",
      "  tidelog serve --data /var/lib/tidelog --listen 127.0.0.1:9092",
      "  tidelog serve server.properties --set log.retention.hours=24",
      "  KAFKA_NUM_PARTITIONS=3 tidelog serve --env --log-format json"
    })
public final class ServeCommand implements Callable<Integer> {
  private final Streams streams;
  private final StopRequest stop;

  @Parameters(
      arity = "0..1",
      paramLabel = "FILE",
      description = "A settings file in the format of Kafka's server.properties.")
  private String file;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "The data directory (default: data). Replaces log.dirs.")
  private String data;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = {
        "The address to listen on (default: 127.0.0.1:9092, this machine only). Port 0 picks a"
            + " free port. Replaces listeners and advertised.listeners."
      })
  private String listen;

  @Option(
      names = "--console",
      arity = "0..1",
      fallbackValue = "",
      paramLabel = "HOST:PORT",
      description =
          "Serve the web console, with metrics and health checks (default: 127.0.0.1:9080).")
  private String console;

  @Option(
      names = "--console-writable",
      description =
          "Let the console change topics, configs and offsets, and produce. Implies --console.")
  private boolean isConsoleWritable;

  @Option(
      names = "--metrics",
      paramLabel = "HOST:PORT",
      description = "Serve only /metrics, /healthz and /readyz on this address, without a login.")
  private String metrics;

  @Option(
      names = "--registry",
      arity = "0..1",
      fallbackValue = "",
      paramLabel = "HOST:PORT",
      description = "Serve a schema registry (default: 127.0.0.1:8081).")
  private String registry;

  @Option(
      names = "--test-api",
      arity = "0..1",
      fallbackValue = "",
      paramLabel = "HOST:PORT",
      description =
          "Let tests inject faults, move the clock and delete all data (default: 127.0.0.1:9099). Needs a data directory that was created with it. With port 0, a second line of output has its URL.")
  private String testApi;

  @Option(
      names = "--temporary",
      description =
          "Use a new data directory, and delete it at shutdown. Shut down when standard input ends, as it does when the parent process is killed.")
  private boolean isTemporary;

  @Option(names = "--config", paramLabel = "FILE", description = "The same as the argument FILE.")
  private String config;

  @Option(
      names = "--env",
      description = "Read settings from KAFKA_* and CLUSTER_ID, as the apache/kafka image does.")
  private boolean env;

  @Option(
      names = "--set",
      paramLabel = "NAME=VALUE",
      description = "One setting. Overrides all other sources. Repeatable.")
  private Map<String, String> set = new LinkedHashMap<>();

  @Option(
      names = "--override",
      paramLabel = "NAME=VALUE",
      description = "The same as --set, under the name that kafka-server-start.sh uses.")
  private Map<String, String> override = new LinkedHashMap<>();

  @Option(
      names = "--log-level",
      paramLabel = "LEVEL",
      description =
          "off, error, warn, info (default), debug or trace. Add ,LOGGER=LEVEL for single loggers.")
  private String logLevel;

  @Option(
      names = "--log-format",
      paramLabel = "FORMAT",
      description = "text (default), or json for one object per line.")
  private String logFormat;

  public ServeCommand(Streams streams, StopRequest stop) {
    this.streams = streams;
    this.stop = stop;
  }

  public ServeOptions options() {
    if (file != null && config != null) {
      throw CommandException.usage(
          "Two settings files are given, " + file + " and --config " + config + "; expected one.");
    }
    Map<String, String> settings = new LinkedHashMap<>(override);
    settings.putAll(set);
    String settingsFile = file == null ? config : file;
    String[] addresses = {console, registry, testApi};
    for (int i = 0; i < addresses.length && settingsFile == null; i++) {
      // The parser takes the file in "serve --console FILE" for the optional value.
      if (addresses[i] != null
          && !addresses[i].isEmpty()
          && !ServeOptions.isAddress(addresses[i])) {
        settingsFile = addresses[i];
        addresses[i] = "";
      }
    }
    return new ServeOptions(
        data,
        listen,
        settingsFile,
        settings,
        env,
        logLevel,
        logFormat,
        addresses[0],
        isConsoleWritable,
        metrics,
        addresses[1],
        addresses[2],
        isTemporary);
  }

  @Override
  public Integer call() {
    return new Serving(streams, stop).run(options());
  }
}
