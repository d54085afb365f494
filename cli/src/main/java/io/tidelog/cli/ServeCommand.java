package io.tidelog.cli;

import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidelog serve}: its options and help. */
@Command(
    name = "serve",
    description = {
      "Run a broker in the foreground.",
      "",
      "It prints one line to standard output when it is ready. SIGTERM or SIGINT (Ctrl-C) shuts it"
          + " down cleanly.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog serve --data /var/lib/tidelog --listen 127.0.0.1:9092",
      "  tidelog serve --config server.properties --set log.retention.hours=24"
    })
final class ServeCommand implements Callable<Integer> {
  private final Streams streams;
  private final StopRequest stop;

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
      names = "--config",
      paramLabel = "FILE",
      description = "A settings file in the format of Kafka's server.properties.")
  private String config;

  @Option(
      names = "--set",
      paramLabel = "NAME=VALUE",
      description = "One setting. Overrides the file and the other options. Repeatable.")
  private Map<String, String> set = new LinkedHashMap<>();

  ServeCommand(Streams streams, StopRequest stop) {
    this.streams = streams;
    this.stop = stop;
  }

  ServeOptions options() {
    return new ServeOptions(data, listen, config, set);
  }

  @Override
  public Integer call() {
    return new Serving(streams, stop).run(options());
  }
}
