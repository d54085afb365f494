package io.tidelog.console.backend;

import io.tidelog.controller.ClusterControl;
import io.tidelog.http.HttpException;
import io.tidelog.http.User;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Partition;
import io.tidelog.replica.Topic;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.metadata.BrokerRegistration;

/**
 * Sends Kafka requests to brokers for one HTTP request, and remembers the brokers that failed it.
 * This broker gets them as the user. The others get them as this node, after {@link NodeAccess} has
 * checked the user. The console has no other way to reach them. Not thread-safe.
 */
final class Nodes {
  /** The wait for what a broker has in memory. */
  static final long QUERY_MS = 1_000;

  /** The wait for what may need its disk. Ask only a broker that has just responded to a query. */
  static final long READ_MS = 5_000;

  private final MetadataCache cache;
  private final Optional<ClusterControl> control;
  private final BrokerClient client;
  private final User user;
  private final Map<Integer, Missing> missing = new TreeMap<>();

  /** These are not asked again, so that each delays the HTTP request only once. */
  private final Set<Integer> silent = new HashSet<>();

  /** By broker id. Network threads write it. */
  private final Map<Integer, Long> lastResponseNanos = new ConcurrentHashMap<>();

  Nodes(CombinedNode node, BrokerClient client, User user) {
    this.cache = node.cache();
    this.control = node.cluster();
    this.client = client;
    this.user = user;
  }

  MetadataCache cache() {
    return cache;
  }

  int self() {
    return cache.node().nodeId();
  }

  /** Whether this broker is registered and not fenced. */
  static boolean isAlive(MetadataCache cache, int brokerId) {
    BrokerRegistration broker = cache.image().cluster().broker(brokerId);
    return broker != null && !broker.fenced();
  }

  // ---- Whom to ask

  Optional<Partition> partition(TopicPartition name) {
    return cache.find(name.topic()).flatMap(topic -> topic.partition(name.partition()));
  }

  /** Empty if the partition does not exist, or has no leader. Its replicas are then missing. */
  Optional<Integer> leader(TopicPartition name) {
    return partition(name).flatMap(this::leader);
  }

  private Optional<Integer> leader(Partition partition) {
    if (control.isEmpty()) {
      return Optional.of(self());
    }
    if (partition.state().leader >= 0) {
      return Optional.of(partition.state().leader);
    }
    int[] replicas = partition.state().replicas;
    int[] fenced = Arrays.stream(replicas).filter(id -> !isAlive(cache, id)).toArray();
    for (int id : fenced.length > 0 ? fenced : replicas) {
      fail(
          id,
          fenced.length > 0
              ? "is fenced, and some of its partitions have no leader"
              : "has partitions without a leader");
    }
    return Optional.empty();
  }

  /** The brokers that lead a partition of this topic. */
  List<Integer> leaders(Topic topic) {
    return topic.partitions().stream().flatMap(one -> leader(one).stream()).distinct().toList();
  }

  /** The partition of an internal topic whose leader coordinates this group or transactional id. */
  TopicPartition statePartition(String topic, String id) {
    int count = cache.find(topic).map(Topic::partitionCount).orElse(1);
    return new TopicPartition(topic, Utils.abs(id.hashCode()) % count);
  }

  /** Divides items by the leader of their partition. Leaves out those that have none. */
  <T> Map<Integer, List<T>> byLeader(Collection<T> items, Function<T, TopicPartition> partitionOf) {
    Map<Integer, List<T>> divided = new TreeMap<>();
    for (T item : items) {
      leader(partitionOf.apply(item))
          .ifPresent(id -> divided.computeIfAbsent(id, first -> new ArrayList<>()).add(item));
    }
    return divided;
  }

  // ---- Asking

  /** Requests that are on their way at the same time. */
  final class Round {
    private final long timeoutMs;
    private final List<Runnable> waits = new ArrayList<>();

    private Round(long timeoutMs) {
      this.timeoutMs = timeoutMs;
    }

    /**
     * Sends a request now.
     *
     * @param onResponse runs in {@link #await}, with the broker's id, if the broker has responded
     * @throws HttpException with status 403 if the user lacks a permission for another broker
     */
    <T extends ApiMessage> Round send(
        int node, ApiMessage body, int version, Class<T> type, BiConsumer<Integer, T> onResponse) {
      ApiKeys api = ApiKeys.forId(body.apiKey());
      if (node == self()) {
        if (client.supports(api)) {
          CompletableFuture<ApiMessage> response = client.start(user, body, version);
          waits.add(() ->
              onResponse.accept(
                  node, type.cast(BrokerClient.await(response, api, BrokerClient.TIMEOUT_MS))));
        }
        return this;
      }
      NodeAccess.require(user, node, body, (short) version);
      if (!silent.contains(node)) {
        long sentNanos = System.nanoTime();
        CompletableFuture<AbstractResponse> response = transmit(node, body, (short) version);
        waits.add(() ->
            receive(node, response, sentNanos, timeoutMs)
                .map(data -> type.cast(NodeAccess.filter(user, data)))
                .ifPresent(data -> onResponse.accept(node, data)));
      }
      return this;
    }

