package io.tidelog.health;

import io.tidelog.health.Facts.Silence.Cause;
import io.tidelog.health.NodeReport.Coverage;
import io.tidelog.health.NodeReport.Directory;
import io.tidelog.health.NodeReport.OpenTransaction;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse.ConfigSource;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.DescribeQuorumRequest;

/**
 * Asks all brokers and the quorum at once. A silent node costs one short wait in each round. A
 * cluster that is at rest takes one round.
 */
public final class Survey {
  /** The client id of {@code tidelog health}. */
  public static final String CLIENT_ID = "tidelog-health";

  static final String RESERVE = "tidelog.reserved.disk.bytes";

  private static final long DEFAULT_RESERVE_BYTES = 64L << 20;

  /** How long the quorum may take if no broker can say whether it has a leader. */
  private static final long QUORUM_WAIT_MS = 5_000;

  /** How long the nodes may differ. A change of the metadata or of the controller takes less. */
  private static final long SETTLE_MS = 2_000;

  /** Reaches the nodes. Neither method waits for another node. */
  public interface Nodes {
    CompletableFuture<AbstractResponse> send(Facts.Broker to, AbstractRequest.Builder<?> request);

    /** The future fails if there is no quorum to ask, and waits while that has no leader. */
    CompletableFuture<AbstractResponse> sendToController(AbstractRequest.Builder<?> request);

