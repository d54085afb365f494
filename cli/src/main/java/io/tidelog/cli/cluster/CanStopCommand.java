package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog cluster can-stop}. */
@Command(
    name = "can-stop",
    description = {
      "Check whether nodes can be stopped now without an outage.",
      "",
      "The exit code is 0 if the quorum keeps its majority and every partition keeps"
          + " min.insync.replicas. It is 1 if not, or if that cannot be determined.",
      ""
    },
    footer = {"", "Example:", "  tidelog cluster can-stop 2 --wait 600"})
final class CanStopCommand implements Callable<Integer> {
  private final Streams streams;

  @Parameters(
      arity = "1..*",
      paramLabel = "NODE",
      description = "The ids of the nodes that would be down together.")
  private Set<Integer> nodes;

  @Option(
      names = "--wait",
      paramLabel = "SECONDS",
      defaultValue = "0",
      description = "How long to wait for it to become safe (default: ${DEFAULT-VALUE}).")
  private int waitSeconds;

  @Option(
      names = "--accept-downtime",
      description =
          "Accept the outages that no waiting can avoid: those of partitions with too few replicas,"
              + " and of a quorum with too few voters.")
  private boolean acceptsDowntime;

  @Option(
      names = "--no-wait-for-stopped",
      description =
          "End the wait when another broker has stopped, as in the shutdown of a whole cluster.")
  private boolean endsAtStoppedPeer;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  private List<Risk> risks = List.of();

  /** The brokers, and those of the nodes, that were down at the last look. */
  private List<Integer> down = List.of();

  private boolean hasStoppedPeer;

  CanStopCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    if (waitSeconds < 0) {
      throw CommandException.usage("--wait is " + waitSeconds + ", expected at least 0.");
    }
    Output output = format.open(streams);
    Polling.until(waitSeconds, () -> isDecided(output));
    boolean isSafe = risks.stream().allMatch(this::isAccepted);
    output.table(
        risks.stream()
            .map(risk ->
                Row.of("risk")
                    .with("reason", risk.reason())
                    .with("accepted", isAccepted(risk))
                    .with("detail", risk.detail()))
            .toList());
    down.forEach(id -> output.note("Node " + id + " is already down, or cut off from the quorum."));
    String subject = nodes.size() == 1 ? "Node " + nodes.iterator().next() : "Nodes " + ids();
    output.result(
        Row.of("verdict").with("nodes", ids()).with("status", isSafe ? "safe" : "unsafe"),
        subject + (isSafe ? " can be stopped now." : " cannot be stopped safely now."));
    return isSafe ? ExitCode.OK : ExitCode.FAILED;
  }

  private List<Integer> ids() {
    return List.copyOf(new TreeSet<>(nodes));
  }

  private boolean isAccepted(Risk risk) {
    return acceptsDowntime && risk.isByDesign();
  }

  /** Waiting does not help against a risk by design. */
  private boolean isDecided(Output output) {
    List<String> before = reasons();
    risks = assess();
    List<Risk> open = risks.stream().filter(risk -> !isAccepted(risk)).toList();
    boolean isDecided =
        open.isEmpty()
            || open.stream().anyMatch(Risk::isByDesign)
            || (endsAtStoppedPeer && hasStoppedPeer);
    if (!isDecided && waitSeconds > 0 && !before.equals(reasons())) {
      output.note("Waiting: " + Risk.details(open));
      streams.out().flush();
    }
    return isDecided;
  }

  private List<String> reasons() {
    return risks.stream().map(Risk::reason).toList();
  }

  /** Connects anew, because the only known broker may be the one that is restarting. */
  private List<Risk> assess() {
    down = List.of();
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Membership cluster = Membership.read(admin, broker);
      nodes.forEach(cluster::requireMember);
      hasStoppedPeer = !nodes.containsAll(cluster.stopped());
      Safety safety = cluster.safety();
      // Without a quorum, nothing is known about who is up.
      if (!safety.voters().isEmpty()) {
        down =
            Stream.concat(nodes.stream().filter(cluster::isMember), cluster.brokers().stream())
                .filter(id ->
                    !(cluster.brokers().contains(id) ? safety.upBrokers() : safety.upVoters())
                        .contains(id))
                .distinct()
                .sorted()
                .toList();
      }
      return safety.ofStopping(nodes);
    } catch (CommandException e) {
      if (e.exitCode() == ExitCode.USAGE) {
        throw e;
      }
      return List.of(Risk.unknown(e.getMessage()));
    }
  }
}
