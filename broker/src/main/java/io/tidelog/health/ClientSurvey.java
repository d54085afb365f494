package io.tidelog.health;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.ListPartitionReassignmentsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.jspecify.annotations.NullMarked;

/**
 * The facts as a client observes them: the responses of all brokers, and the metadata of one that
 * is current.
 */
@NullMarked
public final class ClientSurvey {
  /** Also reaches the source, which is the broker that supplies the metadata. */
  public interface Connections extends Survey.Nodes {
    /** The future fails after a timeout. */
    CompletableFuture<AbstractResponse> sendToSource(AbstractRequest.Builder<?> request);

    /** This broker is the source from now on, and passes on the requests for the controller. */
    void changeSource(Facts.Broker to);

    /** By bootstrap address, the responses that have come so far. */
    default Map<String, MetadataResponseData> bootstrapResponses() {
      return Map.of();
    }
  }

  private final Connections connections;
  private final Survey survey;

  public ClientSurvey(Connections connections, Survey survey) {
    this.connections = connections;
    this.survey = survey;
  }

  /**
   * Asks all nodes.
   *
   * @throws CompletionException if the source does not respond
   */
  public Facts take() {
    Facts facts = survey.settled(this::round);
    Views views = facts.views();
    return facts.with(new Views(views.all(), views.outdated(), false, otherClusters(facts)));
  }

  /** Nodes that share a cluster id can still have a quorum each. */
  private List<String> otherClusters(Facts facts) {
    List<Integer> ours = facts.brokers().stream().map(Facts.Broker::id).toList();
    List<String> others = new ArrayList<>();
    for (var response : connections.bootstrapResponses().entrySet()) {
      String clusterId = response.getValue().clusterId();
      List<Integer> theirs =
          response.getValue().brokers().stream().map(one -> one.nodeId()).sorted().toList();
      if (!theirs.isEmpty()
          && (!Objects.equals(clusterId, facts.clusterId())
              || Collections.disjoint(ours, theirs))) {
        others.add(
            "%s belongs to cluster %s with brokers %s; the other rows are about cluster %s with brokers %s"
                .formatted(response.getKey(), clusterId, theirs, facts.clusterId(), ours));
      }
    }
    return others;
  }

  private Facts round(Optional<Facts.Broker> newest) {
    newest.ifPresent(connections::changeSource);
    MetadataResponseData metadata =
        (MetadataResponseData)
            finished(connections.sendToSource(MetadataRequest.Builder.allTopics())).join().data();
    List<Facts.Broker> registered = registered(metadata);
    CompletableFuture<AbstractResponse> configs = askForMinIsr(metadata);
    List<Facts.Partition> led = partitions(metadata, Map.of(), Map.of());
    Facts facts = survey.take(metadata.clusterId(), Facts.withHoldersOf(led, registered), led);
    return new Facts(
        facts.clusterId(),
        facts.brokers(),
        partitions(metadata, minIsr(configs), adding(metadata, facts.quorum())),
        facts.quorum(),
        facts.hanging(),
        facts.views());
  }

  /** Metadata lacks the fenced brokers, and Kafka before 4.0 does not list them at all. */
  private List<Facts.Broker> registered(MetadataResponseData metadata) {
    Map<Integer, Facts.Broker> all = new HashMap<>();
    DescribeClusterRequestData request =
        new DescribeClusterRequestData().setIncludeFencedBrokers(true);
    Optional<DescribeClusterResponseData> described =
        optional(
            connections.sendToSource(new DescribeClusterRequest.Builder(request)),
            DescribeClusterResponseData.class);
    for (var b : described.map(cluster -> List.copyOf(cluster.brokers())).orElse(List.of())) {
      all.put(b.brokerId(), new Facts.Broker(b.brokerId(), b.host(), b.port(), b.rack(), true));
    }
    for (var b : metadata.brokers()) {
      all.put(b.nodeId(), new Facts.Broker(b.nodeId(), b.host(), b.port(), b.rack(), false));
    }
    return List.copyOf(all.values());
  }

