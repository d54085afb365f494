package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerCalls;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.terminal.Row;
import io.tidelog.health.Facts;
import io.tidelog.health.Finding;
import io.tidelog.lag.GroupProblems;
import io.tidelog.storage.text.Escape;
import io.tidelog.storage.text.Plural;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.jspecify.annotations.NullMarked;

/** The row of {@code tidelog health} that points to the groups with a problem. It never fails. */
@NullMarked
final class GroupsRow {
  private static final int MAX_SHOWN = 5;
  private static final int MAX_GROUP_CHARS = 100;
  private static final String ADVICE =
      "`tidelog explain group NAME` has the evidence and the next step.";
  private static final String INCOMPLETE =
      "not all groups were examined in time, but `tidelog groups list` examines all";

  /** A coordinator examines its groups for a second. */
  private static final long WAIT_MS = 3_000;

  private GroupsRow() {}

  /**
   * Empty if no group is marked, or if the cluster has a fault that would hold up the call. It uses
   * the survey's connections, because a broker in trouble may accept no new one.
   */
  static Optional<Row> read(
      ClusterSurvey survey, long timeoutMs, Facts facts, List<Finding> findings) {
    if (Finding.worstOf(findings) == Finding.Status.FAILED
        || facts.brokers().stream().anyMatch(one -> one.isSilent() || one.isFenced())) {
      return Optional.empty();
    }
    List<CompletableFuture<Optional<GroupProblems>>> sent =
        facts.brokers().stream().map(one -> ask(survey, one)).toList();
    survey.await(
        CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new)),
        Math.min(timeoutMs, WAIT_MS));
    boolean isComplete = sent.stream().allMatch(GroupsRow::hasResponse);
    GroupProblems found =
        GroupProblems.merged(
            sent.stream()
                .filter(GroupsRow::hasResponse)
                .flatMap(one -> one.join().stream())
                .toList());
    return rowOf(found.groups(), isComplete && found.unexamined() == 0);
  }

  private static CompletableFuture<Optional<GroupProblems>> ask(
      ClusterSurvey survey, Facts.Broker broker) {
    var request = GroupProblems.CALL.request(broker.id(), new GroupProblems.Query());
    return survey
        .send(broker, new DescribeConfigsRequest.Builder(request))
        .thenApply(one ->
            BrokerCalls.resultOf(GroupProblems.CALL, (DescribeConfigsResponseData) one.data()));
  }

  private static boolean hasResponse(CompletableFuture<?> sent) {
    return sent.isDone() && !sent.isCompletedExceptionally();
  }

  static Optional<Row> rowOf(List<GroupProblems.Marked> groups, boolean isComplete) {
    if (groups.isEmpty()) {
      return isComplete ? Optional.empty() : Optional.of(row(Finding.Status.SKIPPED, INCOMPLETE));
    }
    return Optional.of(
        row(Finding.Status.WARNING, describe(groups) + (isComplete ? "" : "; " + INCOMPLETE))
            .with("finding", "group-problems")
            .with("advice", ADVICE));
  }

  private static String describe(List<GroupProblems.Marked> groups) {
    return "%s with a problem: %s%s; see `tidelog explain group NAME`"
        .formatted(
            Plural.count(groups.size(), "group"),
            groups.stream()
                .limit(MAX_SHOWN)
                .map(
                    one -> Escape.of(one.group(), MAX_GROUP_CHARS, null) + " (" + one.cause() + ")")
                .collect(Collectors.joining(", ")),
            groups.size() > MAX_SHOWN ? " and more" : "");
  }

  private static Row row(Finding.Status status, String detail) {
    return Row.of("check")
        .with("check", "groups")
        .with("status", Finding.nameOf(status))
        .with("detail", detail);
  }
}
