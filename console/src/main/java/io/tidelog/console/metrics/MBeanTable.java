package io.tidelog.console.metrics;

import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleFunction;
import java.util.function.LongFunction;
import javax.management.MalformedObjectNameException;
import javax.management.ObjectName;
import org.apache.kafka.common.utils.internals.Sanitizer;

/**
 * The MBean of each metric that Kafka has too. A metric's labels become the further keys of its
 * name. {@code docs/reference/mbeans.md} has the same table.
 */
final class MBeanTable {
  /** By Prometheus name. */
  static final Map<String, Entry> ENTRIES = new MBeanTable().entries();

  static final List<String> GROUP_COUNTS =
      List.of(
          "NumGroups",
          "NumGroupsStable",
          "NumGroupsPreparingRebalance",
          "NumGroupsCompletingRebalance",
          "NumGroupsEmpty",
          "NumGroupsDead",
          "NumOffsets");

  /** Those that {@code /metrics} lacks, by their name in {@link JmxOnlyFamilies}. */
  static final Map<String, Entry> ONLY_IN_JMX = new MBeanTable().onlyInJmx();

  private static final Map<String, String> KEYS = Map.of("operation", "delayedOperation");
  private static final String TOPICS = "kafka.server:type=BrokerTopicMetrics";
  private static final String REPLICAS = "kafka.server:type=ReplicaManager";
  private static final String CONTROLLER = "kafka.controller:type=KafkaController";
  private static final String REQUESTS = "kafka.network:type=RequestMetrics";

  private final Map<String, Entry> entries = new TreeMap<>();

  /**
   * @param name the MBean's name without the labels
   * @param series creates the attributes of one series, which has counted since the given time
   */
  record Entry(String name, LongFunction<Series> series) {
    ObjectName objectName(Labels labels) {
      StringBuilder text = new StringBuilder(name);
      labels.forEach((label, value) ->
          text.append(',')
              .append(KEYS.getOrDefault(label, label))
              .append('=')
              .append(Sanitizer.jmxSanitize(value)));
      try {
        return new ObjectName(text.toString());
      } catch (MalformedObjectNameException e) {
        throw new IllegalArgumentException(e);
      }
    }
  }

  private MBeanTable() {}

  private Map<String, Entry> entries() {
    addTopics();
    addPartitions();
    addReplication();
    addRequests();
    for (String name :
        "ActiveControllerCount GlobalTopicCount OfflinePartitionsCount".split(" ", -1)) {
      gauge(CONTROLLER, name, MBeanTable::integer);
    }
    meter("kafka.controller:type=ControllerStats", "UncleanLeaderElections", "elections");
    gauge("kafka.log:type=LogManager", "OfflineLogDirectoryCount", MBeanTable::integer);
    put(
        "tidelog_fsync_duration_seconds",
        "kafka.log:type=LogFlushStats,name=LogFlushRateAndTimeMs",
        Series.Timer::new);
    for (String way : List.of("read", "write")) {
      put(
          "kafka_server_kafkaserver_linux_disk_" + way + "_bytes",
          "kafka.server:type=KafkaServer,name=linux-disk-" + way + "-bytes",
          since -> new Series.Gauge(MBeanTable::whole));
    }
    return Collections.unmodifiableMap(entries);
  }

  private Map<String, Entry> onlyInJmx() {
    named("kafka.server:type=KafkaServer", "BrokerState", gaugeOf(value -> (byte) value));
    named("kafka.log:type=Log", "LogEndOffset", gaugeOf(MBeanTable::whole));
    put(
        "MinFetchRate",
        "kafka.server:type=ReplicaFetcherManager,name=MinFetchRate,clientId=Replica",
        gaugeOf(Double::valueOf));
    for (String name : GROUP_COUNTS) {
      named("kafka.coordinator.group:type=GroupMetadataManager", name, gaugeOf(MBeanTable::whole));
    }
    for (String name : List.of("LocalTimeMs", "RemoteTimeMs", "ResponseSendTimeMs")) {
      named(REQUESTS, name, Series.Durations::new);
    }
    String sockets = "kafka.server:type=socket-server-metrics";
    put("listener", sockets, Series.Listener::new);
    put("library", sockets, since -> new Series.Gauge("connections", MBeanTable::integer));
    named(
        "kafka.network:type=Acceptor",
        "AcceptorBlockedPercent",
        since -> new Series.Meter("blocked time", TimeUnit.NANOSECONDS, since));
    for (String counted :
        "GlobalPartition PreferredReplicaImbalance ActiveBroker FencedBroker MetadataError"
            .split(" ", -1)) {
      named(CONTROLLER, counted + "Count", gaugeOf(MBeanTable::integer));
    }
    named(CONTROLLER, "LastAppliedRecordLagMs", gaugeOf(MBeanTable::whole));
    for (String name : List.of("EventQueueTimeMs", "EventQueueProcessingTimeMs")) {
      named("kafka.controller:type=ControllerEventManager", name, Series.Durations::new);
    }
    return Collections.unmodifiableMap(entries);
  }

  private static LongFunction<Series> gaugeOf(DoubleFunction<Number> asKafka) {
    return since -> new Series.Gauge(asKafka);
  }

