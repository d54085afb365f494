package io.tidelog.cli.groups;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerCalls;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Quantities;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Paragraph;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.lag.Cause;
import io.tidelog.lag.Explanation;
import io.tidelog.lag.GroupFacts;
import io.tidelog.storage.text.Escape;
import io.tidelog.storage.text.Plural;
import java.io.PrintStream;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog explain group}. */
@Command(
    name = "group",
    description = {
      "Say why a group is behind, with the evidence and the next step.",
      "",
      "The first cause is the main one. Kafka reports neither fetches nor rebalances, so there the command watches the offsets for a while, and decides less.",
      ""
    },
    footer = {"", "Example:", "  tidelog explain group billing"})
public final class ExplainGroupCommand implements Callable<Integer> {
  private static final long MAX_PATIENCE_MS = 86_400_000;

  private final InstantSource clock;
  private final Streams streams;

  @Parameters(paramLabel = "NAME", description = "The group.")
  private String group;

  @Option(
      names = "--patience",
      paramLabel = "DURATION",
      defaultValue = Explanation.PATIENCE_MS / 1000 + "s",
      description =
          "How long a record may wait, beyond the group's usual pause between commits, before that needs a reason (default: ${DEFAULT-VALUE}).")
  private String patience;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  public ExplainGroupCommand(InstantSource clock, Streams streams) {
    this.clock = clock;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    long patienceMs = Quantities.millis(patience).orElse(0);
    if (patienceMs < 1_000 || patienceMs > MAX_PATIENCE_MS) {
      throw CommandException.usage(
          "--patience is \"%s\", expected a duration from 1s to 1d".formatted(patience));
    }
    Output output = format.open(streams);
    List<Cause> causes;
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      causes = causes(admin, output, patienceMs);
    }
    if (output.isForReading()) {
      causes.forEach(cause -> print(cause, cause.equals(causes.get(0))));
    } else {
      output.table(causes.stream().map(this::row).toList());
    }
    return ExitCode.OK;
  }

  private List<Cause> causes(BrokerAdmin admin, Output output, long patienceMs) {
    BrokerCalls.Responses<GroupFacts> responses;
    try (BrokerCalls calls = new BrokerCalls(broker, admin)) {
      responses =
          calls.ask(GroupFacts.CALL, new GroupFacts.Query(group), results -> !results.isEmpty());
    }
    Optional<GroupFacts> reported = reported(group, responses);
    List<Cause> causes = reported.map(facts -> Explanation.of(facts, patienceMs)).orElse(List.of());
    if (reported.isPresent() && !reported.get().state().equals(GroupFacts.ABSENT)) {
      return causes;
    }
    // A group whose consumers were always rejected does not exist.
    List<Cause> rejected = causes.stream().filter(one -> one.kind().isProblem()).toList();
    if (!rejected.isEmpty()) {
      return rejected;
    }
    new Groups(admin).requireExisting(group);
    output.note(
        "The group's coordinator reports no fetches and rebalances, so this comes from its offsets alone.");
    output.flush();
    try (WatchedGroup watched = new WatchedGroup(admin, broker, clock, group, patienceMs)) {
      return watched.explain();
    }
  }

  /**
   * Empty if the brokers do not know the call. It fails if the coordinator may be silent, because a
   * rejected group would then seem absent, and a denied one healthy.
   */
  static Optional<GroupFacts> reported(String group, BrokerCalls.Responses<GroupFacts> responses) {
    if (responses.results().isEmpty() && !responses.silent().isEmpty()) {
      throw CommandException.failed(
          "%s did not respond in time, and may coordinate group %s; try again, or run `tidelog health`"
              .formatted(Plural.named("broker", responses.silent()), group));
    }
    return responses.results().values().stream().findFirst();
  }

  private void print(Cause cause, boolean isFirst) {
    PrintStream out = streams.out();
    if (!isFirst) {
      out.println();
    }
    Paragraph.print(out, cause.summary());
    cause.evidence().forEach(line -> Paragraph.print(out, "  - ", line));
    if (cause.next() != null) {
      Paragraph.print(out, "  Next: ", cause.next());
    }
    printCommand("To see the record:", cause.showCommand(broker.asArguments()));
    printCommand(
        "If it is the failing one, skip it by adding --execute to:",
        cause.skipCommand(group, broker.asArguments()));
  }

  /** A command stays on one line, so that it can be copied. */
  private void printCommand(String label, @Nullable String command) {
    if (command != null) {
      streams.out().println("  " + label);
      streams.out().println("    " + Escape.of(command));
    }
  }

  private Row row(Cause cause) {
    Row row =
        Row.of("cause")
            .with("group", group)
            .with("cause", cause.kind().label())
            .with("problem", cause.kind().isProblem());
    if (cause.record() != null) {
      row.with("topic", cause.record().topic())
          .with("partition", cause.record().partition())
          .with("offset", cause.record().offset());
    }
    row.with("summary", cause.summary()).with("evidence", String.join(" ", cause.evidence()));
    if (cause.next() != null) {
      row.with("next", cause.next());
    }
    return cause.skips() ? row.with("toSkip", cause.skipCommand(group, broker.asArguments())) : row;
  }
}
