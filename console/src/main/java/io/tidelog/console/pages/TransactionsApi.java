package io.tidelog.console.pages;

import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.Missing;
import io.tidelog.console.backend.PartitionData;
import io.tidelog.http.Call;
import io.tidelog.http.Routes;
import io.tidelog.inspect.TransactionSummary;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Transactions as their coordinator knows them, and as the partitions do. */
final class TransactionsApi {
  private final Clusters clusters;
  private final InstantSource clock;

  private enum Sort {
    STARTED,
    ID,
    STATE
  }

  /**
   * @param started null unless the transaction is open
   */
  record Transaction(
      String id,
      long producerId,
      int producerEpoch,
      String state,
      Long started,
      int timeoutMs,
      List<TopicPartitions> partitions) {}

  record Transactions(List<Transaction> transactions, int total, long now, List<Missing> missing) {}

  /**
   * @param transactionalId null if no coordinator tracks the transaction, or the user may not
   *     describe its id
   * @param started by the coordinator's clock; null if the id is. The producer chooses {@code
   *     lastTimestamp}, so it says nothing about the age.
   */
  record Open(
      String topic,
      int partition,
      long firstOffset,
      long endOffset,
      long producerId,
      int producerEpoch,
      long lastTimestamp,
      String transactionalId,
      Long started) {}

  record OpenTransactions(List<Open> open, int total, long now, List<Missing> missing) {}

  TransactionsApi(Clusters clusters, InstantSource clock) {
    this.clusters = clusters;
    this.clock = clock;
  }

  void register(Routes routes) {
    Listing.sorted(
            routes
                .get(
                    "/api/transactions",
                    "Lists the transactional ids and their states.",
                    this::list)
                .filtersBy(Permission.DESCRIBE_TRANSACTIONAL_ID)
                .filtersBy(Permission.DESCRIBE_TOPIC),
            "started (open ones first), id or state")
        .param("q", "Only transactional ids that contain this text, in any case.")
        .param("open", "Only open transactions.");
    Listing.paged(
        routes
            .get(
                "/api/transactions/open",
                "Lists the open transactions of each partition, which hold back its last stable offset.",
                this::open)
            .filtersBy(Permission.READ_TOPIC));
  }

  private Transactions list(Call call) throws IOException {
    Listing listing = Listing.of(call);
    boolean onlyOpen = call.flag("open");
    Sort sort = call.choice("sort", Sort.STARTED);
    Cluster cluster = clusters.of(call.user());
    Map<String, String> states = cluster.transactionStates(onlyOpen);
    List<String> ids = states.keySet().stream().filter(listing::matches).toList();
    // Most ids are idle, so only the open ones and those of the page are described.
    Map<String, Transaction> rows = new HashMap<>();
    cluster
        .transactions(ids.stream().filter(id -> TransactionSummary.isOpen(states.get(id))).toList())
        .forEach(open -> rows.put(open.id(), row(open)));
    Comparator<String> order =
        switch (sort) {
          case STARTED ->
              Comparator.comparing(
                  id -> rows.containsKey(id) ? rows.get(id).started() : null,
                  Comparator.nullsLast(Comparator.<Long>naturalOrder()));
          case ID -> Comparator.naturalOrder();
          case STATE -> Comparator.comparing(states::get);
        };
    List<String> page = listing.pageOf(ids, order);
    cluster
        .transactions(page.stream().filter(id -> !rows.containsKey(id)).toList())
        .forEach(idle -> rows.put(idle.id(), row(idle)));
    List<Transaction> shown =
        page.stream()
            .filter(rows::containsKey)
            .map(rows::get)
            .filter(row -> !onlyOpen || TransactionSummary.isOpen(row.state()))
            .toList();
    return new Transactions(shown, ids.size(), clock.millis(), cluster.missing());
  }

  private static Transaction row(TransactionSummary t) {
    boolean hasStart = TransactionSummary.isOpen(t.state()) && t.startMs() >= 0;
    return new Transaction(
        t.id(),
        t.producerId(),
        t.producerEpoch(),
        t.state(),
        hasStart ? t.startMs() : null,
        t.timeoutMs(),
        TopicPartitions.of(t.partitions()));
  }

  private OpenTransactions open(Call call) throws IOException {
    Listing listing = Listing.of(call);
    Cluster cluster = clusters.of(call.user());
    List<Cluster.Held> partitions = cluster.openTransactions();
    Map<Long, TransactionSummary> byProducer = new HashMap<>();
    if (!partitions.isEmpty()) {
      List<String> ids = List.copyOf(cluster.transactionStates(/* onlyOpen= */ true).keySet());
      cluster.transactions(ids).forEach(t -> byProducer.put(t.producerId(), t));
    }
    List<Open> all = new ArrayList<>();
    for (Cluster.Held held : partitions) {
      for (PartitionData.OpenTransaction open : held.open()) {
        TransactionSummary known = byProducer.get(open.producerId());
        boolean isTracked =
            known != null
                && TransactionSummary.isOpen(known.state())
                && known.partitions().contains(held.partition());
        all.add(
            new Open(
                held.partition().topic(),
                held.partition().partition(),
                open.firstOffset(),
                held.endOffset(),
                open.producerId(),
                open.producerEpoch(),
                open.lastTimestampMs(),
                isTracked ? known.id() : null,
                isTracked ? row(known).started() : null));
      }
    }
    // One that no coordinator tracks may be hanging, so it comes first.
    Comparator<Open> oldestFirst =
        Comparator.comparing(Open::started, Comparator.nullsFirst(Comparator.<Long>naturalOrder()))
            .thenComparingLong(Open::lastTimestamp);
    return new OpenTransactions(
        listing.pageOf(all, oldestFirst), all.size(), clock.millis(), cluster.missing());
  }
}
