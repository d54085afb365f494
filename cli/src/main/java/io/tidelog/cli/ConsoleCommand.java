package io.tidelog.cli;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.cli.verify.NamedDirectory;
import io.tidelog.console.Console;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.Readers;
import io.tidelog.http.access.HttpSettings;
import io.tidelog.storage.journal.LeftJournal;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tidelog console}: the web console on data directories, without a broker. */
@Command(
    name = "console",
    description = {
      "Browse a data directory in the web console, without a broker.",
      "",
      "It reads directories of Tidelog and Kafka, takes no lock and changes nothing. It prints its"
          + " URL and runs until SIGTERM or SIGINT (Ctrl-C). For the console of a running broker,"
          + " use tidelog serve --console.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog console --dir data",
      "  tidelog console --dir /var/lib/kafka --listen 127.0.0.1:9081"
    })
final class ConsoleCommand implements Callable<Integer> {
  private final Disk disk;
  private final InstantSource clock;
  private final Streams streams;
  private final StopRequest stop;

  @Option(
      names = "--dir",
      required = true,
      paramLabel = "DIR",
      description = "A data directory. Repeat it for each directory of one broker.")
  private List<Path> directories;

  @Option(
      names = "--listen",
      paramLabel = "HOST:PORT",
      description = "A loopback address (default: 127.0.0.1:9080). Port 0 picks a free port.")
  private String listen = ConsoleSettings.DEFAULT_ADDRESS;

  @Option(
      names = "--registry",
      paramLabel = "URL",
      description =
          "The registry with which to decode records. The topic _schemas needs no option.")
  private String registry = "";

  @Option(
      names = "--registry-config",
      paramLabel = "FILE",
      description = "A properties file with the registry's login and TLS settings.")
  private String registryConfig = "";

  @Option(
      names = "--schema",
      paramLabel = "TOPIC=FILE",
      description =
          "A schema file for a topic's values, or with TOPIC:key for its keys. Repeatable.")
  private List<String> schemaFiles = new ArrayList<>();

  /** Present if a directory is closed to some users, because all of them can reach loopback. */
  private Optional<String> token = Optional.empty();

  ConsoleCommand(Disk disk, InstantSource clock, Streams streams, StopRequest stop) {
    this.disk = disk;
    this.clock = clock;
    this.streams = streams;
    this.stop = stop;
  }

  @Override
  public Integer call() throws InterruptedException {
    CountDownLatch asked = new CountDownLatch(1);
    stop.whenAsked(asked::countDown);
    try (Console console = start()) {
      streams.out().println("The console is at " + console.url().orElseThrow() + " (read-only)");
      token.ifPresent(
          text -> streams.out().println("The data is private. Log in with the token " + text));
      streams.out().flush();
      asked.await();
    }
    return ExitCode.OK;
  }

  private Console start() {
    try {
      for (Path directory : directories) {
        requireDataDirectory(directory);
        LeftJournal.in(disk, directory).requireNothingMissing();
        if (Readers.areLimited(directory)) {
          token = Optional.of(UUID.randomUUID().toString());
        }
      }
      return Console.start(
          disk,
          clock,
          directories.stream().map(path -> path.toAbsolutePath().normalize()).distinct().toList(),
          HttpSettings.parseAddress("--listen", listen),
          new Console.Schemas(registry, registryConfig, schemaFiles),
          token);
    } catch (IllegalArgumentException e) {
      throw CommandException.usage(e.getMessage());
    } catch (IOException e) {
      throw CommandException.unreachable(e.getMessage());
    }
  }

  private void requireDataDirectory(Path directory) throws IOException {
    NamedDirectory.require(disk, directory);
    List<String> names = disk.list(directory);
    if (names.stream().anyMatch(name -> name.matches("[0-9]{20}\\.log"))) {
      throw CommandException.usage(
          directory + " is a partition's directory. Pass the data directory that holds it.");
    }
    if (names.stream().noneMatch(name -> name.matches("meta\\.properties|.+-[0-9]+"))) {
      throw CommandException.usage(
          directory + " is not a data directory: it has no meta.properties and no partition.");
    }
  }
}