  private CompletableFuture<AbstractResponse> askForMinIsr(MetadataResponseData metadata) {
    List<DescribeConfigsResource> replicated =
        metadata.topics().stream()
            .filter(topic -> topic.partitions().stream().anyMatch(p -> p.replicaNodes().size() > 1))
            .map(topic ->
                new DescribeConfigsResource()
                    .setResourceType(ConfigResource.Type.TOPIC.id())
                    .setResourceName(topic.name())
                    .setConfigurationKeys(List.of(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG)))
            .toList();
    return connections.sendToSource(
        new DescribeConfigsRequest.Builder(
            new DescribeConfigsRequestData().setResources(replicated)));
  }

  /** By topic. */
  private Map<String, Integer> minIsr(CompletableFuture<AbstractResponse> response) {
    Map<String, Integer> byTopic = new HashMap<>();
    for (var topic :
        optional(response, DescribeConfigsResponseData.class)
            .map(DescribeConfigsResponseData::results)
            .orElse(List.of())) {
      for (var config : topic.configs()) {
        String value = String.valueOf(config.value()).strip();
        if (config.name().equals(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG)
            && value.matches("\\d{1,9}")) {
          byTopic.put(topic.resourceName(), Integer.valueOf(value));
        }
      }
    }
    return byTopic;
  }

  /** The replicas that reassignments add, by the name of the partition. */
  private Map<String, List<Integer>> adding(MetadataResponseData metadata, Quorum quorum) {
    Map<String, List<Integer>> adding = new HashMap<>();
    if (quorum.state() == Quorum.State.NO_CONTROLLER
        || metadata.topics().stream()
            .flatMap(topic -> topic.partitions().stream())
            .allMatch(one -> one.isrNodes().size() == one.replicaNodes().size())) {
      return adding;
    }
    CompletableFuture<AbstractResponse> response =
        connections.sendToController(
            new ListPartitionReassignmentsRequest.Builder(
                new ListPartitionReassignmentsRequestData().setTopics(null)));
    survey.awaitAll(List.of(), response);
    if (response.isDone() && !response.isCompletedExceptionally()) {
      for (var topic : ((ListPartitionReassignmentsResponseData) response.join().data()).topics()) {
        topic
            .partitions()
            .forEach(
                one -> adding.put(topic.name() + "-" + one.partitionIndex(), one.addingReplicas()));
      }
    }
    return adding;
  }

  private static List<Facts.Partition> partitions(
      MetadataResponseData metadata,
      Map<String, Integer> minIsr,
      Map<String, List<Integer>> adding) {
    List<Facts.Partition> all = new ArrayList<>();
    for (var topic : metadata.topics()) {
      for (var one : topic.partitions()) {
        List<Integer> replicas = new ArrayList<>(one.replicaNodes());
        int assigned = replicas.size();
        List<Integer> added =
            adding.getOrDefault(topic.name() + "-" + one.partitionIndex(), List.of());
        replicas.removeAll(added);
        all.add(
            new Facts.Partition(
                topic.name(),
                one.partitionIndex(),
                one.leaderId(),
                List.copyOf(replicas),
                added,
                one.isrNodes(),
                one.offlineReplicas(),
                assigned == 1 ? 1 : Math.min(assigned, minIsr.getOrDefault(topic.name(), 0))));
      }
    }
    return all;
  }

  private <T> Optional<T> optional(CompletableFuture<AbstractResponse> response, Class<T> type) {
    return Optional.ofNullable(finished(response).exceptionally(failure -> null).join())
        .map(body -> type.cast(body.data()));
  }

  private CompletableFuture<AbstractResponse> finished(
      CompletableFuture<AbstractResponse> response) {
    connections.await(response, Long.MAX_VALUE);
    return response;
  }
}
