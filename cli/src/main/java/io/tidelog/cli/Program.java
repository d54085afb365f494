package io.tidelog.cli;

import io.tidelog.cli.backup.BackupCommand;
import io.tidelog.cli.backup.CloneCommand;
import io.tidelog.cli.backup.RestoreCommand;
import io.tidelog.cli.backup.TakeOverCommand;
import io.tidelog.cli.cluster.ClientsCommand;
import io.tidelog.cli.cluster.ClusterCommand;
import io.tidelog.cli.cluster.HealthCommand;
import io.tidelog.cli.cluster.KafkaStorage;
import io.tidelog.cli.configs.ConfigsCommand;
import io.tidelog.cli.dump.DumpCommand;
import io.tidelog.cli.explain.ExplainBytesCommand;
import io.tidelog.cli.explain.ExplainCommand;
import io.tidelog.cli.explain.ExplainCompactionCommand;
import io.tidelog.cli.explain.ExplainLsoCommand;
import io.tidelog.cli.explain.ExplainOffsetCommand;
import io.tidelog.cli.explain.ExplainRetentionCommand;
import io.tidelog.cli.groups.ExplainGroupCommand;
import io.tidelog.cli.groups.GroupsCommand;
import io.tidelog.cli.records.ConsumeCommand;
import io.tidelog.cli.records.ProduceCommand;
import io.tidelog.cli.repair.RepairCommand;
import io.tidelog.cli.schemas.SchemasCommand;
import io.tidelog.cli.security.AclsCommand;
import io.tidelog.cli.security.InitCommand;
import io.tidelog.cli.security.ProfilesCommand;
import io.tidelog.cli.security.QuotasCommand;
import io.tidelog.cli.security.TokensCommand;
import io.tidelog.cli.security.UsersCommand;
import io.tidelog.cli.serve.ServeCommand;
import io.tidelog.cli.serve.ServeSettings;
import io.tidelog.cli.terminal.CommandFamily;
import io.tidelog.cli.terminal.StopRequest;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.cli.testapi.TestCommand;
import io.tidelog.cli.topics.TopicsCommand;
import io.tidelog.cli.transactions.TransactionsCommand;
import io.tidelog.cli.verify.VerifyCommand;
import io.tidelog.disk.NioDisk;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** The picocli model of all commands. It also generates docs/reference/cli.md. */
@Command(
    name = "tidelog",
    versionProvider = Version.class,
    description = {"A broker for Kafka clients, and tools for its data files.", ""},
    synopsisSubcommandLabel = "COMMAND",
    exitCodeListHeading = "%nExit codes:%n",
    exitCodeList = {
      "0:Success, or a requested shutdown.",
      "1:Corruption was found, or an operation failed.",
      "2:Invalid usage. Nothing was done.",
      "3:A file could not be read, or a broker could not be reached or started."
    },
    footer = {
      "",
      "Examples:",
      "  tidelog serve --data data",
      "  echo hello | tidelog produce greetings",
      "  tidelog consume greetings --exit-at-end"
    })
@SuppressWarnings("UnusedVariable") // picocli sets and reads the options
final class Program {
  private static final int HELP_COLUMNS = 100;

  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Print this help and exit.")
  private boolean isHelpWanted;

  @Option(
      names = {"-V", "--version"},
      versionHelp = true,
      description = "Print the version and exit.")
  private boolean isVersionWanted;

  private Program() {}

  /** The parser with all commands. */
  static CommandLine commandLine(Streams streams, StopRequest stop) {
    return parser(streams, stop, List.of());
  }

  /** Runs a command line. */
  static int execute(Streams streams, StopRequest stop, String... args) {
    if (args.length > 0 && args[0].equals("kafka-storage")) { // Only the package's script calls it.
      return withStreams(streams, KafkaStorage.commandLine(streams, ServeSettings::ofFile))
          .execute(Arrays.copyOfRange(args, 1, args.length));
    }
    return parser(streams, stop, List.of(args)).execute(args);
  }

