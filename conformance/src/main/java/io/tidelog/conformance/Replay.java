package io.tidelog.conformance;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/**
 * Some tests make a change through one broker and at once expect it of another, which Kafka does
 * not promise. They wait here for the replay. A broker that stays behind is left for the test to
 * find.
 */
public final class Replay {
  private static final Duration LIMIT = Duration.ofSeconds(1);

  /** They describe a topic once, right after an election or after its automatic creation. */
  private static final Set<String> HASTY_TESTS =
      Set.of(
          "org.apache.kafka.tools.LeaderElectionCommandTest",
          "org.apache.kafka.clients.admin.RackAwareAutoTopicCreationTest");

  private Replay() {}

  /** Nothing but the duration of a shutdown lets the other brokers replay the handover. */
  static void afterShutdownOf(Node stopped) {
    if (stopped.isBroker()) {
      await(stopped.image().offset());
    }
  }

  /** Runs before an admin client describes topics. */
  public static void beforeDescribe() {
    if (StackWalker.getInstance()
        .walk(frames -> frames.anyMatch(frame -> HASTY_TESTS.contains(frame.getClassName())))) {
      Nodes.running().stream()
          .mapToLong(node -> new QuorumStub(node).endOffset().offset() - 1)
          .max()
          .ifPresent(Replay::await);
    }
  }

  private static void await(long offset) {
    long deadlineNs = System.nanoTime() + LIMIT.toNanos();
    while (System.nanoTime() - deadlineNs < 0
        && Nodes.running().stream()
            .anyMatch(node -> node.isBroker() && node.image().offset() < offset)) {
      LockSupport.parkNanos(Duration.ofMillis(2).toNanos());
    }
  }
}
