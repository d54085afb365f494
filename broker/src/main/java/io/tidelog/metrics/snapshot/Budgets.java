package io.tidelog.metrics.snapshot;

import io.tidelog.config.Limits;
import io.tidelog.metrics.BrokerMetrics;
import io.tidelog.metrics.ListenerStats;
import io.tidelog.net.Server;
import io.tidelog.replica.MetadataCache;
import io.tidelog.storage.limit.Limit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/** Collects the budgets and limits of a broker's components in one list. */
final class Budgets {
  private Budgets() {}

  static List<BudgetUse> of(MetadataCache cache, BrokerMetrics metrics) {
    Limits limits = cache.limits();
    List<BudgetUse> all = new ArrayList<>();
    for (Limit limit : limits.all()) {
      all.add(new BudgetUse(limit.name(), limit.used(), limit.max(), limit.rejections()));
    }
    all.add(receiveMemory(metrics));
    return List.copyOf(all);
  }

  /** Each listener has the same budget, so the fullest one is reported. */
  private static BudgetUse receiveMemory(BrokerMetrics metrics) {
    Collection<Server> servers = metrics.servers().values();
    return new BudgetUse(
        "receive_memory_bytes",
        servers.stream().mapToLong(Server::receiveMemoryUsedBytes).max().orElse(0),
        servers.stream().mapToLong(Server::receiveMemoryLimitBytes).max().orElse(0),
        metrics.listeners().stream().mapToLong(ListenerStats::memoryWaits).sum());
  }
}
