package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.healing.Healer.Unavailable;
import io.tidelog.healing.UnavailableConfigs;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.OffsetRanges;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.text.Plural;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartitionInfo;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tidelog cluster give-up}. */
@Command(
    name = "give-up",
    description = {
      "Accept the loss of offsets that no reachable replica has.",
      "",
      "Consumers fail at such offsets until they are restored or given up. Giving up cannot be undone, so first start the brokers that may have them. Without --execute it only prints the offsets.",
      "",
      "It needs Describe on the topic and DescribeConfigs on the cluster, and --execute needs Alter on the cluster.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog cluster give-up orders --partition 0",
      "  tidelog cluster give-up orders --partition 0 --execute",
      "  tidelog cluster give-up --all"
    })
final class GiveUpCommand implements Callable<Integer> {
  private final Streams streams;

  @Parameters(arity = "0..1", paramLabel = "TOPIC", description = "The topic.")
  private String topic;

  @Option(names = "--partition", paramLabel = "N", description = "The partition.")
  private Integer partition;

  @Option(names = "--all", description = "Every partition that has such offsets, instead of one.")
  private boolean isAll;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  GiveUpCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (isAll ? topic != null || partition != null : topic == null || partition == null) {
      throw CommandException.usage("Pass a topic and --partition, or only --all");
    }
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      List<UnavailableReplica> plan = plan(admin, output);
      if (plan.isEmpty()) {
        output.note(
            "No running replica of %s reports unavailable offsets. Nothing was changed."
                .formatted(isAll ? "any partition" : name()));
        return ExitCode.OK;
      }
      List<Row> rows = new ArrayList<>();
      try {
        for (UnavailableReplica replica : plan) {
          List<OffsetRange> ranges = replica.offsets().ranges();
          List<OffsetRange> givenUp = execute.isSet() ? giveUp(admin, replica) : ranges;
          givenUp.forEach(range -> rows.add(row(replica, range, execute.status())));
          OffsetRanges.of(ranges)
              .minus(givenUp)
              .forEach(range -> rows.add(row(replica, range, "restored")));
        }
      } finally {
        output.table(rows);
      }
      explain(output, plan);
      execute.noteDryRun(output, "give up these offsets");
    }
    return ExitCode.OK;
  }

  static Config configsOf(BrokerAdmin admin, int id) {
    return admin.await(
        "the replicas of broker " + id + " could not be described",
        UnavailableReplica.configsOf(admin, id));
  }

  /** The leader's ranges, which followers copy, and then those that only followers lack. */
  private static List<UnavailableReplica> plan(List<UnavailableReplica> reported) {
    List<UnavailableReplica> plan = new ArrayList<>();
    List<OffsetRange> ofLeader = List.of();
    for (UnavailableReplica replica : reported) {
      Unavailable all = replica.offsets();
      List<OffsetRange> own = OffsetRanges.of(all.ranges()).minus(ofLeader);
      if (!own.isEmpty()) {
        plan.add(
            new UnavailableReplica(
                replica.broker(),
                new Unavailable(all.partition(), all.isLeader(), own, all.silent())));
      }
      ofLeader = all.isLeader() ? all.ranges() : ofLeader;
    }
    return plan;
  }

  /** The plan for the named partition, or for each one that has a leader. */
  private List<UnavailableReplica> plan(BrokerAdmin admin, Output output) {
    Partitions lookup = new Partitions(admin);
    Reports reports = new Reports(admin);
    if (!isAll) {
      lookup.of(topic, List.of(partition));
      TopicPartitionInfo info = lookup.describe(topic).partitions().get(partition);
      if (!reports.hasLeader(info)) {
        throw CommandException.failed(
            name()
                + " has no leader, and its next leader may have all offsets. Nothing was changed. Start its brokers or elect a leader first");
      }
      int leader = info.leader().id();
      if (!UnavailableReplica.areReportedIn(reports.configs(leader))) {
        throw CommandException.failed(
            "broker %d, the leader of %s, cannot give up offsets: it runs Kafka or an old release. Nothing was changed. If it is a single node, stop it and run `tidelog repair`"
                .formatted(leader, name()));
      }
      return plan(reports.of(topic, info));
    }
    List<UnavailableReplica> plan = new ArrayList<>();
    int leftOut = 0;
    for (TopicDescription each : lookup.describeAll()) {
      for (TopicPartitionInfo info : each.partitions()) {
        if (reports.hasLeader(info)
            && UnavailableReplica.areReportedIn(reports.configs(info.leader().id()))) {
          plan.addAll(plan(reports.of(each.name(), info)));
        } else if (!reports.of(each.name(), info).isEmpty()) {
          leftOut++;
        }
      }
    }
    if (leftOut > 0) {
      output.note(
          "Left out %s without a leader that can give up offsets."
              .formatted(Plural.count(leftOut, "partition")));
    }
    return plan;
  }

  /** What the running brokers report. Each is asked once. */
  private static final class Reports {
    private final BrokerAdmin admin;
    private final List<Integer> running;
    private final Map<Integer, Config> configs = new HashMap<>();

    Reports(BrokerAdmin admin) {
      this.admin = admin;
      this.running =
          admin
              .await("the cluster could not be described", admin.admin().describeCluster().nodes())
              .stream()
              .map(Node::id)
              .sorted()
              .toList();
    }

    boolean hasLeader(TopicPartitionInfo info) {
      return info.leader() != null && running.contains(info.leader().id());
    }

    Config configs(int broker) {
      return configs.computeIfAbsent(broker, _ -> configsOf(admin, broker));
    }

    /** The leader first. */
    List<UnavailableReplica> of(String topic, TopicPartitionInfo info) {
      TopicPartition name = new TopicPartition(topic, info.partition());
      return running.stream()
          .filter(id -> info.replicas().stream().anyMatch(replica -> replica.id() == id))
          .flatMap(id -> UnavailableReplica.in(id, configs(id), name).stream())
          .sorted(Comparator.comparing(replica -> !replica.offsets().isLeader()))
          .toList();
    }
  }

  /** Returns what was given up; the rest was restored at the last attempt. */
  private List<OffsetRange> giveUp(BrokerAdmin admin, UnavailableReplica replica)
      throws InterruptedException {
    Unavailable offsets = replica.offsets();
    try {
      replica.giveUp(admin).get();
      return offsets.ranges();
    } catch (ExecutionException e) {
      String message = String.valueOf(e.getCause().getMessage());
      if (message.startsWith(UnavailableConfigs.PARTLY)) {
        return UnavailableConfigs.parseRanges(
            message.substring(UnavailableConfigs.PARTLY.length()));
      }
      throw broker.failure(
          "broker %d did not confirm giving up offsets %s"
              .formatted(replica.broker(), UnavailableConfigs.format(offsets.ranges())),
          e.getCause());
    }
  }

  private Row row(UnavailableReplica replica, OffsetRange range, String status) {
    Row row =
        Row.of("range")
            .with("topic", replica.offsets().partition().topic())
            .with("partition", replica.offsets().partition().partition())
            .with("broker", replica.broker())
            .with("role", replica.offsets().isLeader() ? "leader" : "follower")
            .with("firstOffset", range.start());
    if (range.isOpen()) {
      row.with("endUnknown", true);
    } else {
      row.with("lastOffset", range.end() - 1).with("offsets", range.end() - range.start());
    }
    return row.with("silentBrokers", replica.offsets().silentBrokers()).with("status", status);
  }

  private void explain(Output output, List<UnavailableReplica> plan) {
    List<Unavailable> all = plan.stream().map(UnavailableReplica::offsets).toList();
    List<Integer> silent =
        all.stream().flatMap(one -> one.silentBrokers().stream()).distinct().sorted().toList();
    if (!execute.isSet()) {
      output.note(
          silent.isEmpty()
              ? all.stream().allMatch(one -> one.silent().isEmpty())
                  ? "No other replica can supply these offsets."
                  : "The backup or the remote store may still have these offsets. The broker's log says why it has not supplied them."
              : "The brokers %s did not respond and may still have these offsets. Start them first if you can.%s"
                  .formatted(
                      silent,
                      all.stream().anyMatch(Unavailable::isEndUnknown)
                          ? ""
                          : " Otherwise they keep any such records, and serve them whenever they lead."));
    }
    if (all.stream().anyMatch(Unavailable::isEndUnknown)) {
      output.note(
          "The elected replica then restores what the running replicas have, and leads without the silent brokers. Any later records that they have are truncated when they return, and their offsets are reused. Run this command again afterwards, because earlier offsets may be unavailable too.");
    }
    if (!all.stream().allMatch(Unavailable::isEndUnknown)) {
      output.note(
          "Consumers skip the lost records; newer records at the same offsets stay. In a compacted topic, a deleted key can come back: its tombstone may be lost, or an older copy of these offsets may supply its value. If the lost records had a marker that no replica remembers, and its producer has continued, that transaction gets the outcome of the next one, even if it was aborted.");
    }
    if (all.stream().anyMatch(one -> one.ranges().size() == UnavailableConfigs.MAX_RANGES)) {
      output.note("There may be more ranges. Run this command again afterwards.");
    }
  }

  private String name() {
    return topic + "-" + partition;
  }
}
