package io.tidelog.lag;

import io.tidelog.activity.Activity;
import io.tidelog.activity.ClientRow;
import io.tidelog.activity.Progress;
import io.tidelog.feature.NodeCall;
import io.tidelog.feature.NodeFeature;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.lag.GroupSurvey.Depth;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.runtime.Platform;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follows the groups of this node's coordinator, and serves the calls about them. Thread-safe. */
public final class GroupWatch implements NodeFeature {
  private static final Logger LOG = LoggerFactory.getLogger(GroupWatch.class);

  /** One follows the groups, and the others respond to users. */
  private static final int THREADS = 3;

  private static final int MAX_SUSPECTS = 200;
  private static final long COORDINATOR_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private final Host host;
  private final Activity activity;
  private final Arrivals arrivals;
  private final Platform.Pool pool;
  private final AtomicBoolean isFollowing = new AtomicBoolean();
  private volatile List<Problem> losing = List.of();

  @FunctionalInterface
  private interface Work<T> {
    T with(GroupSurvey survey) throws InterruptedException;
  }

  public GroupWatch(Host host, Activity activity) {
    this.host = host;
    this.activity = activity;
    this.arrivals =
        new Arrivals(
            host.node().cache(), host.node().store().changes(), host.around().platform()::nanoTime);
    this.pool = host.around().platform().newPool("tidelog-lag-", THREADS);
  }

  /** Starts the periodic readings. */
  public void start() {
    host.around().scheduler().execute(arrivals::sampleAll);
    host.around().scheduler().every(Progress.INTERVAL_MS, this::tick);
  }

  private void tick() {
    arrivals.sampleAll();
    activity.expire();
    if (activity.trails().isEmpty()) {
      losing = List.of();
    } else if (isFollowing.compareAndSet(false, true)) {
      CompletableFuture<?> unused =
          survey(GroupWatch::problems)
              .whenComplete((problems, failure) -> {
                // A survey that failed does not show that the loss has ended.
                if (failure == null) {
                  losing = problems;
                }
                isFollowing.set(false);
              });
    }
  }

  private static List<Problem> problems(GroupSurvey survey) throws InterruptedException {
    List<Problem> problems = new ArrayList<>();
    for (String id : survey.follow().stream().sorted().limit(MAX_SUSPECTS).toList()) {
      problems.addAll(Deletions.problems(survey.facts(id, Depth.OFFSETS)));
    }
    return problems;
  }

  private LeaderReporter reporter() {
    return new LeaderReporter(host.node().cache(), activity, arrivals, host.around());
  }

  private Coordinated coordinated() {
    return coordinated(() -> COORDINATOR_WAIT_NANOS);
  }

  private Coordinated coordinated(LongSupplier waitNanos) {
    return new Coordinated(
        host.groups(), host.node().cache(), host.node().access().isEnforced(), waitNanos);
  }

  private LeaderRounds leaders() {
    return new LeaderRounds(host.node(), reporter(), host.around().platform());
  }

  private <T> CompletableFuture<T> survey(Work<T> work) {
    CompletableFuture<T> result = new CompletableFuture<>();
    try {
      pool.execute(() -> run(work, result));
    } catch (RejectedExecutionException closed) {
      result.completeExceptionally(Errors.COORDINATOR_NOT_AVAILABLE.exception());
    }
    return result;
  }

  private <T> void run(Work<T> work, CompletableFuture<T> result) {
    try {

      result.complete(
          work.with(new GroupSurvey(coordinated(), leaders(), activity, host.around())));
    } catch (ApiException | InterruptedException unavailable) {
      result.completeExceptionally(Errors.COORDINATOR_NOT_AVAILABLE.exception());
    } catch (RuntimeException e) {
      LOG.warn("The groups could not be read", e);
      result.completeExceptionally(e);
    }
  }

  /**
   * The lag of all groups, as far as the coordinator reports it in time. It blocks, applies no
   * ACLs, and starts the coordinator only if {@code __consumer_offsets} has records.
   */
  public GroupLags lags(Duration wait) {
    Platform platform = host.around().platform();
    long deadlineNanos = platform.nanoTime() + wait.toNanos();
    return new LagReader(coordinated(() -> deadlineNanos - platform.nanoTime()), leaders()).read();
  }

  /** Adds the times to a reading of the lag. It applies no ACLs. */
  public CompletableFuture<List<GroupAges>> ages(List<GroupLag> lags) {
    return lags.isEmpty()
        ? CompletableFuture.completedFuture(List.of())
        : survey(survey -> survey.agesOf(lags));
  }

  @Override
  public FeatureReport report() {
    return new FeatureReport(Set.of(), losing, null);
  }

  @Override
  public List<NodeCall> calls() {
    return List.of(
        ClientRow.CALL.servedBy(activity::listClients),
        LeaderReport.CALL.servedBy(
            (query, _) -> CompletableFuture.completedFuture(reporter().report(query))),
        GroupFacts.CALL.servedBy(this::reportFacts),
        GroupFacts.LIST_CALL.servedBy((query, asked) ->
            survey(survey -> survey.several(shownIn(query, asked), shownTopics(asked)))),
        GroupAges.CALL.servedBy((query, asked) ->
            survey(survey -> survey.ages(shownIn(query, asked), shownTopics(asked)))),
        GroupProblems.CALL.servedBy((_, asked) -> reportProblems(asked)));
  }

  private static Predicate<String> shownTopics(NodeCall.Asked asked) {
    return asked.shows(Permission.DESCRIBE_TOPIC);
  }

  private static List<String> shownIn(GroupAges.Query query, NodeCall.Asked asked) {
    return query.groups().stream()
        .distinct()
        .limit(GroupAges.MAX_GROUPS)
        .filter(asked.shows(Permission.DESCRIBE_GROUP))
        .toList();
  }

  /** The command asks all nodes, so the others have no result instead of an error. */
  private CompletableFuture<? extends @Nullable GroupFacts> reportFacts(
      GroupFacts.Query query, NodeCall.Asked asked) {
    String id = query.group();
    return asked.may().test(Permission.DESCRIBE_GROUP, id) && coordinated().has(id)
        ? survey(survey -> survey.facts(id, Depth.BATCHES).about(shownTopics(asked)))
        : CompletableFuture.completedFuture(null);
  }

  /** Without a group in use, it does not start the coordinator. */
  private CompletableFuture<GroupProblems> reportProblems(NodeCall.Asked asked) {
    List<String> ids =
        activity.trails().keySet().stream().filter(asked.shows(Permission.DESCRIBE_GROUP)).toList();
    return ids.isEmpty()
        ? CompletableFuture.completedFuture(GroupProblems.NONE)
        : survey(survey -> GroupProblems.of(survey.several(ids, shownTopics(asked))));
  }

  @Override
  public Phase shutdownPhase() {
    return Phase.LAST_WRITES;
  }

  /** Does not interrupt a survey, which may be reading a file. */
  @Override
  public void close() {
    pool.shutdown();
  }
}
