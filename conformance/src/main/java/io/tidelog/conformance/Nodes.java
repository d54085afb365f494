package io.tidelog.conformance;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import kafka.server.SharedServer;

/** The nodes of the running case. Thread-safe. */
final class Nodes {
  private static final List<Node> ALL = new CopyOnWriteArrayList<>();

  /** Whether a broker and its separate controller run as one single node. */
  static volatile boolean merges;

  private Nodes() {}

  /** The two servers of a combined node have one {@code SharedServer}. */
  static synchronized Node of(SharedServer shared) {
    for (Node node : ALL) {
      if (node.shared().equals(shared)) {
        return node;
      }
    }
    Node node = new Node(shared);
    ALL.add(node);
    return node;
  }

  static List<Node> all() {
    return List.copyOf(ALL);
  }

  static List<Node> running() {
    return ALL.stream().filter(Node::isRunning).toList();
  }

  /** A restart with other settings makes a new node with the same id. */
  static Node newest(Predicate<Node> role) {
    return ALL.stream().filter(role).reduce((older, newer) -> newer).orElseThrow();
  }

  private static long count(Predicate<Node> role) {
    return ALL.stream().filter(role).map(Node::id).distinct().count();
  }

  /** Whether the case has one broker and one controller, and asks for no replication. */
  static boolean fitSingleNode() {
    return count(Node::isBroker) == 1
        && count(Node::isController) == 1
        && ALL.stream().allMatch(node -> NodeSettings.fitSingleNode(node.config()));
  }

  static Mode mode() {
    if (ALL.isEmpty()) {
      return Mode.NONE;
    }
    return merges || (fitSingleNode() && count(node -> true) == 1) ? Mode.SINGLE : Mode.CLUSTER;
  }

  /** Stops and forgets all other nodes, since a failed case may leave some running. */
  static void retain(List<Node> kept) {
    for (Node node : ALL) {
      if (!kept.contains(node)) {
        node.stop(false);
        ALL.remove(node);
      }
    }
  }
}
