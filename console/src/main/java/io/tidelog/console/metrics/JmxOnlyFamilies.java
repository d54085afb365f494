package io.tidelog.console.metrics;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.metrics.BrokerMetrics;
import io.tidelog.metrics.ControllerMetrics;
import io.tidelog.metrics.FetcherGauges;
import io.tidelog.metrics.GroupGauges;
import io.tidelog.metrics.ListenerStats;
import io.tidelog.metrics.PhaseStats;
import io.tidelog.net.RequestPhases;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.BrokerState;
import org.apache.kafka.metadata.PartitionRegistration;
import org.jspecify.annotations.NullMarked;

/** The values of {@link MBeanTable#ONLY_IN_JMX}, which Kafka's JMX dashboards query. */
@NullMarked
record JmxOnlyFamilies(MBeanExposition out) {
  /** Clients choose these names. */
  private static final int MAX_LIBRARIES = 100;

  private static final String OFFSETS_TOPIC =
      org.apache.kafka.common.internals.Topic.GROUP_METADATA_TOPIC_NAME;

  private record Library(String name, String version, String listener) {}

  void writeBroker(BrokerInternals broker) throws IOException {
    CombinedNode node = broker.node();
    BrokerMetrics metrics = broker.components().metrics();
    BrokerState state =
        switch (metrics.phase()) {
          case STARTING -> BrokerState.STARTING;
          case RUNNING -> BrokerState.RUNNING;
          case SHUTTING_DOWN -> BrokerState.SHUTTING_DOWN;
        };
    out.gauge("BrokerState", "3 while the broker runs.", state.value());
    out.gauge(
        "MinFetchRate",
        "Responses per second of the slowest replica fetcher.",
        node.features().find(FetcherGauges.class).map(FetcherGauges::minFetchRate).orElse(0.0));
    if (node.cluster().isPresent()) {
      writeCluster(node.cache().image());
    } else { // A single node does not register itself.
      writePartitions(node.cache().image());
      writeBrokers(1, 0);
    }
    writeEndOffsets(node);
    writeGroups(node);
    writeConnections(metrics.listeners(), broker.connections());
    writeRequestPhases(metrics);
  }

  private void writeRequestPhases(BrokerMetrics metrics) {
    List<Row<PhaseStats>> rows = new ArrayList<>();
    for (RequestPhases.Kind kind : RequestPhases.Kind.values()) {
      rows.add(new Row<>(Labels.of("request", kind.metricName), metrics.requestPhases(kind)));
    }
    PhaseStats fetches =
        metrics
            .requestPhases(RequestPhases.Kind.FETCH_CONSUMER)
            .plus(metrics.requestPhases(RequestPhases.Kind.FETCH_FOLLOWER));
    rows.add(new Row<>(Labels.of("request", "Fetch"), fetches));
    out.histogram("LocalTimeMs", "Time on this broker and its disks.", rows, PhaseStats::local);
    out.histogram(
        "RemoteTimeMs", "Time spent waiting for replicas or records.", rows, PhaseStats::remote);
    out.histogram("ResponseSendTimeMs", "Time spent sending the response.", rows, PhaseStats::send);
  }

  /** Only the leader has them, like the start offsets from which dashboards subtract them. */
  private void writeEndOffsets(CombinedNode node) {
    List<Row<Partition>> led = new ArrayList<>();
    for (Topic topic : node.cache().all()) {
      Labels labels = Labels.of("topic", topic.name());
      for (Partition partition : topic.ledPartitions()) {
        led.add(new Row<>(labels.add("partition", Integer.toString(partition.index())), partition));
      }
    }
    out.gauge("LogEndOffset", "The log end offset.", led, one -> (double) one.log().view().end());
  }

