package io.tidelog.console.metrics;

import io.tidelog.broker.Broker;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.metrics.ControllerMetrics;
import io.tidelog.metrics.QuorumMetrics;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import javax.management.MBeanServer;
import javax.management.MalformedObjectNameException;
import javax.management.ObjectName;
import org.apache.kafka.common.metrics.JmxReporter;
import org.apache.kafka.common.metrics.KafkaMetricsContext;
import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;

/** Shows a node's metrics in the JVM's MBean server, under Kafka's names. */
public final class MBeans implements AutoCloseable {
  /** Kafka's meters tick as often. New topics get their MBeans within this time. */
  private static final long PERIOD_SECONDS = 5;

  /** An MBean takes about a KiB, and all of them may take an eighth of the heap. */
  private static final long HEAP_PER_BEAN = 8 << 10;

  private final MBeanServer server = ManagementFactory.getPlatformMBeanServer();
  private final MBeanExposition beans;
  private final Map<ObjectName, Map<String, Object>> appInfo;
  private final Optional<QuorumMetrics> quorum;
  private final JmxReporter raft = new JmxReporter();
  private final ScheduledExecutorService sampler =
      Executors.newSingleThreadScheduledExecutor(work -> {
        Thread thread = new Thread(work, "tidelog-mbeans");
        thread.setDaemon(true);
        return thread;
      });

  /**
   * Registers the MBeans, and keeps them up to date.
   *
   * @param version Tidelog's
   */
  public MBeans(Broker node, int nodeId, String version) {
    quorum = node.quorum();
    MBeanExposition.Source source =
        node.isBroker() ? ofBroker(node.internals()) : this::writeController;
    int maxTopicBeans =
        (int) Math.min(Integer.MAX_VALUE, Runtime.getRuntime().maxMemory() / HEAP_PER_BEAN);
    beans = new MBeanExposition(server, source, System::nanoTime, maxTopicBeans);
    beans.sample();
    appInfo = appInfo(nodeId, "tidelog-" + version);
    appInfo.forEach((name, values) ->
        MBeanExposition.register(
            server,
            name,
            new ReadOnlyBean(ReadOnlyBean.describe("The version.", values), () -> values)));
    raft.configure(Map.of(JmxReporter.INCLUDE_CONFIG, "kafka\\.server:type=raft-metrics"));
    raft.contextChange(new KafkaMetricsContext("kafka.server"));
    quorum.ifPresent(metrics -> metrics.ofKafka().addReporter(raft));
    var unused =
        sampler.scheduleWithFixedDelay(
            beans::sample, PERIOD_SECONDS, PERIOD_SECONDS, TimeUnit.SECONDS);
  }

  /** Kafka's Raft log registers a broker's MBeans, which would count only that log. */
  public static void hideThoseOfMetadataLog() {
    KafkaYammerMetrics.INSTANCE.configure(Map.of(JmxReporter.EXCLUDE_CONFIG, "kafka\\..*"));
  }

  private MBeanExposition.Source ofBroker(BrokerInternals broker) {
    broker.components().metrics().timeRequestPhases();
    KafkaFamilies families = new KafkaFamilies(broker.components().monitor());
    ProcessFamilies process = new ProcessFamilies(broker.around().disk());
    return out -> {
      families.write(out);
      process.writeDiskBytes(out);
      JmxOnlyFamilies more = new JmxOnlyFamilies(out);
      more.writeBroker(broker);
      if (controller().isPresent()) {
        more.writeController(controller().get());
      }
    };
  }

  private Optional<ControllerMetrics> controller() {
    return quorum.flatMap(QuorumMetrics::controller);
  }

  private void writeController(MBeanExposition out) throws IOException {
    if (quorum.isPresent()) {
      new QuorumFamilies(out, quorum.get()).writeAsController();
    }
    if (controller().isPresent()) {
      MetadataImage image = controller().get().image();
      QuorumFamilies.writeTopicCount(out, image.topics().topicsById().size());
      JmxOnlyFamilies more = new JmxOnlyFamilies(out);
      more.writeCluster(image);
      more.writeController(controller().get());
    }
  }

  /** Tools choose their requests by the version, so it is that of Kafka's protocol. */
  private static Map<ObjectName, Map<String, Object>> appInfo(int nodeId, String commit) {
    String version = AppInfoParser.getVersion();
    long startMs = ManagementFactory.getRuntimeMXBean().getStartTime();
    try {
      return Map.of(
          new ObjectName("kafka.server:type=app-info"),
          Map.of("version", version, "commit-id", commit, "start-time-ms", startMs),
          new ObjectName("kafka.server:type=app-info,id=" + nodeId),
          Map.of("Version", version, "CommitId", commit, "StartTimeMs", startMs));
    } catch (MalformedObjectNameException e) {
      throw new IllegalArgumentException(e);
    }
  }

  @Override
  public void close() {
    sampler.shutdown();
    beans.close();
    appInfo.keySet().forEach(name -> MBeanExposition.unregister(server, name));
    quorum.ifPresent(metrics -> metrics.ofKafka().removeReporter(raft));
  }
}
