package io.tidelog.cli.cluster;

import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.config.ClusterSettings;
import io.tidelog.storage.checkpoint.MetaProperties;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.metadata.storage.Formatter;
import org.apache.kafka.metadata.storage.FormatterException;
import org.apache.kafka.raft.DynamicVoter;
import org.apache.kafka.raft.DynamicVoters;
import org.apache.kafka.server.common.MetadataVersion;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** What the package's {@code kafka-storage.sh} runs. Kafka's own class writes the files. */
@Command(name = "kafka-storage.sh", description = "Format and inspect the data directories.")
@SuppressWarnings({
  "UnusedVariable",
  "UnusedMethod"
}) // picocli sets the option and calls the methods
public final class KafkaStorage {
  private final Streams streams;
  private final Function<Path, BrokerSettings> reader;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Print this help and exit.")
  private boolean isHelpWanted;

  private KafkaStorage(Streams streams, Function<Path, BrokerSettings> reader) {
    this.reader = reader;
    this.streams = streams;
  }

  /**
   * @param reader reads and validates a settings file
   */
  public static CommandLine commandLine(Streams streams, Function<Path, BrokerSettings> reader) {
    return new CommandLine(new KafkaStorage(streams, reader))
        .addSubcommand(new Format(streams, reader))
        .setAbbreviatedOptionsAllowed(true);
  }

  @Command(name = "random-uuid", description = "Print an id for a new cluster.")
  private void randomUuid() {
    streams.out().println(Uuid.randomUuid());
  }

  @Command(name = "info", description = "Exit with 0 if all directories are formatted.")
  private int info(
      @Option(
              names = {"-c", "--config"},
              required = true,
              paramLabel = "FILE")
          Path file)
      throws IOException {
    int exitCode = ExitCode.OK;
    for (Path directory : directoriesOf(reader.apply(file))) {
      Path identity = directory.resolve(MetaProperties.FILE_NAME);
      if (Files.exists(identity)) {
        streams.out().println("Found log directory: " + directory);
        Files.readAllLines(identity).stream()
            .filter(line -> !line.startsWith("#"))
            .forEach(line -> streams.out().println("  " + line));
      } else {
        streams.out().println("Found problem: " + directory + " is not formatted.");
        exitCode = ExitCode.FAILED;
      }
    }
    return exitCode;
  }

  /** The one for the metadata log comes first. */
  private static List<Path> directoriesOf(BrokerSettings settings) {
    Set<Path> all = new LinkedHashSet<>();
    String metadata = settings.explicit().getOrDefault("metadata.log.dir", "");
    if (!metadata.isEmpty()) {
      all.add(Path.of(metadata).toAbsolutePath().normalize());
    }
    settings.dataDirectories().forEach(path -> all.add(path.toAbsolutePath().normalize()));
    return List.copyOf(all);
  }

  @Command(name = "format", description = "Format the data directories.")
  private static final class Format implements Callable<Integer> {
    private final Streams streams;
    private final Function<Path, BrokerSettings> reader;

    @Option(
        names = {"-c", "--config"},
        required = true,
        paramLabel = "FILE")
    private Path file = Path.of("");

    @Option(
        names = {"-t", "--cluster-id"},
        required = true,
        paramLabel = "ID")
    private String clusterId = "";

    @Option(names = {"-g", "--ignore-formatted"})
    private boolean ignoresFormatted;

    @Option(names = {"-s", "--standalone"})
    private boolean isStandalone;

    @Option(names = {"-N", "--no-initial-controllers"})
    private boolean joinsLater;

    @Option(
        names = {"-I", "--initial-controllers"},
        paramLabel = "ID@HOST:PORT:DIRECTORY_ID,...")
    private Optional<String> controllers = Optional.empty();

    @Option(
        names = {"-S", "--add-scram"},
        paramLabel = "MECHANISM=[name=NAME,password=PASSWORD]")
    private List<String> users = new ArrayList<>();

    @Option(
        names = {"-r", "--release-version"},
        paramLabel = "VERSION")
    private Optional<String> release = Optional.empty();

    @Option(
        names = {"-f", "--feature"},
        paramLabel = "NAME=LEVEL")
    private Map<String, Short> features = new LinkedHashMap<>();

    Format(Streams streams, Function<Path, BrokerSettings> reader) {
      this.reader = reader;
      this.streams = streams;
    }

    @Override
    public Integer call() throws Exception {
      BrokerSettings settings = reader.apply(file);
      Map<String, String> values = settings.explicit();
      List<String> roles = ClusterSettings.items(values.getOrDefault("process.roles", ""));
      List<String> directories = directoriesOf(settings).stream().map(Path::toString).toList();
      boolean isDynamic =
          !roles.isEmpty() && values.getOrDefault("controller.quorum.voters", "").isBlank();
      requireOneQuorum(isDynamic, roles.contains("controller"));
      Formatter formatter =
          new Formatter()
              .setPrintStream(streams.out())
              .setNodeId(settings.nodeId().orElse(1))
              .setClusterId(clusterId)
              .setDirectories(directories)
              .setMetadataLogDirectory(directories.get(0))
              .setControllerListenerName(
                  values
                      .getOrDefault("controller.listener.names", "CONTROLLER")
                      .split(",", -1)[0]
                      .trim())
              .setHasDynamicQuorum(isDynamic)
              .setWriteBootstrapSnapshot(!roles.equals(List.of("broker")))
              .setIgnoreFormatted(ignoresFormatted)
              .setScramArguments(users);
      try {
        features.forEach(formatter::setFeatureLevel);
        release.ifPresent(
            name -> formatter.setReleaseVersion(MetadataVersion.fromVersionString(name, false)));
        controllers.map(DynamicVoters::parse).ifPresent(formatter::setInitialControllers);
        if (isStandalone) {
          formatter.setInitialControllers(alone(settings));
        }
        formatter.run();
      } catch (FormatterException | IllegalArgumentException e) {
        throw CommandException.failed(e.getMessage());
      }
      return ExitCode.OK;
    }

    private void requireOneQuorum(boolean isDynamic, boolean isController) {
      int given = (isStandalone ? 1 : 0) + (joinsLater ? 1 : 0) + (controllers.isPresent() ? 1 : 0);
      if (!isDynamic && (isStandalone || controllers.isPresent())) {
        throw CommandException.usage(
            "--standalone and --initial-controllers need process.roles, and no controller.quorum.voters.");
      }
      if (given > 1 || (given == 0 && isDynamic && isController)) {
        throw CommandException.usage(
            "Expected one of --standalone, --initial-controllers and --no-initial-controllers.");
      }
    }

    private static DynamicVoters alone(BrokerSettings settings) {
      InetSocketAddress address =
          BrokerInternals.controllerAddressOf(settings)
              .orElseThrow(
                  () -> new IllegalArgumentException("--standalone needs a controller listener."));
      return new DynamicVoters(
          List.of(
              new DynamicVoter(
                  Uuid.randomUuid(),
                  settings.nodeId().orElse(1),
                  address.getHostString(),
                  address.getPort())));
    }
  }
}