  /** The coordinator starts on first use. Until then, the counts are known only without records. */
  private void writeGroups(CombinedNode node) throws IOException {
    Optional<Map<String, Number>> counts =
        node.features().find(GroupGauges.class).map(GroupGauges::counts);
    if (counts.isPresent()
        || node.cache().find(OFFSETS_TOPIC).stream()
            .flatMap(topic -> topic.ledPartitions().stream())
            .allMatch(partition -> partition.log().view().end() == 0)) {
      for (String name : MBeanTable.GROUP_COUNTS) {
        out.gauge(
            name,
            "Counted by the group coordinator.",
            counts.orElse(Map.of()).getOrDefault(name, 0).doubleValue());
      }
    }
  }

  private void writeConnections(List<ListenerStats> listeners, ConnectionQuotas connections) {
    out.listeners(
        "listener",
        "The connections of a listener.",
        Exposition.rows(listeners, listener -> withListener(Labels.EMPTY, listener.name())));
    out.counter(
        "AcceptorBlockedPercent",
        "The time for which a limit has kept a listener from accepting connections.",
        Exposition.rows(
            List.copyOf(connections.blockedNanos().entrySet()),
            one -> Labels.of("listener", one.getKey())),
        one -> one.getValue().doubleValue());
    Set<String> names = listeners.stream().map(ListenerStats::name).collect(Collectors.toSet());
    List<Map.Entry<Library, Long>> libraries =
        connections.peers().stream()
            .filter(peer -> names.contains(peer.listenerName()))
            .map(peer ->
                new Library(
                    peer.software().softwareName(),
                    peer.software().softwareVersion(),
                    peer.listenerName()))
            .collect(Collectors.groupingBy(library -> library, Collectors.counting()))
            .entrySet()
            .stream()
            .sorted(Map.Entry.<Library, Long>comparingByValue().reversed())
            .limit(MAX_LIBRARIES)
            .toList();
    out.gauge(
        "library",
        "The open connections of a client library.",
        Exposition.rows(
            libraries,
            one ->
                withListener(
                    Labels.of("clientSoftwareName", one.getKey().name)
                        .add("clientSoftwareVersion", one.getKey().version),
                    one.getKey().listener)),
        one -> one.getValue().doubleValue());
  }

  /** Dashboards need a processor, and sum over them. The first stands for all event loops. */
  private static Labels withListener(Labels first, String listener) {
    return first.add("listener", listener).add("networkProcessor", "0");
  }

  void writeCluster(MetadataImage image) throws IOException {
    writePartitions(image);
    var brokers = image.cluster().brokers().values();
    int fenced = (int) brokers.stream().filter(BrokerRegistration::fenced).count();
    writeBrokers(brokers.size() - fenced, fenced);
  }

  private void writePartitions(MetadataImage image) throws IOException {
    int partitions = 0;
    int imbalanced = 0;
    for (var topic : image.topics().topicsById().values()) {
      for (PartitionRegistration partition : topic.partitions().values()) {
        partitions++;
        imbalanced += partition.hasPreferredLeader() ? 0 : 1;
      }
    }
    out.gauge("GlobalPartitionCount", "Partitions, including internal ones.", partitions);
    out.gauge(
        "PreferredReplicaImbalanceCount",
        "Partitions whose first replica does not lead.",
        imbalanced);
  }

  private void writeBrokers(int active, int fenced) throws IOException {
    out.gauge("ActiveBrokerCount", "Brokers that are not fenced.", active);
    out.gauge("FencedBrokerCount", "Brokers that are fenced.", fenced);
  }

  void writeController(ControllerMetrics controller) throws IOException {
    List<Row<ControllerMetrics>> row = List.of(new Row<>(Labels.EMPTY, controller));
    out.gauge(
        "MetadataErrorCount",
        "Faults that the controller has survived.",
        (double) controller.errors());
    out.gauge(
        "LastAppliedRecordLagMs",
        "The age of the last metadata record that the controller has applied.",
        (double) controller.lagMs());
    out.histogram("EventQueueTimeMs", "How long events wait.", row, ControllerMetrics::queueTimes);
    out.histogram(
        "EventQueueProcessingTimeMs",
        "How long events take.",
        row,
        ControllerMetrics::processingTimes);
  }
}
