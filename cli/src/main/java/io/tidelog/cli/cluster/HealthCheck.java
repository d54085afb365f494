package io.tidelog.cli.cluster;

import io.tidelog.cli.terminal.Row;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.LogDirDescription;

/**
 * The result of one check of {@code tidelog health}.
 *
 * @param name what was checked
 * @param detail what was found, for people
 */
record HealthCheck(String name, Status status, String detail) {
  private static final int MAX_NAMES = 10;
  private static final long DEFAULT_RESERVE_BYTES = 64L << 20;
  private static final int LOW_SPACE_PERCENT = 5;

  /** Only {@code FAILED} changes the exit code. */
  enum Status {
    OK,
    SKIPPED,
    WARNING,
    FAILED
  }

  /**
   * Runs all checks.
   *
   * @param reserves the disk reserve of each broker that has one configured
   */
  static List<HealthCheck> of(ClusterState cluster, Map<Integer, Long> reserves) {
    List<HealthCheck> checks = new ArrayList<>();
    checks.add(
        new HealthCheck(
            "brokers",
            cluster.brokers().isEmpty() ? Status.FAILED : Status.OK,
            "%d responding in cluster %s"
                .formatted(cluster.brokers().size(), cluster.clusterId())));
    checks.add(partitions(cluster));
    for (ClusterState.Directory directory : cluster.directories()) {
      checks.add(disk(directory, reserves.get(directory.broker())));
    }
    if (cluster.directories().isEmpty()) {
      checks.add(
          new HealthCheck(
              "disk", Status.SKIPPED, "not authorized to describe the data directories"));
    }
    return checks;
  }

  /**
   * Checks for offsets that no reachable replica has. Only nodes of a cluster report those.
   *
   * @param configs of each broker that the user may describe
   */
  static List<HealthCheck> offsets(ClusterState cluster, Map<Integer, Config> configs) {
    if (configs.isEmpty() && cluster.allBrokers().size() > 1) {
      return List.of(
          new HealthCheck("offsets", Status.SKIPPED, "not authorized to describe broker configs"));
    }
    List<HealthCheck> checks = new ArrayList<>();
    configs.forEach(
        (id, found) -> {
          for (UnavailableReplica replica : UnavailableReplica.in(id, found)) {
            // Consumers read from the leader.
            Status status = replica.offsets().isLeader() ? Status.FAILED : Status.WARNING;
            checks.add(
                new HealthCheck(
                    "offsets", status, "broker " + id + ": " + replica.offsets().message()));
          }
        });
    long reporting = configs.values().stream().filter(UnavailableReplica::areReportedIn).count();
    if (checks.isEmpty() && reporting > 0) {
      checks.add(
          new HealthCheck(
              "offsets",
              Status.OK,
              "none unavailable; %d of %d brokers report them"
                  .formatted(reporting, cluster.brokers().size())));
    }
    return checks;
  }

  private static HealthCheck partitions(ClusterState cluster) {
    List<String> offline = cluster.partitions(p -> p.leader() == null || p.leader().isEmpty());
    if (!offline.isEmpty()) {
      return new HealthCheck("partitions", Status.FAILED, some(offline, "without a leader"));
    }
    List<String> behind = cluster.partitions(p -> p.isr().size() < p.replicas().size());
    if (!behind.isEmpty()) {
      return new HealthCheck("partitions", Status.WARNING, some(behind, "under-replicated"));
    }
    return new HealthCheck(
        "partitions", Status.OK, cluster.partitions(any -> true).size() + " online, 0 offline");
  }

  private static String some(List<String> names, String problem) {
    return "%d %s: %s%s"
        .formatted(
            names.size(),
            problem,
            String.join(", ", names.subList(0, Math.min(MAX_NAMES, names.size()))),
            names.size() > MAX_NAMES ? ", ..." : "");
  }

  private static HealthCheck disk(ClusterState.Directory directory, Long configuredReserve) {
    String place = "broker %d, %s: ".formatted(directory.broker(), directory.path());
    LogDirDescription description = directory.description();
    if (description.error() != null) {
      return new HealthCheck("disk", Status.FAILED, place + "offline; see the broker's log");
    }
    if (description.usableBytes().isEmpty() || description.totalBytes().isEmpty()) {
      return new HealthCheck("disk", Status.SKIPPED, place + "the free space is not reported");
    }
    long free = description.usableBytes().getAsLong();
    long total = description.totalBytes().getAsLong();
    long reserve =
        configuredReserve == null
            ? Math.min(DEFAULT_RESERVE_BYTES, total / 100)
            : configuredReserve;
    String space = place + "%,d of %,d MiB free".formatted(free >> 20, total >> 20);
    // Produce is rejected as soon as a batch would reach into the reserve.
    if (free - reserve < Math.min(1 << 20, total / 100)) {
      return new HealthCheck(
          "disk",
          Status.FAILED,
          space + "; the disk is full, so free some space or run `tidelog topics delete-records`");
    }
    return new HealthCheck(
        "disk", free < total / 100 * LOW_SPACE_PERCENT ? Status.WARNING : Status.OK, space);
  }

  Row row() {
    return Row.of("check")
        .with("check", name)
        .with("status", status.name().toLowerCase(Locale.ROOT))
        .with("detail", detail);
  }
}
