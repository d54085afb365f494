package io.tidelog.health;

import io.tidelog.config.Limits;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.health.Finding.Kind;
import io.tidelog.storage.limit.Limit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Reports the limits that a node is near or has reached, with the largest holder and the remedy.
 */
record LimitReporting(Limits limits) implements Reporting {
  @Override
  public FeatureReport report() {
    List<Problem> problems = new ArrayList<>();
    List<Limit> pressedByPool = new ArrayList<>();
    for (Limit limit : limits.all()) {
      // A full cache of fetch sessions is normal, and fails no client.
      if (List.of(limits.pool(), limits.fetchSessions(), limits.fetchSessionPartitions())
          .contains(limit)) {
        continue;
      }
      if (limit.isNear() && limit.isBoundByPool()) {
        pressedByPool.add(limit);
      } else if (limit.isNear()) {
        String detail =
            "%d of %s are used.%s"
                .formatted(limit.used(), limit.describeMax(), limit.describeHolder());
        problems.add(
            problem(
                failsClients(limit) ? Kind.LIMIT_REACHED : Kind.LIMIT_NEAR, detail, limit, limit));
      } else if (!limit.isStoredState() && limit.hasRejectedRecently()) {
        String detail =
            limit.describeMax()
                + " has rejected or slowed a client in the last 10 minutes. The broker's log names the client.";
        problems.add(problem(Kind.LIMIT_ENFORCED, detail, limit, limit));
      }
    }
    if (limits.pool().isNear() || !pressedByPool.isEmpty()) {
      problems.add(
          ofPool(pressedByPool.stream().filter(this::failsClients).map(Limit::name).toList()));
    }
    if (limits.isPoolTooLarge()) {
      problems.add(
          new Problem(
              Kind.LIMIT_NEAR,
              "",
              limits.pool().describeMax()
                  + " exceeds four fifths of the heap, so clients can exhaust the heap.",
              "Raise TIDELOG_HEAP, or remove the setting. The default for this heap is "
                  + limits.defaultPoolBytes()
                  + "."));
    }
    return FeatureReport.of(Finding.Check.LIMITS, problems.stream());
  }

  /** At the other limits segments roll later, or a client reconnects and retries. */
  private boolean failsClients(Limit limit) {
    return limit.isReached()
        && !List.of(
                limits.segments(),
                limits.remoteSegmentBytes(),
                limits.connectionMemoryBytes(),
                limits.loginMemoryBytes())
            .contains(limit);
  }

  /** One problem for all kinds, because the remedy is that of the largest. */
  private Problem ofPool(List<String> full) {
    Limit pool = limits.pool();
    Limit largest = limits.all().stream().max(Comparator.comparingLong(Limit::bytes)).orElseThrow();
    String detail =
        "stored state takes %d %% of %s%s. The largest part is %s with %d %%.%s"
            .formatted(
                100 * pool.used() / pool.max(),
                pool.describeMax(),
                full.isEmpty() ? "" : ", and nothing is left for " + String.join(", ", full),
                largest.name(),
                100 * largest.bytes() / pool.max(),
                largest.describeHolder());
    return problem(full.isEmpty() ? Kind.LIMIT_NEAR : Kind.LIMIT_REACHED, detail, largest, pool);
  }

  private static Problem problem(Kind kind, String detail, Limit cause, Limit toRaise) {
    String advice =
        "%s TIDELOG_HEAP sets the heap, and the default limits grow with it. If the heap has free space, `tidelog configs set --broker-defaults %s=VALUE` needs no restart."
            .formatted(cause.advice(), toRaise.setting());
    return new Problem(kind, "", detail, advice);
  }
}
