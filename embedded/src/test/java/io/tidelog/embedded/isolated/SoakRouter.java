package io.tidelog.embedded.isolated;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.utils.Utils;

/** Pipelines requests to leaders and coordinators. An error that clients do not retry fails. */
final class SoakRouter implements AutoCloseable {
  private static final int CONNECTIONS_PER_NODE = 4;
  private static final int COORDINATOR_PARTITIONS = 50;
  private static final int MAX_ATTEMPTS = 500;

  private final SoakNodes nodes;
  private final Map<Integer, List<RawClient>> connections = new HashMap<>();
  private final Map<TopicPartition, Integer> leaders = new HashMap<>();
  private final Map<Errors, Integer> retries = new EnumMap<>(Errors.class);

  /** A request for the leader of a partition. */
  record Call(TopicPartition partition, int version, ApiMessage body) {
    static Call toGroup(String id, int version, ApiMessage body) {
      return new Call(partitionOf(Topic.GROUP_METADATA_TOPIC_NAME, id), version, body);
    }

    static Call toTransaction(String id, int version, ApiMessage body) {
      return new Call(partitionOf(Topic.TRANSACTION_STATE_TOPIC_NAME, id), version, body);
    }

    private static TopicPartition partitionOf(String topic, String key) {
      return new TopicPartition(topic, Utils.abs(key.hashCode()) % COORDINATOR_PARTITIONS);
    }
  }

  SoakRouter(SoakNodes nodes) throws IOException {
    this.nodes = nodes;
    for (int id : nodes.ids()) {
      connections.put(id, new ArrayList<>());
      for (int i = 0; i < CONNECTIONS_PER_NODE; i++) {
        connections.get(id).add(RawClient.connect(nodes.address(id)));
      }
    }
  }

  /** Sends the requests in any order, until each has succeeded. The responses are in order. */
  List<ApiMessage> send(List<Call> calls) throws IOException {
    ApiMessage[] responses = new ApiMessage[calls.size()];
    List<Integer> pending = IntStream.range(0, calls.size()).boxed().toList();
    for (int attempt = 0; !pending.isEmpty(); attempt++) {
      assertThat(attempt)
          .as("attempts of %s, after %s", calls.get(pending.get(0)), retries)
          .isLessThan(MAX_ATTEMPTS);
      if (attempt > 0) {
        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(attempt));
        findLeaders();
      }
      for (int i : pending) {
        connection(calls, i).send(calls.get(i).body, calls.get(i).version);
      }
      List<Integer> failed = new ArrayList<>();
      for (int i : pending) {
        AbstractResponse response = connection(calls, i).receive();
        responses[i] = response.data();
        if (needsRetry(response)) {
          failed.add(i);
        }
      }
      pending = failed;
    }
    return List.of(responses);
  }

  ApiMessage send(Call call) throws IOException {
    return send(List.of(call)).getFirst();
  }

  /** Sends a request whose response takes long on a new connection, which the caller closes. */
  RawClient sendAlone(Call call) throws IOException {
    RawClient connection = RawClient.connect(nodes.address(leaderOf(call)));
    connection.send(call.body, call.version);
    return connection;
  }

  /** Whether the response has a retriable error. Any other error fails the test. */
  boolean needsRetry(AbstractResponse response) {
    boolean hasError = false;
    for (Errors error : response.errorCounts().keySet()) {
      if (error.exception() instanceof RetriableException) {
        retries.merge(error, 1, Integer::sum);
        hasError = true;
      } else if (error != Errors.NONE) {
        throw new AssertionError(response.apiKey().name + " was rejected with " + error);
      }
    }
    return hasError;
  }

  Map<Errors, Integer> retries() {
    return retries;
  }

  private RawClient connection(List<Call> calls, int index) {
    return connections.get(leaderOf(calls.get(index))).get(index % CONNECTIONS_PER_NODE);
  }

  private int leaderOf(Call call) {
    return leaders.getOrDefault(call.partition, 1);
  }

  private void findLeaders() throws IOException {
    var metadata =
        (MetadataResponse)
            connections.get(1).get(0).call(new MetadataRequestData().setTopics(null));
    leaders.clear();
    for (var topic : metadata.topicMetadata()) {
      for (var partition : topic.partitionMetadata()) {
        partition.leaderId.ifPresent(leader -> leaders.put(partition.topicPartition, leader));
      }
    }
  }

  @Override
  public void close() throws IOException {
    for (List<RawClient> ofNode : connections.values()) {
      for (RawClient connection : ofNode) {
        connection.close();
      }
    }
  }
}
