package io.tidelog.lag;

import io.tidelog.activity.Caller;
import io.tidelog.activity.Reader;
import io.tidelog.feature.BrokerRounds;
import io.tidelog.lag.LeaderReport.Wanted;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Leaders;
import io.tidelog.storage.runtime.Platform;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.jspecify.annotations.Nullable;

/** Asks the leaders of partitions about their logs, for one reading. Not thread-safe. */
final class LeaderRounds {
  private static final long REPORT_WAIT_MS = 2_000;
  private static final long END_WAIT_MS = 1_000;

  /** The reports of one round, joined. */
  record Reports(
      Map<Wanted, LogFacts> logs,
      List<Reader> readers,
      List<GroupFacts.Failure> errors,
      Set<Caller> seekers) {
    private void add(LeaderReport report) {
      report.logs().forEach(log -> logs.put(log.wanted(), log.facts()));
      readers.addAll(report.readers());
      errors.addAll(report.errors());
      seekers.addAll(report.seekers());
    }
  }

  private final CombinedNode node;
  private final LeaderReporter local;
  private final BrokerRounds rounds;
  private final int self;
  private final Map<TopicPartition, Long> ends = new HashMap<>();

  LeaderRounds(CombinedNode node, LeaderReporter local, Platform platform) {
    this.node = node;
    this.local = local;
    this.rounds = new BrokerRounds(platform::nanoTime);
    this.self = node.cache().node().nodeId();
  }

  /** Null if the partition has no leader. */
  @Nullable Integer leaderOf(String topic, int partition) {
    return node.cache()
        .find(topic)
        .flatMap(found -> found.partition(partition))
        .map(found -> found.isLeader() ? self : found.state().leader)
        .filter(leader -> leader >= 0)
        .orElse(null);
  }

  /** An inquiry goes to all nodes, because a client may have been denied on any. */
  Reports ask(Collection<Wanted> wanted, LeaderReport.@Nullable Inquiry inquiry)
      throws InterruptedException {
    Map<Integer, List<Wanted>> byNode =
        byLeader(wanted, one -> leaderOf(one.topic(), one.partition()));
    if (inquiry != null && node.cluster().isPresent()) {
      node.cache().image().cluster().brokers().values().stream()
          .filter(broker -> !broker.fenced())
          .forEach(broker -> byNode.putIfAbsent(broker.id(), List.of()));
    }
    byNode.putIfAbsent(self, List.of());
    Reports reports =
        new Reports(new HashMap<>(), new ArrayList<>(), new ArrayList<>(), new HashSet<>());
    // This node reads its own logs last, while the others read theirs.
    List<Integer> order =
        byNode.keySet().stream().sorted(Comparator.comparing(id -> id == self)).toList();
    rounds
        .ask(
            order,
            id -> report(id, new LeaderReport.Query(byNode.get(id), inquiry)),
            REPORT_WAIT_MS,
            all -> false)
        .values()
        .forEach(reports::add);
    return reports;
  }

  private CompletableFuture<LeaderReport> report(int id, LeaderReport.Query query) {
    if (id == self) {
      return CompletableFuture.completedFuture(local.report(query));
    }
    var request = new DescribeConfigsRequest.Builder(LeaderReport.CALL.request(id, query));
    CompletableFuture<AbstractResponse> sent = node.leaders().send(id, request, Leaders.Lane.USER);
    return cancelling(
        List.of(sent),
        sent.thenApply(one ->
            LeaderReport.CALL.result((DescribeConfigsResponseData) one.data()).orElseThrow()));
  }

  /**
   * The high watermarks of these and of earlier partitions, as far as their leaders report them.
   * Unlike a report, this works with a node of any version.
   */
  Map<TopicPartition, Long> ends(Collection<TopicPartition> partitions)
      throws InterruptedException {
    Map<Integer, List<TopicPartition>> byNode =
        byLeader(
            partitions.stream().filter(name -> !ends.containsKey(name)).toList(),
            name -> leaderOf(name.topic(), name.partition()));
    rounds
        .ask(byNode.keySet(), id -> endsOf(byNode.get(id)), END_WAIT_MS, all -> false)
        .values()
        .forEach(ends::putAll);
    return ends;
  }

  private CompletableFuture<Map<TopicPartition, Long>> endsOf(List<TopicPartition> partitions) {
    var sent = node.leaders().highWatermarks(partitions, Leaders.Lane.NODE);
    return cancelling(
        sent.values(),
        CompletableFuture.allOf(sent.values().toArray(CompletableFuture<?>[]::new))
            .handle((done, someFailed) ->
                sent.entrySet().stream()
                    .filter(one -> !one.getValue().isCompletedExceptionally())
                    .collect(Collectors.toMap(Map.Entry::getKey, one -> one.getValue().join()))));
  }

  /** Cancelling the result cancels its requests. */
  private static <T> CompletableFuture<T> cancelling(
      Collection<? extends CompletableFuture<?>> requests, CompletableFuture<T> result) {
    CompletableFuture<?> unused =
        result.whenComplete((value, failure) -> requests.forEach(one -> one.cancel(false)));
    return result;
  }

  private static <T> Map<Integer, List<T>> byLeader(
      Collection<T> all, Function<T, @Nullable Integer> leaderOf) {
    Map<Integer, List<T>> byNode = new HashMap<>();
    for (T one : all) {
      Integer leader = leaderOf.apply(one);
      if (leader != null) {
        byNode.computeIfAbsent(leader, first -> new ArrayList<>()).add(one);
      }
    }
    return byNode;
  }
}
