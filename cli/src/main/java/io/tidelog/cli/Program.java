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
import java.util.Collection;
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
    return parser(streams, commands(streams, stop).values());
  }

  /**
   * Runs a command line. Picocli reflects on each command, so it gets only the one that is named.
   */
  static int execute(Streams streams, StopRequest stop, String... args) {
    if (args.length > 0 && args[0].equals("kafka-storage")) { // Only the package's script calls it.
      return withStreams(streams, KafkaStorage.commandLine(streams, ServeSettings::ofFile))
          .execute(Arrays.copyOfRange(args, 1, args.length));
    }
    Map<String, Supplier<Object>> commands = commands(streams, stop);
    boolean isNamed = args.length > 0 && commands.containsKey(args[0]) && !args[0].equals("help");
    return parser(streams, isNamed ? List.of(commands.get(args[0])) : commands.values())
        .execute(args);
  }

  private static Map<String, Supplier<Object>> commands(Streams streams, StopRequest stop) {
    Map<String, Supplier<Object>> commands = new LinkedHashMap<>();
    commands.put("init", () -> new InitCommand(InstantSource.system(), streams));
    commands.put("serve", () -> new ServeCommand(streams, stop));
    commands.put(
        "console", () -> new ConsoleCommand(new NioDisk(), InstantSource.system(), streams, stop));
    commands.put("topics", () -> TopicsCommand.commandLine(InstantSource.system(), streams));
    commands.put("produce", () -> new ProduceCommand(InstantSource.system(), streams));
    commands.put("consume", () -> new ConsumeCommand(InstantSource.system(), streams, stop));
    commands.put("groups", () -> GroupsCommand.commandLine(InstantSource.system(), streams));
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
            ClusterCommand.commandLine(streams)
                .addSubcommand(new ClusterUpCommand(streams, stop))
                .addSubcommand(new ClusterGrowCommand(streams)));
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
    commands.put("help", HelpCommand::new);
    return commands;
  }

  private static CommandLine parser(Streams streams, Collection<Supplier<Object>> commands) {
    CommandLine program = new CommandLine(new Program());
    commands.forEach(command -> program.addSubcommand(command.get()));
    OptionSynonyms.addTo(program);
    return withStreams(streams, program);
  }

  private static CommandLine withStreams(Streams streams, CommandLine program) {
    return program
        .setExecutionStrategy(new InputChecks(streams.err()))
        .setParameterExceptionHandler((error, args) -> UsageErrors.report(error))
        .setOut(new PrintWriter(streams.out(), true, StandardCharsets.UTF_8))
        .setErr(new PrintWriter(streams.err(), true, StandardCharsets.UTF_8))
        .setUsageHelpWidth(HELP_COLUMNS)
        .setColorScheme(CommandLine.Help.defaultColorScheme(CommandLine.Help.Ansi.OFF))
        .setExecutionExceptionHandler((thrown, command, parsed) ->
            new Failures(streams.err()).exitCode(command.getCommandSpec().qualifiedName(), thrown));
  }

  private static CommandLine explain(Streams streams) {
    NioDisk disk = new NioDisk();
    return new CommandLine(new ExplainCommand())
        .addSubcommand(new ExplainGroupCommand(InstantSource.system(), streams))
        .addSubcommand(new ExplainRetentionCommand(disk, InstantSource.system(), streams))
        .addSubcommand(new ExplainCompactionCommand(disk, InstantSource.system(), streams))
        .addSubcommand(new ExplainLsoCommand(disk, streams))
        .addSubcommand(new ExplainOffsetCommand(disk, InstantSource.system(), streams))
        .addSubcommand(new ExplainBytesCommand(disk, streams));
  }
}
