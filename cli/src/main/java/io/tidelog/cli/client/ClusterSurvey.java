package io.tidelog.cli.client;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cluster.net.RequestSender;
import io.tidelog.health.ClientSurvey;
import io.tidelog.health.Facts;
import io.tidelog.health.Survey;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.network.NetworkReceive;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeQuorumRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.utils.Time;

/**
 * Observes a cluster as a client. Kafka's admin client does not serve here: it picks brokers by
 * itself, also silent ones, and retries a closed port until its timeout.
 */
public final class ClusterSurvey implements ClientSurvey.Connections, AutoCloseable {
  private static final long MIN_WAIT_MS = 700;

  private final BrokerOptions options;
  private final RequestSender sender;
  private final Map<String, MetadataResponseData> bootstrapResponses =
      new ConcurrentSkipListMap<>();

  /** Supplies the metadata. At first it is the bootstrap address that responded first. */
  private Node source;

  /** The same address with another connection, on which a request may wait for a controller. */
  private Node forwarding;

  /** Not an id of a broker or a bootstrap address, so that each has its own connection. */
  private int nextId = Integer.MIN_VALUE;

  private Survey survey;

  private ClusterSurvey(BrokerOptions options, Properties settings) {
    this.options = options;
    RequestSender.Client client =
        BrokerRequests.client(
            new AdminClientConfig(settings),
            Survey.CLIENT_ID,
            (int) options.timeoutMs(),
            1,
            NetworkReceive.UNLIMITED);
    // After a fault, the sender fails all requests.
    this.sender =
        new RequestSender("tidelog-survey", () -> client, Time.SYSTEM, IllegalStateException::new);
  }

  /**
   * Asks all nodes. One that hangs costs about a second, and four until it is fenced.
   *
   * @throws CommandException if no bootstrap address responds
   */
  public static Facts read(BrokerOptions options) {
    try (ClusterSurvey survey = open(options)) {
      return survey.facts();
    }
  }

  /** The ids of the brokers that did not respond. */
  public static Stream<Integer> silentIn(Facts facts) {
    return facts.brokers().stream().filter(Facts.Broker::isSilent).map(Facts.Broker::id);
  }

  /** Connects to all bootstrap addresses at once. */
  public static ClusterSurvey open(BrokerOptions options) {
    ClusterSurvey opened =
        options.connect(
            Map.of(AdminClientConfig.CLIENT_ID_CONFIG, Survey.CLIENT_ID),
            all -> new ClusterSurvey(options, all));
    try {
      opened.connect();
      return opened;
    } catch (RuntimeException e) {
      opened.close();
      throw e;
    }
  }

  private void connect() {
    long startNanos = System.nanoTime();
    CompletableFuture<Node> first = new CompletableFuture<>();
    List<CompletableFuture<?>> all = new ArrayList<>();
    for (InetSocketAddress address : options.addresses()) {
      Node node = new Node(-1 - all.size(), address.getHostString(), address.getPort());
      // Unlike ApiVersions, this needs a login.
      all.add(
          sender
              .send(node, new MetadataRequest.Builder(List.of(), false), options.timeoutMs())
              .thenAccept(response -> {
                bootstrapResponses.put(
                    RequestSender.addressOf(node), (MetadataResponseData) response.data());
                first.complete(node);
              }));
    }
    await(
        CompletableFuture.anyOf(
            first, CompletableFuture.allOf(all.toArray(CompletableFuture<?>[]::new))));
    setSource(first.join());
    // A slow login or a distant cluster gives the other nodes more time.
    long tookMs = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    long waitMs = Math.min(options.timeoutMs(), Math.max(MIN_WAIT_MS, tookMs));
    survey = new Survey(this, options.timeoutMs(), waitMs);
  }

  /** Asks all nodes. */
  public Facts facts() {
    try {
      return new ClientSurvey(this, survey).take();
    } catch (CompletionException e) {
      if (!(e.getCause() instanceof NetworkException)) {
        throw failure(e);
      }
    }
    connect(); // The source has stopped, as each broker does in a rolling restart.
    try {
      return new ClientSurvey(this, survey).take();
    } catch (CompletionException e) {
      throw failure(e);
    }
  }

  @Override
  public void changeSource(Facts.Broker to) {
    setSource(new Node(nextId++, to.host(), to.port()));
  }

  @Override
  public Map<String, MetadataResponseData> bootstrapResponses() {
    return bootstrapResponses;
  }

  private void setSource(Node node) {
    source = node;
    forwarding = new Node(nextId++, node.host(), node.port());
  }

  /**
   * Whether the broker that supplies the metadata gets a response from the quorum. One that is cut
   * off from it goes on serving what it knew.
   */
  public boolean reachesQuorum(long waitMs) {
    return sendToController(
            new DescribeQuorumRequest.Builder(
                DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION)))
        .handle((response, failure) ->
            failure == null
                && response.errorCounts().keySet().stream().allMatch(Errors.NONE::equals))
        .completeOnTimeout(false, waitMs, TimeUnit.MILLISECONDS)
        .join();
  }

  /** Sends a request to these brokers at once, and returns the responses that come in time. */
  public Map<Integer, AbstractResponse> askAll(
      List<Facts.Broker> brokers, AbstractRequest.Builder<?> request) {
    Map<Integer, CompletableFuture<AbstractResponse>> sent = new HashMap<>();
    brokers.forEach(broker -> sent.put(broker.id(), send(broker, request)));
    survey.awaitAll(sent.values());
    Map<Integer, AbstractResponse> responses = new HashMap<>();
    sent.forEach(
        (id, response) -> responses.put(id, response.exceptionally(e -> null).getNow(null)));
    responses.values().removeIf(Objects::isNull);
    return responses;
  }

  /** Asks the broker that supplies the metadata, and waits for as long as the options allow. */
  public AbstractResponse ask(AbstractRequest.Builder<?> request) {
    return await(sendToSource(request));
  }

  @Override
  public CompletableFuture<AbstractResponse> send(
      Facts.Broker to, AbstractRequest.Builder<?> request) {
    return to.host() == null
        ? CompletableFuture.failedFuture(new NetworkException("It has no known address."))
        : sender.send(new Node(to.id(), to.host(), to.port()), request, options.timeoutMs());
  }

  @Override
  public CompletableFuture<AbstractResponse> sendToController(AbstractRequest.Builder<?> request) {
    // No timeout here: a request that is still pending shows that there is no controller.
    return sender.send(forwarding, request, Integer.MAX_VALUE);
  }

  @Override
  public CompletableFuture<AbstractResponse> sendToSource(AbstractRequest.Builder<?> request) {
    return sender.send(source, request, options.timeoutMs());
  }

  private <T> T await(CompletableFuture<T> response) {
    try {
      return response.join();
    } catch (CompletionException e) {
      throw failure(e);
    }
  }

  private CommandException failure(CompletionException e) {
    return options.failure("the cluster could not be described", Errors.maybeUnwrapException(e));
  }

  @Override
  public void close() {
    sender.close();
  }
}