  private void named(String type, String name, LongFunction<Series> series) {
    put(name, type + ",name=" + name, series);
  }

  private void addTopics() {
    for (String name :
        "BytesIn BytesOut BytesRejected RemoteCopyBytes RemoteFetchBytes".split(" ", -1)) {
      meter(TOPICS, name, "bytes");
    }
    meter(TOPICS, "MessagesIn", "messages");
    for (String api : "Produce Fetch".split(" ", -1)) {
      meter(TOPICS, "Total" + api + "Requests", "requests");
      meter(TOPICS, "Failed" + api + "Requests", "requests");
    }
    for (String task :
        "RemoteCopy RemoteFetch RemoteDelete BuildRemoteLogAuxState".split(" ", -1)) {
      meter(TOPICS, task + "Requests", "requests");
      meter(TOPICS, task + "Errors", "requests");
    }
    for (String task : "RemoteCopy RemoteDelete".split(" ", -1)) {
      gauge(TOPICS, task + "LagBytes", MBeanTable::whole);
      gauge(TOPICS, task + "LagSegments", MBeanTable::whole);
    }
    for (String name : "SizeBytes MetadataCount SizeComputationTime".split(" ", -1)) {
      gauge(TOPICS, "RemoteLog" + name, MBeanTable::whole);
    }
  }

  private void addPartitions() {
    gauge("kafka.log:type=Log", "Size", MBeanTable::whole);
    gauge("kafka.log:type=Log", "NumLogSegments", MBeanTable::integer);
    put(
        "kafka_topic_partition_oldest_offset",
        "kafka.log:type=Log,name=LogStartOffset",
        since -> new Series.Gauge(MBeanTable::whole));
    for (String name :
        "ReplicasCount InSyncReplicasCount UnderReplicated UnderMinIsr AtMinIsr".split(" ", -1)) {
      gauge("kafka.cluster:type=Partition", name, MBeanTable::integer);
    }
    gauge("kafka.cluster:type=Partition", "LastStableOffsetLag", MBeanTable::whole);
  }

  private void addReplication() {
    for (String name : "PartitionCount LeaderCount UnderReplicatedPartitions".split(" ", -1)) {
      gauge(REPLICAS, name, MBeanTable::integer);
    }
    for (String name :
        "UnderMinIsrPartitionCount AtMinIsrPartitionCount ReassigningPartitions".split(" ", -1)) {
      gauge(REPLICAS, name, MBeanTable::integer);
    }
    meter(REPLICAS, "IsrShrinks", "shrinks");
    meter(REPLICAS, "IsrExpands", "expands");
    for (String name : "MaxLag FailedPartitionsCount".split(" ", -1)) {
      String type = "kafka.server:type=ReplicaFetcherManager";
      put(
          prometheusName(type, name),
          type + ",name=" + name + ",clientId=Replica",
          since -> new Series.Gauge(MBeanTable::whole));
    }
  }

  private void addRequests() {
    meter(REQUESTS, "Requests", "requests");
    meter(REQUESTS, "Errors", "requests");
    put(
        "tidelog_fetch_requests_total",
        REQUESTS + ",name=RequestsPerSec",
        since -> new Series.Meter("requests", since));
    for (String name :
        "tidelog_request_duration_seconds tidelog_fetch_duration_seconds".split(" ", -1)) {
      put(name, REQUESTS + ",name=TotalTimeMs", Series.Durations::new);
    }
    put(
        "tidelog_worker_tasks_queued",
        "kafka.network:type=RequestChannel,name=RequestQueueSize",
        since -> new Series.Gauge(MBeanTable::integer));
    gauge("kafka.server:type=DelayedOperationPurgatory", "PurgatorySize", MBeanTable::integer);
    String sessions = "kafka.server:type=FetchSessionCache";
    gauge(sessions, "NumIncrementalFetchSessions", MBeanTable::integer);
    meter(sessions, "IncrementalFetchSessionEvictions", "evictions");
    put(
        "kafka_network_socketserver_networkprocessoravgidle_percent",
        "kafka.network:type=SocketServer,name=NetworkProcessorAvgIdlePercent",
        since -> new Series.Gauge(Double::valueOf));
    put(
        "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
        "kafka.server:type=KafkaRequestHandlerPool,name=RequestHandlerAvgIdlePercent",
        Series.Share::new);
  }

  private static Number integer(double value) {
    return (int) value;
  }

  private static Number whole(double value) {
    return (long) value;
  }

  private void gauge(String type, String name, DoubleFunction<Number> asKafka) {
    put(prometheusName(type, name), type + ",name=" + name, since -> new Series.Gauge(asKafka));
  }

  private void meter(String type, String name, String events) {
    put(
        prometheusName(type, name) + "_total",
        type + ",name=" + name + "PerSec",
        since -> new Series.Meter(events, since));
  }

  /** As Strimzi's rules form it. */
  private static String prometheusName(String type, String name) {
    return (type.replace('.', '_').replace(":type=", "_") + "_" + name).toLowerCase(Locale.ROOT);
  }

  private void put(String prometheusName, String name, LongFunction<Series> series) {
    entries.put(prometheusName, new Entry(name, series));
  }
}
