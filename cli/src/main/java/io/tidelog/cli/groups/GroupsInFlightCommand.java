package io.tidelog.cli.groups;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.health.Facts;
import io.tidelog.health.Finding;
import io.tidelog.metrics.ShareWindow;
import io.tidelog.share.InFlight;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code tidelog groups in-flight}. */
@Command(
    name = "in-flight",
    description = {
      "Print the unfinished records of a share group: who holds them, how often they were delivered, and until when.",
      "",
      "A record is marked as blocking if its partition delivers no new records until it is finished.",
      ""
    },
    footer = {"", "Example:", "  tidelog groups in-flight workers"})
final class GroupsInFlightCommand implements Callable<Integer> {
  private final InstantSource clock;
  private final Streams streams;

  @Parameters(paramLabel = "NAME", description = "The share group.")
  private String group;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  GroupsInFlightCommand(InstantSource clock, Streams streams) {
    this.clock = clock;
    this.streams = streams;
  }

  @Override
  public Integer call() {
    Map<String, String> clientIds = new HashMap<>();
    List<Facts.Broker> brokers;
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Groups groups = new Groups(admin);
      groups.requireShare(group);
      groups.members(List.of(group)).get(group).forEach(m -> clientIds.put(m.id(), m.clientId()));
      brokers = admin.brokers();
    }
    List<ShareWindow> windows = new ArrayList<>();
    List<Integer> unknown = new ArrayList<>();
    try (ClusterSurvey survey = ClusterSurvey.open(broker)) {
      Map<Integer, AbstractResponse> responses =
          survey.askAll(brokers, new DescribeConfigsRequest.Builder(InFlight.request(group)));
      for (Facts.Broker one : brokers) {
        Optional.ofNullable(responses.get(one.id()))
            .flatMap(
                response -> InFlight.read(group, (DescribeConfigsResponseData) response.data()))
            .ifPresentOrElse(windows::addAll, () -> unknown.add(one.id()));
      }
    }
    windows.sort(InFlight.ORDER);
    print(windows, clientIds);
    if (!unknown.isEmpty()) {
      throw CommandException.failed(
          "the partitions of the brokers %s are not shown: they did not respond, or they run Kafka, which does not report records in flight"
              .formatted(unknown.stream().sorted().toList()));
    }
    return ExitCode.OK;
  }

  private void print(List<ShareWindow> windows, Map<String, String> clientIds) {
    Output output = format.open(streams);
    Instant now = Instant.ofEpochMilli(clock.millis());
    List<Row> ranges = new ArrayList<>();
    for (ShareWindow window : windows) {
      for (ShareWindow.Range range : window.ranges()) {
        ranges.add(
            row("range", window)
                .with("firstOffset", range.firstOffset())
                .with("lastOffset", range.lastOffset())
                .with("state", Finding.nameOf(range.state()))
                .with("deliveryCount", range.deliveryCount())
                .with("clientId", clientIds.get(range.memberId()))
                .with("memberId", range.memberId())
                .with(
                    "deadline",
                    range.remainingMs() < 0 ? null : now.plusMillis(range.remainingMs()))
                .with("blocking", window.isBlocked() && range.equals(window.ranges().get(0))));
      }
    }
    output.table(windows.stream().map(GroupsInFlightCommand::windowRow).toList(), "group");
    output.table(ranges, "group", "memberId");
    output.noteIfEmpty(ranges, "No record is in flight.");
    if (windows.stream().anyMatch(ShareWindow::isTruncated)) {
      output.note("Only the first ranges of a partition are shown. Its counts include all.");
    }
  }

  private static Row windowRow(ShareWindow window) {
    Row row =
        row("window", window)
            .with("startOffset", window.startOffset())
            .with("acquired", window.acquired())
            .with("available", window.available())
            .with("delayed", window.delayed())
            .with("archiving", window.archiving())
            .with("blockedMs", window.isBlocked() ? Long.valueOf(window.blockedMs()) : null);
    return window.deadLetterError() == null
        ? row
        : row.with("deadLetterError", window.deadLetterError());
  }

  private static Row row(String kind, ShareWindow window) {
    return Row.of(kind)
        .with("group", window.group())
        .with("topic", window.topic())
        .with("partition", window.partition());
  }
}