    /** Returns when the future is done or the time is over. A survey waits nowhere else. */
    default void await(CompletableFuture<?> future, long ms) {
      try {
        future.get(ms, TimeUnit.MILLISECONDS);
      } catch (ExecutionException | TimeoutException e) {
        // The caller looks at each response.
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private final Nodes nodes;
  private final long firstMs;
  private final long othersMs;

  /**
   * Creates a survey.
   *
   * @param firstMs how long to wait for the first broker's response, and at most for the nodes to
   *     agree
   * @param othersMs how much longer to wait for the other nodes
   */
  public Survey(Nodes nodes, long firstMs, long othersMs) {
    this.nodes = nodes;
    this.firstMs = firstMs;
    this.othersMs = othersMs;
  }

  /**
   * Takes up to three rounds, until the cluster is at rest. A broker is outdated if it differs from
   * the others in all of them.
   *
   * @param round reads the metadata, if it can from the broker that it is given, and calls {@link
   *     #take}
   */
  Facts settled(Function<Optional<Facts.Broker>, Facts> round) {
    Facts facts = round.apply(Optional.empty());
    Views first = facts.views();
    Map<Integer, String> lasting = first.differencesSince(first);
    long settleMs = Math.min(SETTLE_MS, firstMs);
    for (long pauseMs : List.of(settleMs / 8, settleMs - settleMs / 8)) {
      if (!isChanging(facts) && (lasting.isEmpty() || lacksController(facts))) {
        break;
      }
      nodes.await(new CompletableFuture<>(), pauseMs);
      facts = round.apply(newestOf(facts));
      Map<Integer, String> now = facts.views().differencesSince(first);
      now.keySet().retainAll(lasting.keySet());
      lasting = now;
    }
    // Without a controller all metadata is outdated, and that has its own finding.
    return facts.with(
        new Views(
            facts.views().all(), lacksController(facts) ? Map.of() : lasting, false, List.of()));
  }

  private static boolean lacksController(Facts facts) {
    return facts.quorum().state() == Quorum.State.NO_CONTROLLER;
  }

  private static Optional<Facts.Broker> newestOf(Facts facts) {
    return facts
        .views()
        .newest()
        .flatMap(
            view -> facts.brokers().stream().filter(one -> one.id() == view.broker()).findAny());
  }

  /** Whether the facts may be those of a failover, or of a node that was slow for a moment. */
  private static boolean isChanging(Facts facts) {
    if (facts.brokers().stream().allMatch(Facts.Broker::isSilent)) {
      return false; // Each has had the whole timeout.
    }
    Set<Integer> unfenced = idsOf(facts, broker -> !broker.isFenced());
    if (facts.views().newest().filter(view -> !view.listed().equals(unfenced)).isPresent()) {
      return true;
    }
    List<Integer> down = facts.quorum().down();
    Set<Integer> silent = idsOf(facts, Facts.Broker::isSilent);
    if (lacksController(facts)) {
      Set<Integer> stopped =
          idsOf(facts, one -> one.isSilent() && one.silence().cause() == Cause.NO_CONNECTION);
      int voters = facts.quorum().voters().size();
      int mayRun = voters - (int) down.stream().filter(stopped::contains).count();
      return Quorum.survives(voters, mayRun) >= 0;
    }
    return silent.stream().anyMatch(unfenced::contains) || !silent.containsAll(down);
  }

  private static Set<Integer> idsOf(Facts facts, Predicate<Facts.Broker> property) {
    return facts.brokers().stream()
        .filter(property)
        .map(Facts.Broker::id)
        .collect(Collectors.toSet());
  }

  /** One round. It adds the responses of the nodes to the metadata. */
  public Facts take(String clusterId, List<Facts.Broker> known, List<Facts.Partition> partitions) {
    CompletableFuture<AbstractResponse> quorum =
        nodes.sendToController(
            new DescribeQuorumRequest.Builder(
                DescribeQuorumRequest.singletonRequest(Topic.CLUSTER_METADATA_TOPIC_PARTITION)));
    List<Greeting> greetings =
        known.stream().map(one -> new Greeting(nodes, clusterId, one)).toList();
    List<CompletableFuture<NodeReport>> reports = known.stream().map(this::reportOf).toList();
    awaitAll(
        reports,
        Stream.concat(Stream.of(quorum), greetings.stream().map(Greeting::done))
            .toArray(CompletableFuture<?>[]::new));
    List<Facts.Broker> brokers = new ArrayList<>();
    List<Views.View> views = new ArrayList<>();
    for (int i = 0; i < known.size(); i++) {
      Facts.Broker broker = observed(known.get(i), greetings.get(i), reports.get(i));
      brokers.add(broker);
      greetings
          .get(i)
          .listed()
          .filter(listed -> !broker.isSilent())
          .ifPresent(listed -> views.add(Views.View.of(broker.id(), listed, broker.report())));
    }
    if (brokers.stream().noneMatch(one -> one.isSilent() || one.report().isComplete())) {
      nodes.await(quorum, Math.min(firstMs, QUORUM_WAIT_MS));
    }
    return new Facts(
        clusterId,
        brokers,
        partitions,
        quorumOf(quorum, brokers),
        hanging(brokers, partitions),
        new Views(views));
  }

  private static Facts.Broker observed(
      Facts.Broker broker, Greeting greeting, CompletableFuture<NodeReport> report) {
    NodeReport none = NodeReport.of(Coverage.NONE);
    boolean isRejected =
        report
            .handle((body, failure) ->
                Errors.maybeUnwrapException(failure) instanceof InvalidRequestException)
            .getNow(false);
    Optional<Facts.Silence> other = greeting.otherNode();
    if (other.isPresent() || isRejected) {
      return broker.with(other.orElse(Greeting.OTHER_BROKER), none);
    }
    NodeReport received = report.exceptionally(failure -> null).getNow(null);
    return received != null
        ? broker.with(null, received)
        : broker.with(greeting.silence().orElse(null), none);
  }

  /** The reports that come in time, and an empty one for each other broker. */
  private List<NodeReport> askAll(
      List<Facts.Broker> brokers, Function<Facts.Broker, CompletableFuture<NodeReport>> ask) {
    List<CompletableFuture<NodeReport>> reports = brokers.stream().map(ask).toList();
    awaitAll(reports);
    NodeReport none = NodeReport.of(Coverage.NONE);
    return reports.stream().map(one -> one.exceptionally(failure -> none).getNow(none)).toList();
  }

  /** Returns when all are done, or a short time after the first response. */
  public void awaitAll(
      Collection<? extends CompletableFuture<?>> responses, CompletableFuture<?>... others) {
    CompletableFuture<Object> first = new CompletableFuture<>();
    for (CompletableFuture<?> response : responses) {
      CompletableFuture<?> unused = response.thenAccept(first::complete);
    }
    CompletableFuture<?> all =
        CompletableFuture.allOf(responses.toArray(CompletableFuture<?>[]::new));
    nodes.await(CompletableFuture.anyOf(first, all), firstMs);
    nodes.await(CompletableFuture.allOf(all, CompletableFuture.allOf(others)), othersMs);
  }

  private CompletableFuture<NodeReport> reportOf(Facts.Broker broker) {
    return configs(broker, List.of(ReportConfigs.REPORT, RESERVE))
        .thenCompose(configs ->
            read(configs)
                .map(CompletableFuture::completedFuture)
                .orElseGet(() -> directoriesOf(broker, configs)));
  }

  /** None if the broker denies the request. It fails as invalid if another broker gets it. */
  private CompletableFuture<List<DescribeConfigsResourceResult>> configs(
      Facts.Broker broker, List<String> keys) {
    return nodes
        .send(broker, new DescribeConfigsRequest.Builder(ReportConfigs.request(broker.id(), keys)))
        .thenApply(response -> {
          if (response.errorCounts().containsKey(Errors.INVALID_REQUEST)) {
            throw Errors.INVALID_REQUEST.exception();
          }
          return ((DescribeConfigsResponseData) response.data())
              .results().stream().flatMap(result -> result.configs().stream()).toList();
        });
  }

  private static Optional<NodeReport> read(List<DescribeConfigsResourceResult> configs) {
    try {
      return ReportConfigs.read(configs);
    } catch (RuntimeException malformed) {
      return Optional.empty();
    }
  }

  private CompletableFuture<NodeReport> directoriesOf(
      Facts.Broker broker, List<DescribeConfigsResourceResult> configs) {
    String reserve =
        configs.stream()
            .filter(config -> config.name().equals(RESERVE) && config.value() != null)
            .filter(config -> config.configSource() != ConfigSource.DEFAULT_CONFIG.id())
            .map(DescribeConfigsResourceResult::value)
            .findFirst()
            .orElse(null);
    return nodes
        .send(broker, new DescribeLogDirsRequest.Builder(new DescribeLogDirsRequestData()))
        .thenApply(response -> directories((DescribeLogDirsResponseData) response.data(), reserve));
  }

  private static NodeReport directories(DescribeLogDirsResponseData response, String reserve) {
    if (response.results().isEmpty()) {
      // Before version 3 a denial has no error code.
      Errors error = Errors.forCode(response.errorCode());
      boolean isDenied = error == Errors.NONE || error == Errors.CLUSTER_AUTHORIZATION_FAILED;
      return NodeReport.of(isDenied ? Coverage.DENIED : Coverage.NONE);
    }
    return NodeReport.of(
        Coverage.DIRECTORIES,
        response.results().stream()
            .map(one ->
                new Directory(
                    one.logDir(),
                    one.totalBytes(),
                    one.usableBytes(),
                    isFull(one.totalBytes(), one.usableBytes(), reserve),
                    one.errorCode() == Errors.NONE.code() ? null : "see the broker's log"))
            .sorted(Comparator.comparing(Directory::path))
            .toList());
  }

  /**
   * Whether the next batch would reach into the reserve, which produce may not use.
   *
   * @param reserve the broker's setting; null for the default
   */
  static boolean isFull(long totalBytes, long freeBytes, String reserve) {
    long reserveBytes =
        reserve != null && reserve.strip().matches("\\d{1,18}")
            ? Long.parseLong(reserve.strip())
            : Math.min(DEFAULT_RESERVE_BYTES, totalBytes / 100);
    return totalBytes > 0 && freeBytes - reserveBytes < Math.min(1 << 20, totalBytes / 100);
  }

  private static Quorum quorumOf(
      CompletableFuture<AbstractResponse> response, List<Facts.Broker> brokers) {
    AbstractResponse body = response.exceptionally(failure -> null).getNow(null);
    if (body == null) {
      boolean isRejected = response.isCompletedExceptionally();
      return Quorum.reported(brokers, !isRejected);
    }
    DescribeQuorumResponseData quorum = (DescribeQuorumResponseData) body.data();
    return quorum.topics().stream()
        .flatMap(topic -> topic.partitions().stream())
        .filter(one -> one.errorCode() == Errors.NONE.code() && !one.currentVoters().isEmpty())
        .findFirst()
        .map(described -> Quorum.described(described, brokers))
        .orElseGet(() -> Quorum.reported(brokers, false));
  }

  /** The leader of an undecided transaction has asked the coordinators itself. */
  private List<OpenTransaction> hanging(
      List<Facts.Broker> brokers, List<Facts.Partition> partitions) {
    List<OpenTransaction> open = openAtLeaders(brokers, partitions);
    List<OpenTransaction> undecided = open.stream().filter(OpenTransaction::isUndecided).toList();
    List<OpenTransaction> untracked = untracked(brokers, open);
    if (untracked == null) {
      return undecided.isEmpty() ? null : undecided;
    }
    return Stream.concat(undecided.stream(), untracked.stream()).toList();
  }

  /** A replaced leader with outdated metadata never gets the markers of its transactions. */
  private static List<OpenTransaction> openAtLeaders(
      List<Facts.Broker> brokers, List<Facts.Partition> partitions) {
    List<OpenTransaction> open = new ArrayList<>();
    for (Facts.Broker broker : brokers) {
      if (!broker.report().open().isEmpty()) {
        Set<String> ledElsewhere = new HashSet<>();
        partitions.stream()
            .filter(one -> one.leader() >= 0 && one.leader() != broker.id())
            .forEach(one -> ledElsewhere.add(one.topic() + "-" + one.index()));
        broker.report().open().stream()
            .filter(one -> !ledElsewhere.contains(one.topic() + "-" + one.partition()))
            .forEach(open::add);
      }
    }
    return open;
  }

  /**
   * A transaction hangs if it is open before and after the coordinators were asked, and none tracks
   * it. One that has ended meanwhile is untracked too.
   */
  private List<OpenTransaction> untracked(List<Facts.Broker> brokers, List<OpenTransaction> open) {
    List<OpenTransaction> suspects = new ArrayList<>(open);
    suspects.removeIf(OpenTransaction::isUndecided);
    if (suspects.stream().allMatch(OpenTransaction::isHidden)) {
      return Facts.withoutHidden(suspects);
    }
    List<Facts.Broker> running = brokers.stream().filter(one -> !one.isFenced()).toList();
    if (!areComplete(reportsOf(running))) {
      return null;
    }
    List<String> producerIds =
        suspects.stream()
            .filter(one -> !one.isHidden())
            .map(one -> Long.toString(one.producerId()))
            .distinct()
            .limit(Reporter.MAX_ENTRIES)
            .toList();
    List<String> keys = new ArrayList<>(List.of(ReportConfigs.TRACKED));
    keys.addAll(producerIds);
    List<NodeReport> coordinators =
        askAll(
            running,
            broker ->
                configs(broker, keys)
                    .thenApply(found -> read(found).orElse(NodeReport.of(Coverage.NONE))));
    if (!areComplete(coordinators)) {
      return null;
    }
    Set<String> asked = Set.copyOf(producerIds);
    Set<OpenTransaction> tracked = new HashSet<>(openIn(coordinators));
    suspects.removeIf(one ->
        !(one.isHidden() || asked.contains(Long.toString(one.producerId())))
            || tracked.contains(
                new OpenTransaction(one.topic(), one.partition(), one.producerId(), -1)));
    if (!suspects.isEmpty()) {
      List<NodeReport> leaders = askAll(running, this::reportOf);
      if (!areComplete(leaders)) {
        return null;
      }
      suspects.retainAll(new HashSet<>(openIn(leaders)));
    }
    return Facts.withoutHidden(suspects);
  }

  private static List<NodeReport> reportsOf(List<Facts.Broker> brokers) {
    return brokers.stream().map(Facts.Broker::report).toList();
  }

  private static boolean areComplete(List<NodeReport> reports) {
    return reports.stream().allMatch(NodeReport::isComplete);
  }

  private static List<OpenTransaction> openIn(List<NodeReport> reports) {
    return reports.stream().flatMap(report -> report.open().stream()).toList();
  }
}
