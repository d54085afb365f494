package io.tidelog.cli;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.IgnoredInput;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.storage.text.Escape;
import java.io.PrintStream;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.RunLast;

/** Runs a command, and warns on standard error about the input that has no effect on it. */
@NullMarked
record InputChecks(PrintStream err) implements IExecutionStrategy {
  /** A command that is not listed, and has no {@code --execute}, counts as one that changes. */
  private static final Pattern READS =
      Pattern.compile(
          "health|clients|consume|explain .*|cluster features"
              + "|.* (list|describe|get|check|inspect|status|verify|in-flight|can-stop)");

  private static final List<String> MAKE_A_READER_CHANGE =
      List.of("--group", "--share-group", "--enable", "--disable");

  private static final List<String> CONNECTION =
      List.of("--bootstrap-server", "--command-config", "--profile", "--timeout", "--client");

  /** Options that a command accepts, but that have no effect in a combination. */
  private record Idle(
      String commands, String options, String when, Predicate<ParseResult> applies) {}

  private static final List<Idle> IDLE =
      List.of(
          new Idle(
              "consume",
              "--key-separator",
              "without --format key-value",
              given -> !given.matchedOptionValue("--format", "").equals("key-value")),
          new Idle("consume", "--null", "with JSON", InputChecks::isJson),
          new Idle("produce", "--repartition", "without --format json", given -> !isJson(given)),
          new Idle(
              "explain (retention|compaction)",
              "--config",
              "without --dir",
              given -> !given.hasMatchedOption("--dir")),
          new Idle(
              "restore",
              "--node-id --without-secrets --take-over --trial --accept-split-transactions",
              "with --topic",
              given -> given.hasMatchedOption("--topic")),
          new Idle(
              "schemas serve",
              "--listen " + String.join(" ", CONNECTION),
              "with --env",
              given -> given.hasMatchedOption("--env")));

  private static boolean isJson(ParseResult given) {
    return given.hasMatchedOption("--json")
        || given.matchedOptionValue("--format", "").equals("json");
  }

  @Override
  public int execute(ParseResult parsed) {
    ParseResult given = last(parsed);
    CommandSpec command = given.commandSpec();
    String name = command.qualifiedName().replaceFirst("^tidelog ", "");
    Consumer<String> warn =
        warning -> err.println(command.qualifiedName() + ": " + Escape.of(warning));
    for (Idle idle : IDLE) {
      if (name.matches(idle.commands) && idle.applies.test(given)) {
        Stream.of(idle.options.split(" "))
            .filter(given::hasMatchedOption)
            .forEach(option -> warn.accept(option + " has no effect " + idle.when));
      }
    }
    Optional<BrokerOptions> broker = brokerOf(command);
    broker.ifPresent(options -> options.reportTo(new IgnoredInput(warn, changes(name, given))));
    int exitCode = new RunLast().execute(parsed);
    if (exitCode == ExitCode.OK
        && !given.hasMatchedOption("--env")
        && !given.isUsageHelpRequested()
        && broker.filter(options -> !options.wasUsed()).isPresent()) {
      CONNECTION.stream()
          .filter(given::hasMatchedOption)
          .forEach(option -> warn.accept(option + " had no effect: no broker was contacted"));
    }
    return exitCode;
  }

  private static ParseResult last(ParseResult parsed) {
    return parsed.hasSubcommand() ? last(parsed.subcommand()) : parsed;
  }

  private static Optional<BrokerOptions> brokerOf(CommandSpec command) {
    return command.userObject() instanceof BrokerOptions options
        ? Optional.of(options)
        : command.mixins().values().stream().flatMap(mixin -> brokerOf(mixin).stream()).findFirst();
  }

  private static boolean changes(String name, ParseResult given) {
    if (given.commandSpec().optionsMap().containsKey("--execute")) {
      return given.hasMatchedOption("--execute");
    }
    return !READS.matcher(name).matches()
        || (name.matches("consume|cluster features")
            && MAKE_A_READER_CHANGE.stream().anyMatch(given::hasMatchedOption));
  }
}
