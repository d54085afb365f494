package io.tidelog.console.backend;

import io.tidelog.console.http.HttpException;
import io.tidelog.controller.ClusterControl;
import io.tidelog.inspect.InternalRecords;
import io.tidelog.metrics.snapshot.RemoteOffsets;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.requests.ProduceRequest;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.ClusterImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.ControllerRegistration;

/**
 * The nodes of this broker's cluster. Requests go to them as this node, so the caller checks the
 * user's ACLs. Thread-safe.
 */
public final class Peers {
  private final MetadataCache cache;
  private final ClusterControl control;

  /**
   * A registered broker, controller or both.
   *
   * @param state a broker's: unfenced, fenced or stopping; null for a dedicated controller
   */
  public record Node(
      int id, List<String> roles, String state, String rack, List<String> listeners) {}

  Peers(MetadataCache cache, ClusterControl control) {
    this.cache = cache;
    this.control = control;
  }

  public int nodeId() {
    return cache.node().nodeId();
  }

  public OptionalInt activeController() {
    return control.activeController();
  }

  /** By id. */
  public List<Node> nodes() {
    ClusterImage image = cache.image().cluster();
    Set<Integer> ids = new TreeSet<>(image.brokers().keySet());
    ids.addAll(image.controllers().keySet());
    return ids.stream().map(id -> node(id, image.broker(id), image.controllers().get(id))).toList();
  }

  private static Node node(int id, BrokerRegistration broker, ControllerRegistration controller) {
    List<String> roles = new ArrayList<>();
    List<String> listeners = new ArrayList<>();
    String state = null;
    if (broker != null) {
      roles.add("broker");
      listeners.addAll(addresses(broker.listeners()));
      state = broker.fenced() ? "fenced" : broker.inControlledShutdown() ? "stopping" : "unfenced";
    }
    if (controller != null) {
      roles.add("controller");
      listeners.addAll(addresses(controller.listeners()));
    }
    return new Node(
        id, roles, state, broker == null ? null : broker.rack().orElse(null), listeners);
  }

  private static List<String> addresses(Map<String, Endpoint> listeners) {
    return listeners.entrySet().stream()
        .map(
            one ->
                one.getKey()
                    + "://"
                    + Utils.formatAddress(one.getValue().host(), one.getValue().port()))
        .sorted()
        .toList();
  }

  /** Whether this broker is registered and not fenced. */
  public boolean isAlive(int brokerId) {
    BrokerRegistration broker = cache.image().cluster().broker(brokerId);
    return broker != null && !broker.fenced();
  }

  /**
   * The log end offsets of the replicas, by partition and broker id. A leader knows those of its
   * followers from their last fetch. Other replicas are asked, and are absent if they do not
   * respond within a second.
   */
  public Map<Integer, Map<Integer, Long>> logEnds(String topic, Collection<Integer> indexes) {
    Map<Integer, Map<Integer, Long>> ends = new HashMap<>();
    Map<Integer, List<TopicPartition>> remote = new HashMap<>();
    for (int index : indexes) {
      Map<Integer, Long> known = new HashMap<>();
      ends.put(index, known);
      Partition partition = partition(topic, index).orElse(null);
      if (partition == null) {
        continue;
      }
      partition.followers().stream()
          .filter(follower -> follower.endOffset() >= 0)
          .forEach(follower -> known.put(follower.replicaId(), follower.endOffset()));
      if (partition.isLocal()) {
        known.put(nodeId(), partition.log().view().end());
      }
      for (int id : partition.state().replicas) {
        if (!known.containsKey(id) && id != nodeId() && isAlive(id)) {
          remote
              .computeIfAbsent(id, first -> new ArrayList<>())
              .add(new TopicPartition(topic, index));
        }
      }
    }
    try {
      RemoteOffsets.logEnds(control, remote)
          .forEach(
              (id, found) -> found.forEach((name, end) -> ends.get(name.partition()).put(id, end)));
    } catch (InterruptedException e) {
      throw interrupted();
    }
    return ends;
  }

  /** The leader of a partition, if that is another broker. */
  Optional<Integer> otherLeader(String topic, int index) {
    return partition(topic, index)
        .map(partition -> partition.state().leader)
        .filter(leader -> leader >= 0 && leader != nodeId());
  }

  /** The coordinator of a group, if that is another broker. */
  Optional<Integer> otherCoordinator(String groupId) {
    return cache
        .find(InternalRecords.OFFSETS)
        .flatMap(
            topic ->
                otherLeader(topic.name(), Utils.abs(groupId.hashCode()) % topic.partitionCount()));
  }

  private Optional<Partition> partition(String topic, int index) {
    return cache.find(topic).flatMap(found -> found.partition(index));
  }

  ProduceResponseData produce(int leader, ProduceRequestData request, short version) {
    try {
      return (ProduceResponseData)
          control
              .sendToBroker(leader, new ProduceRequest.Builder(version, version, request))
              .get(BrokerClient.TIMEOUT_MS, TimeUnit.MILLISECONDS)
              .data();
    } catch (ExecutionException | TimeoutException e) {
      throw HttpException.unavailable(
          "The leader, broker %d, did not respond. The record may still be written."
              .formatted(leader));
    } catch (InterruptedException e) {
      throw interrupted();
    }
  }

  private static HttpException interrupted() {
    Thread.currentThread().interrupt();
    return HttpException.unavailable("The console is shutting down.");
  }
}
