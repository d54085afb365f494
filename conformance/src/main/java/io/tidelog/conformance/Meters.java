package io.tidelog.conformance;

import com.yammer.metrics.core.Meter;
import com.yammer.metrics.core.MetricName;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

/**
 * Stands between the tests and Kafka's in-process registry of meters, which Tidelog does not use.
 */
public final class Meters {
  private Meters() {}

  /** Called when anything asks for the registry. */
  public static void requested() {
    StackWalker.StackFrame caller =
        StackWalker.getInstance().walk(frames -> frames.skip(2).findFirst()).orElseThrow();
    if (caller.getClassName().endsWith(".UncleanLeaderElectionTest")) {
      copyUncleanElections();
    } else if (caller.getClassName().contains("Test")
        && !caller.getMethodName().contains("clear")) {
      throw new NeedsInternals("KafkaYammerMetrics");
    }
  }

  private static void copyUncleanElections() {
    MetricName name =
        new MetricName("kafka.controller", "ControllerStats", "UncleanLeaderElectionsPerSec");
    Meter meter =
        KafkaYammerMetrics.defaultRegistry().newMeter(name, "elections", TimeUnit.SECONDS);
    meter.mark(Nodes.all().stream().mapToLong(Node::uncleanElections).sum() - meter.count());
  }
}