    /** Waits for all responses. A broker is missing if it has sent none for the timeout. */
    void await() {
      waits.forEach(Runnable::run);
    }
  }

  Round round(long timeoutMs) {
    return new Round(timeoutMs);
  }

  /** Empty if the broker does not respond. */
  <T extends ApiMessage> Optional<T> ask(
      int node, ApiMessage body, int version, Class<T> type, long timeoutMs) {
    List<T> responses = new ArrayList<>(1);
    round(timeoutMs).send(node, body, version, type, (id, data) -> responses.add(data)).await();
    return responses.stream().findFirst();
  }

  /** Sends a change to a partition's leader. Without one, this broker rejects it with the cause. */
  <T extends ApiMessage> T change(
      TopicPartition name, ApiMessage body, int version, Class<T> type) {
    return ask(leader(name).orElse(self()), body, version, type, BrokerClient.TIMEOUT_MS)
        .orElseThrow(
            () -> HttpException.unavailable(reasons() + " The request may still take effect."));
  }

  @SuppressWarnings("FutureReturnValueIgnored") // the caller handles a failure
  private CompletableFuture<AbstractResponse> transmit(int node, ApiMessage body, short version) {
    var builder =
        new AbstractRequest.Builder<AbstractRequest>(ApiKeys.forId(body.apiKey()), version) {
          @Override
          public AbstractRequest build(short agreed) {
            var bytes = MessageUtil.toByteBufferAccessor(body, agreed);
            return AbstractRequest.parseRequest(apiKey(), agreed, bytes).request;
          }
        };
    CompletableFuture<AbstractResponse> response = control.orElseThrow().sendForUser(node, builder);
    response.thenRun(() -> lastResponseNanos.put(node, System.nanoTime()));
    return response;
  }

  /** A connection carries one request at a time, so each response restarts the broker's timeout. */
  private Optional<ApiMessage> receive(
      int node, CompletableFuture<AbstractResponse> response, long sentNanos, long timeoutMs) {
    try {
      while (!response.isDone() && !silent.contains(node)) {
        long nowNanos = System.nanoTime();
        long quietNanos =
            Math.min(
                nowNanos - sentNanos, nowNanos - lastResponseNanos.getOrDefault(node, sentNanos));
        long leftNanos = TimeUnit.MILLISECONDS.toNanos(timeoutMs) - quietNanos;
        if (leftNanos <= 0) {
          silent.add(node);
          fail(node, "did not respond within %d ms".formatted(timeoutMs));
        } else if (completes(response, leftNanos)) {
          lastResponseNanos.put(node, System.nanoTime());
        }
      }
      return response.cancel(false) ? Optional.empty() : Optional.of(response.get().data());
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RetriableException) {
        silent.add(node);
        fail(node, "cannot be reached");
      } else if (e.getCause() instanceof AuthenticationException) {
        silent.add(node);
        fail(node, "and this node cannot authenticate each other");
      } else {
        fail(node, "does not support a request (%s)".formatted(Errors.forException(e).name()));
      }
      return Optional.empty();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw HttpException.unavailable("The console is shutting down.");
    }
  }

  private static boolean completes(CompletableFuture<?> response, long nanos)
      throws ExecutionException, InterruptedException {
    try {
      response.get(nanos, TimeUnit.NANOSECONDS);
      return true;
    } catch (TimeoutException notYet) {
      return false;
    }
  }

  // ---- What is missing

  /** Whether the code is NONE. If not, the broker is missing. */
  boolean succeeded(int node, short errorCode) {
    Errors error = Errors.forCode(errorCode);
    if (error.exception() instanceof AuthorizationException && node != self()) {
      fail(
          node,
          "denies the requests of node %d, whose principal should be in super.users (%s)"
              .formatted(self(), error.name()));
    } else if (error != Errors.NONE) {
      fail(node, "returned " + error.name());
    }
    return error == Errors.NONE;
  }

  /**
   * Notes that a broker's part is unknown. Its first reason is kept.
   *
   * @param predicate continues a sentence that begins with the node
   */
  void fail(int node, String predicate) {
    missing.computeIfAbsent(node, id -> new Missing(id, "Node " + id + " " + predicate + "."));
  }

  boolean isSilent(int node) {
    return silent.contains(node);
  }

  List<Missing> missing() {
    return List.copyOf(missing.values());
  }

  /** Status 503, for a request of which nothing is known. */
  HttpException unavailable() {
    return HttpException.unavailable(missing.isEmpty() ? "The topic has changed." : reasons());
  }

  private String reasons() {
    return missing.values().stream().map(Missing::reason).collect(Collectors.joining(" "));
  }
}
