package io.tidelog.health;

import io.tidelog.storage.text.Plural;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.NullMarked;

/** What to do about a node that is missing from its place, by what a survey saw of its process. */
@NullMarked
enum NodeAdvice {
  STOPPED("Start %s, or look for the cause in the log."),
  /** A machine without power is as silent as a process that hangs. */
  HUNG(
      "Check the machine, the network and the disks of %s, which may hang rather than be stopped."),
  /** The controller has not fenced it. */
  UNREACHABLE(
      "The cluster counts on %s, so check that advertised.listeners can be reached from here, also with large packets (MTU), and then the log."),
  MISADDRESSED("Check advertised.listeners of %s, and any name, proxy or load balancer in front."),
  RUNNING(
      "Check the network, the disks and the log of %s, which responded but may be cut off, lag or wait for a disk."),
  /** A dedicated controller, for example. */
  NOT_ASKED("Start %s if stopped, and otherwise check the disks and the log.");

  private final String sentence;

  NodeAdvice(String sentence) {
    this.sentence = sentence;
  }

  /** One sentence for the nodes in each state. */
  static String of(Facts facts, String noun, List<Integer> nodes) {
    Map<NodeAdvice, List<Integer>> byState = new TreeMap<>();
    nodes.forEach(
        id -> byState.computeIfAbsent(stateOf(facts, id), first -> new ArrayList<>()).add(id));
    return byState.entrySet().stream()
        .map(same -> same.getKey().sentence.formatted(Plural.named(noun, same.getValue())))
        .collect(Collectors.joining(" "));
  }

  /** A further sentence about the first node that may never return, if there is one. */
  static String ifGone(Facts facts, List<Integer> nodes) {
    return nodes.stream()
        .filter(id -> !Set.of(RUNNING, UNREACHABLE, MISADDRESSED).contains(stateOf(facts, id)))
        .findFirst()
        .map(id ->
            " If node %1$d has lost its disk, run `tidelog cluster replace-disk %1$d` first. If it is gone for good, check with `tidelog cluster remove-node %1$d` whether the others can do without it."
                .formatted(id))
        .orElse("");
  }

  private static NodeAdvice stateOf(Facts facts, int id) {
    return facts.brokers().stream()
        .filter(broker -> broker.id() == id)
        .map(broker -> stateOf(broker, facts.quorum()))
        .findFirst()
        .orElse(NOT_ASKED);
  }

  private static NodeAdvice stateOf(Facts.Broker broker, Quorum quorum) {
    if (broker.isSilent()) {
      boolean mayRun =
          !broker.isFenced()
              && quorum.state() != Quorum.State.NO_CONTROLLER
              && !quorum.down().contains(broker.id());
      return switch (broker.silence().cause()) {
        case OTHER_NODE -> MISADDRESSED;
        case TIMEOUT ->
            quorum.voters().contains(new Quorum.Voter(broker.id(), true)) ? UNREACHABLE : HUNG;
        case NO_CONNECTION -> mayRun ? UNREACHABLE : STOPPED;
      };
    }
    return broker.report().coverage() == NodeReport.Coverage.NOT_ASKED ? NOT_ASKED : RUNNING;
  }
}
