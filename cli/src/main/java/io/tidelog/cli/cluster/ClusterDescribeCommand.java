package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.health.Diagnosis;
import io.tidelog.health.Facts;
import io.tidelog.health.Finding;
import io.tidelog.health.Quorum;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.FinalizedFeatureKey;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** {@code tidelog cluster describe}. */
@Command(
    name = "describe",
    description = {
      "Print the cluster id, the brokers, the voters, the data directories and the feature levels.",
      "",
      "It works without a quorum. The exit code is 1 if a broker that is not fenced does not respond.",
      ""
    },
    footer = {"", "Example:", "  tidelog cluster describe --bootstrap-server localhost:9092"})
final class ClusterDescribeCommand implements Callable<Integer> {
  private static final Set<Finding.Kind> NOTED =
      Set.of(Finding.Kind.NO_BROKER, Finding.Kind.BROKER_DOWN, Finding.Kind.NO_CONTROLLER);

  private final Streams streams;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  ClusterDescribeCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    Output output = format.open(streams);
    Facts facts;
    try (ClusterSurvey survey = ClusterSurvey.open(broker)) {
      facts = survey.facts();
      output.table(List.of(clusterRow(facts)));
      output.table(facts.brokers().stream().map(one -> brokerRow(one, facts)).toList());
      if (!facts.isSingleNode()) {
        Quorum quorum = facts.quorum();
        output.table(quorum.voters().stream().map(one -> voterRow(one, quorum)).toList());
      }
      List<Row> directories = directoryRows(survey, facts);
      output.table(directories);
      if (directories.isEmpty() && !facts.brokers().stream().allMatch(Facts.Broker::isSilent)) {
        output.note("Not authorized to describe the data directories.");
      }
      output.table(featureRows(survey));
    }
    for (Finding finding : Diagnosis.of(facts)) {
      if (finding.kind() != null && NOTED.contains(finding.kind())) {
        output.note("%s. %s".formatted(finding.detail(), finding.advice()));
      }
    }
    if (facts.brokers().stream().allMatch(Facts.Broker::isSilent)) {
      return ExitCode.UNREACHABLE;
    }
    return facts.brokers().stream().anyMatch(one -> one.isSilent() && !one.isFenced())
        ? ExitCode.FAILED
        : ExitCode.OK;
  }

  private static Row clusterRow(Facts facts) {
    Integer controller = facts.quorum().leader();
    if (controller == null && facts.isSingleNode()) {
      controller = facts.brokers().get(0).id();
    }
    Row row =
        Row.of("cluster")
            .with("clusterId", facts.clusterId())
            .with("controllerId", controller)
            .with("brokers", (int) facts.brokers().stream().filter(Facts.Broker::isUp).count())
            .with(
                "topics",
                (int) facts.partitions().stream().map(Facts.Partition::topic).distinct().count())
            .with("partitions", facts.partitions().size());
    return facts.isSingleNode() ? row : row.with("survives", facts.quorum().survives());
  }

  private static Row brokerRow(Facts.Broker node, Facts facts) {
    int id = node.id();
    Row row =
        Row.under("broker")
            .with("broker", id)
            .with("host", node.host())
            .with("port", node.host() == null ? null : Integer.valueOf(node.port()))
            .with("rack", node.rack());
    if (facts.brokers().size() == 1) {
      return row;
    }
    return row.with("state", node.isUp() ? "running" : "down")
        .with("replicas", count(facts, one -> one.replicas().contains(id)))
        .with(
            "outOfSync",
            count(
                facts,
                one -> one.replicas().contains(id) && !(node.isUp() && one.isr().contains(id))))
        .with("leaders", count(facts, one -> one.leader() == id));
  }

  private static int count(Facts facts, Predicate<Facts.Partition> property) {
    return (int) facts.partitions().stream().filter(property).count();
  }

  private static Row voterRow(Quorum.Voter voter, Quorum quorum) {
    String state = voter.isUp() == null ? "unknown" : voter.isUp() ? "follower" : "down";
    return Row.under("voter")
        .with("voter", voter.id())
        .with("state", Integer.valueOf(voter.id()).equals(quorum.leader()) ? "leader" : state);
  }

  private static List<Row> directoryRows(ClusterSurvey survey, Facts facts) {
    List<Row> rows = new ArrayList<>();
    new TreeMap<>(
            survey.askAll(
                facts.brokers().stream().filter(one -> !one.isSilent()).toList(),
                new DescribeLogDirsRequest.Builder(
                    new DescribeLogDirsRequestData().setTopics(null))))
        .forEach((id, response) ->
            ((DescribeLogDirsResponseData) response.data())
                .results().stream()
                    .sorted(Comparator.comparing(DescribeLogDirsResult::logDir))
                    .forEach(directory -> rows.add(directoryRow(id, directory))));
    return rows;
  }

  private static Row directoryRow(int broker, DescribeLogDirsResult directory) {
    List<DescribeLogDirsPartition> held =
        directory.topics().stream().flatMap(topic -> topic.partitions().stream()).toList();
    Row row =
        Row.under("directory")
            .with("broker", broker)
            .with("path", directory.logDir())
            .with("partitions", held.size())
            .with(
                "sizeBytes",
                held.stream().mapToLong(DescribeLogDirsPartition::partitionSize).sum());
    if (directory.totalBytes() >= 0) {
      row.with("freeBytes", directory.usableBytes()).with("totalBytes", directory.totalBytes());
    }
    return row.with("offline", directory.errorCode() != Errors.NONE.code());
  }

  private static List<Row> featureRows(ClusterSurvey survey) {
    return ((ApiVersionsResponseData) survey.ask(new ApiVersionsRequest.Builder()).data())
        .finalizedFeatures().stream()
            .sorted(Comparator.comparing(FinalizedFeatureKey::name))
            .map(feature ->
                Row.under("feature")
                    .with("feature", feature.name())
                    .with("level", (int) feature.maxVersionLevel()))
            .toList();
  }
}