  /** Picocli reflects on each command that it gets, so it gets only those that the words name. */
  static CommandLine parser(Streams streams, StopRequest stop, List<String> words) {
    Map<String, Supplier<Object>> commands = commands(streams, stop);
    List<String> path = words.stream().dropWhile("help"::equals).limit(2).toList();
    if (!path.isEmpty() && commands.containsKey(path.getFirst())) {
      commands.keySet().retainAll(List.of(words.getFirst(), path.getFirst()));
    }
    String subcommand = path.size() == 2 ? path.getLast() : "";
    CommandLine program = new CommandLine(new Program());
    for (Supplier<Object> supplier : commands.values()) {
      Object command = supplier.get();
      program.addSubcommand(
          command instanceof CommandFamily family ? family.commandLine(subcommand) : command);
    }
    OptionSynonyms.addTo(program);
    return withStreams(streams, program);
  }

  private static Map<String, Supplier<Object>> commands(Streams streams, StopRequest stop) {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    commands.put("init", () -> new InitCommand(InstantSource.system(), streams));
    commands.put("serve", () -> new ServeCommand(streams, stop));
    commands.put(
        "console", () -> new ConsoleCommand(new NioDisk(), InstantSource.system(), streams, stop));
    commands.put("topics", () -> TopicsCommand.family(InstantSource.system(), streams));
    commands.put("produce", () -> new ProduceCommand(InstantSource.system(), streams, stop));
    commands.put("consume", () -> new ConsumeCommand(InstantSource.system(), streams, stop));
    commands.put("groups", () -> GroupsCommand.family(InstantSource.system(), streams));
    commands.put("clients", () -> new ClientsCommand(streams));
    commands.put("configs", () -> ConfigsCommand.commandLine(streams));
    commands.put("transactions", () -> TransactionsCommand.commandLine(streams));
    commands.put(
        "schemas", () -> SchemasCommand.commandLine(InstantSource.system(), streams, stop));
    commands.put("profiles", () -> ProfilesCommand.commandLine(streams));
    commands.put("users", () -> UsersCommand.commandLine(InstantSource.system(), streams));
    commands.put("acls", () -> AclsCommand.commandLine(streams));
    commands.put("quotas", () -> QuotasCommand.commandLine(streams));
    commands.put("tokens", () -> TokensCommand.commandLine(streams));
    commands.put(
        "cluster",
        () ->
            ClusterCommand.family(streams)
                .with(new ClusterUpCommand(streams, stop), new ClusterGrowCommand(streams)));
    commands.put("health", () -> new HealthCommand(streams));
    commands.put(
        "backup", () -> BackupCommand.commandLine(new NioDisk(), InstantSource.system(), streams));
    commands.put(
        "restore", () -> new RestoreCommand(new NioDisk(), InstantSource.system(), streams));
    commands.put("clone", () -> new CloneCommand(new NioDisk(), InstantSource.system(), streams));
    commands.put("take-over", () -> new TakeOverCommand(new NioDisk(), streams));
    commands.put("test", () -> new TestCommand(streams));
    commands.put("dump", () -> new DumpCommand(new NioDisk(), streams));
    commands.put("explain", () -> explain(streams));
    commands.put("verify", () -> new VerifyCommand(new NioDisk(), streams));
    commands.put("repair", () -> new RepairCommand(new NioDisk(), InstantSource.system(), streams));
    commands.put(
        "completion", () -> new CompletionCommand(streams, () -> commandLine(streams, stop)));
    commands.put("help", HelpCommand::new);
    return commands;
  }

  private static CommandLine withStreams(Streams streams, CommandLine program) {
    return program
        .setExpandAtFiles(false) // A key such as @notes is data.
        .setExecutionStrategy(new InputChecks(streams.err()))
        .setParameterExceptionHandler((error, args) -> UsageErrors.report(error))
        .setOut(new PrintWriter(streams.out(), true, StandardCharsets.UTF_8))
        .setErr(new PrintWriter(streams.err(), true, StandardCharsets.UTF_8))
        .setUsageHelpWidth(HELP_COLUMNS)
        .setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF))
        .setExecutionExceptionHandler((thrown, command, parsed) ->
            new Failures(streams.err()).exitCode(command.getCommandSpec().qualifiedName(), thrown));
  }

  private static CommandFamily explain(Streams streams) {
    NioDisk disk = new NioDisk();
    return new CommandFamily(
        new ExplainCommand(),
        List.of(
            new ExplainGroupCommand(InstantSource.system(), streams),
            new ExplainRetentionCommand(disk, InstantSource.system(), streams),
            new ExplainCompactionCommand(disk, InstantSource.system(), streams),
            new ExplainLsoCommand(disk, streams),
            new ExplainOffsetCommand(disk, InstantSource.system(), streams),
            new ExplainBytesCommand(disk, streams)));
  }
}
