package io.tidelog.lag;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.activity.Caller;
import io.tidelog.activity.Change;
import io.tidelog.activity.Progress;
import io.tidelog.activity.Progress.Sample;
import io.tidelog.activity.Reader;
import io.tidelog.activity.Trouble;
import io.tidelog.lag.Cause.Kind;
import io.tidelog.lag.GroupFacts.Failure;
import io.tidelog.lag.GroupFacts.Member;
import io.tidelog.lag.GroupFacts.Part;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The habits that take minutes with real consumers. Each log ends at offset 1,000. */
class ExplanationTest {
  private static final long MINUTE = 60_000;
  private static final Caller APP = new Caller("app", "10.0.0.1");
  private static final Reader SILENT =
      new Reader(APP, "t", 0, 300, null, 2 * MINUTE, true, false, false, false, null, null, null);

  private final List<Member> members =
      new ArrayList<>(List.of(new Member("a", APP, 1, 60 * MINUTE, 1_000L)));
  private final List<Part> parts = new ArrayList<>();
  private final List<Part> unowned = new ArrayList<>();
  private final List<Change> changes = new ArrayList<>();
  private final List<Sample> history = new ArrayList<>();
  private final List<Failure> errors = new ArrayList<>();
  private final List<Progress.Loss> losses = new ArrayList<>();
  private String state = "Stable";
  private Long commitAgoMs = 1_000L;
  private long intervalMs = 5_000;
  private long calmMs = 60 * MINUTE;

  private void part(String owner, long committed, long ageMs, long unmovedMs, Reader reader) {
    LogFacts log = new LogFacts(0, 1_000, 1_000, committed, ageMs, null, null, null, null);
    parts.add(new Part("t", parts.size(), 1, committed, owner, unmovedMs, log, reader));
  }

  private static Reader atTheEnd(boolean prefetches) {
    return new Reader(
        APP, "t", 0, 1_000, null, 100, true, true, false, prefetches, null, null, null);
  }

  private GroupFacts facts() {
    return new GroupFacts(
        "g",
        false,
        members.isEmpty() ? "Empty" : state,
        commitAgoMs,
        intervalMs,
        calmMs,
        members,
        parts,
        unowned,
        history,
        changes,
        losses,
        errors,
        List.of());
  }

  private List<Kind> kinds() {
    return Explanation.of(facts(), Explanation.PATIENCE_MS).stream().map(Cause::kind).toList();
  }

  private void change(Change.Kind kind, String member, long minutesAgo) {
    changes.add(new Change(kind, member, APP, "about secret", minutesAgo * MINUTE, false));
  }

  @Test
  void a_client_that_assigns_and_commits_every_five_minutes_keeps_up_if_its_fetches_prove_it() {
    members.clear();
    intervalMs = 5 * MINUTE;
    part(null, 100, 4 * MINUTE, 4 * MINUTE, atTheEnd(false));
    assertThat(kinds()).containsExactly(Kind.KEEPING_UP);
    parts.clear();
    part(null, 100, 11 * MINUTE, 11 * MINUTE, atTheEnd(true));
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
  }

  @Test
  void a_group_has_no_lag_in_time_while_that_of_a_committed_partition_is_unknown() {
    part("a", 100, MINUTE, 0, null);
    parts.add(new Part("t", 1, 2, null, "a", 0, null, null));
    assertThat(facts().lagMs()).isEqualTo(MINUTE);
    parts.add(new Part("t", 2, 2, 100L, "a", 0, null, null));
    assertThat(facts().lagMs()).isNull();
    assertThat(Explanation.of(facts(), Explanation.PATIENCE_MS))
        .flatMap(Cause::evidence)
        .contains("Its lag is at least 900 offsets.");
  }

  @Test
  void a_partition_that_waits_for_its_turn_at_a_slow_member_is_not_stuck() {
    part("a", 100, 5 * MINUTE, 3 * MINUTE, SILENT);
    assertThat(kinds()).containsExactly(Kind.STUCK);
    part("a", 100, 5 * MINUTE, 0, null);
    history.addAll(
        List.of(
            new Sample(2 * MINUTE, 0, 0, 0, 0),
            new Sample(MINUTE, 0, 60, 60, 0),
            new Sample(0, 0, 120, 240, 0)));
    assertThat(kinds()).containsExactly(Kind.SLOWER_THAN_PRODUCERS);
  }

  @Test
  void no_record_is_offered_for_skipping_if_all_partitions_of_a_member_stand_still() {
    part("a", 100, 5 * MINUTE, 3 * MINUTE, SILENT);
    part("a", 200, 4 * MINUTE, 3 * MINUTE, SILENT);
    Cause stuck = Explanation.of(facts(), Explanation.PATIENCE_MS).get(0);
    assertThat(stuck.kind()).isEqualTo(Kind.STUCK);
    assertThat(stuck.skipCommand("g", List.of())).isNull();
  }

  @Test
  void a_sink_that_collects_the_records_of_a_quiet_partition_is_not_stuck() {
    part("a", 970, 2 * MINUTE, 2 * MINUTE, atTheEnd(true));
    part("a", 1_000, 0, 0, null);
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
    assertThat(main().next()).contains("sink", "commits every partition").doesNotContain("again");
  }

  @Test
  void a_prefetch_without_any_commit_is_no_progress() {
    LogFacts log = new LogFacts(0, 1_000, 1_000, 0, null, null, null, null, null);
    parts.add(new Part("t", 0, 1, null, "a", 0, log, atTheEnd(true)));
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
  }

  @Test
  void a_producer_with_the_same_client_id_does_not_make_the_group_denied() {
    part("a", 1_000, 0, 0, null);
    errors.add(
        new Failure(APP, new Trouble("Metadata", "TOPIC_AUTHORIZATION_FAILED", "x", null, 0)));
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
    assertThat(main().evidence().get(0)).contains("for topic x");
  }

  @Test
  void offsets_that_were_skipped_and_offsets_that_will_be_count_once_each() {
    losses.add(new Progress.Loss("t", 0, 700, 800, 1_000));
    LogFacts log = new LogFacts(810, 1_000, 1_000, 810, 0L, null, null, null, null);
    parts.add(new Part("t", 0, 1, 790L, "a", 0, log, null));
    assertThat(Explanation.of(facts(), Explanation.PATIENCE_MS))
        .singleElement()
        .satisfies(cause -> assertThat(cause.summary()).contains("deleted 710 offsets"));
  }

  @Test
  void what_a_consumer_fetched_without_a_commit_is_unread_once_it_has_gone() {
    members.clear();
    LogFacts log = new LogFacts(800, 1_000, 1_000, 800, 1L, null, null, null, null);
    Reader gone =
        new Reader(APP, "t", 0, 1_000, null, 100, false, true, false, false, null, null, null);
    parts.add(new Part("t", 0, 1, 5L, null, 0, log, gone));
    assertThat(kinds()).containsExactly(Kind.RECORDS_DELETED, Kind.NO_MEMBERS);
  }

  @Test
  void pending_offsets_and_an_endless_rebalance_are_named() {
    members.set(0, new Member("a", APP, 1, 60 * MINUTE, null));
    part("a", 100, 2 * MINUTE, 2 * MINUTE, null);
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
    errors.add(
        new Failure(APP, new Trouble("OffsetFetch", "UNSTABLE_OFFSET_COMMIT", null, "g", 0)));
    assertThat(kinds()).containsExactly(Kind.OPEN_TRANSACTION);
    errors.clear();
    state = "PreparingRebalance";
    assertThat(kinds()).containsExactly(Kind.REBALANCING);
  }

  @Test
  void a_nightly_job_that_has_just_started_is_not_stuck() {
    members.set(0, new Member("a", APP, 1, 3_000, null));
    commitAgoMs = 1_400 * MINUTE;
    part("a", 100, 1_400 * MINUTE, commitAgoMs, null);
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
    state = "PreparingRebalance";
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
  }

  @Test
  void a_consumer_that_has_exited_after_a_denial_is_denied_and_has_no_members() {
    members.clear();
    part(null, 100, MINUTE, MINUTE, null);
    errors.add(
        new Failure(APP, new Trouble("Metadata", "TOPIC_AUTHORIZATION_FAILED", "t", null, 0)));
    assertThat(kinds()).containsExactly(Kind.DENIED, Kind.NO_MEMBERS);
  }

  @Test
  void a_rolling_restart_is_no_repeated_rebalance_but_a_member_that_keeps_crashing_is() {
    part("a", 1_000, 0, 0, null);
    for (int i = 0; i < 5; i++) {
      change(Change.Kind.LEFT, "old-" + i, 9 - i);
      change(Change.Kind.JOINED, "new-" + i, 9 - i);
      change(Change.Kind.REJOINED, "a", 9 - i);
      members.add(new Member("new-" + i, APP, 1, (9 - i) * MINUTE, null));
    }
    assertThat(kinds()).containsExactly(Kind.KEEPING_UP);
    for (int i = 0; i < 3; i++) {
      change(Change.Kind.JOINED, "crashed-" + i, 3 - i);
    }
    assertThat(kinds()).as("three of four were killed").containsExactly(Kind.KEEPING_UP);
    change(Change.Kind.JOINED, "crashed-3", 0);
    assertThat(Explanation.of(facts(), Explanation.PATIENCE_MS))
        .singleElement()
        .satisfies(cause -> assertThat(cause.next()).contains("crashed or missed its heartbeats"));
  }

  @Test
  void a_job_that_runs_each_minute_is_no_repeated_rebalance() {
    members.clear();
    part(null, 1_000, 0, 0, null);
    for (int i = 0; i < 5; i++) {
      change(Change.Kind.JOINED, "run-" + i, 5 - i);
      change(Change.Kind.LEFT, "run-" + i, 5 - i);
    }
    assertThat(kinds()).containsExactly(Kind.NO_MEMBERS);
  }

  @Test
  void a_stranger_that_is_denied_does_not_become_the_main_cause() {
    part("a", 1_000, 0, 0, null);
    Trouble denial = new Trouble("FindCoordinator", "GROUP_AUTHORIZATION_FAILED", null, "g", 0);
    errors.add(new Failure(new Caller("stranger", "10.0.0.2"), denial));
    assertThat(kinds()).containsExactly(Kind.KEEPING_UP, Kind.DENIED);
  }

  private Cause main() {
    return Explanation.of(facts(), Explanation.PATIENCE_MS).get(0);
  }

  private static Reader begunAt(Long offset) {
    return new Reader(APP, "t", 0, 1_000, offset, 100, true, true, false, true, null, null, null);
  }

  private static Reader returningTo(long offset) {
    var repeats = new Reader.Repeats(offset, 3, 3 * MINUTE, 1_000);
    return new Reader(
        APP, "t", 0, offset, offset, 100, true, false, false, true, null, repeats, null);
  }

  private void uncommitted(long next, Long ageMs, Reader reader) {
    LogFacts log = new LogFacts(0, 1_000, 1_000, next, ageMs, null, null, null, null);
    parts.add(new Part("t", parts.size(), 1, null, "a", 5 * MINUTE, log, reader));
  }

  /** For the last two minutes, in offsets a minute. */
  private void rates(long consumed, long produced) {
    history.clear();
    for (int i = 0; i < 4; i++) {
      history.add(new Sample((3 - i) * MINUTE, 900, i * consumed, i * produced, 0));
    }
  }

  private void visits(int count, boolean mayHaveTimedOut) {
    for (int i = 0; i < count; i++) {
      long agoMs = (count - i) * MINUTE;
      changes.add(new Change(Change.Kind.JOINED, "run-" + i, APP, null, agoMs, false));
      changes.add(
          new Change(Change.Kind.LEFT, "run-" + i, APP, null, agoMs - 20_000, mayHaveTimedOut));
    }
  }

  @Test
  void a_backlog_in_a_partition_without_a_commit_counts() {
    part("a", 1_000, 0, 0, null);
    uncommitted(0, 5 * MINUTE, begunAt(0L));
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
    part("a", 100, 5 * MINUTE, 0, null);
    rates(190, 0);
    assertThat(main().summary()).contains("catching up", "10 min");
    assertThat(main().evidence().get(0)).contains("900 offsets", "1,000 offsets of t-1");
  }

  @Test
  void a_partition_without_a_commit_is_healthy_only_if_its_start_is_known() {
    part("a", 100, 5 * MINUTE, 0, null);
    rates(190, 0);
    uncommitted(1_000, 0L, begunAt(1_000L));
    assertThat(kinds()).containsExactly(Kind.CATCHING_UP);
    uncommitted(0, null, begunAt(null));
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
  }

  @Test
  void a_burst_is_not_the_rate_of_the_producers() {
    part("a", 100, MINUTE, 0, null);
    history.addAll(
        List.of(
            new Sample(3 * MINUTE, 0, 0, 0, 0),
            new Sample(2 * MINUTE, 0, 10, 10, 0),
            new Sample(50_000, 1_000, 20, 1_020, 0),
            new Sample(0, 900, 130, 1_030, 0)));
    assertThat(kinds()).containsExactly(Kind.CATCHING_UP);
  }

  @Test
  void a_member_that_hangs_is_not_hidden_by_one_that_catches_up() {
    members.add(new Member("b", APP, 1, 60 * MINUTE, 3 * MINUTE));
    part("a", 100, 5 * MINUTE, 0, null);
    part("b", 100, 5 * MINUTE, 3 * MINUTE, SILENT);
    rates(190, 0);
    assertThat(main().summary()).contains("offset 100 of t-1", "hangs");
  }

  @Test
  void a_member_that_has_just_finished_another_partition_is_not_stuck() {
    part("a", 1_000, 0, 1_000, null);
    part("a", 0, 10 * MINUTE, 10 * MINUTE, SILENT);
    calmMs = 1_000;
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
    assertThat(main().skips()).isFalse();
    calmMs = MINUTE;
    Cause impatient = Explanation.of(facts(), 2_000).get(0);
    assertThat(impatient.kind()).isEqualTo(Kind.STUCK);
    assertThat(impatient.skips()).isFalse();
    calmMs = 3 * MINUTE;
    assertThat(main().skipCommand("g", List.of())).contains("t:1 --to 1");
  }

  @Test
  void a_record_at_which_a_consumer_restarts_comes_before_the_rebalances() {
    members.clear();
    part(null, 7, 5 * MINUTE, 5 * MINUTE, returningTo(7));
    visits(4, false);
    assertThat(kinds()).containsExactly(Kind.STUCK, Kind.REBALANCING);
    assertThat(main().skips()).isTrue();
  }

  @Test
  void a_record_that_only_takes_too_long_is_not_offered_for_skipping() {
    members.clear();
    part(null, 7, 5 * MINUTE, 5 * MINUTE, returningTo(7));
    visits(4, true);
    assertThat(kinds()).containsExactly(Kind.REBALANCING, Kind.STUCK);
    assertThat(Explanation.of(facts(), Explanation.PATIENCE_MS)).noneMatch(Cause::skips);
  }

  @Test
  void records_that_wait_for_the_next_run_of_a_job_raise_no_alarm() {
    members.clear();
    visits(4, false);
    part(null, 900, 40_000, 40_000, null);
    assertThat(kinds()).containsExactly(Kind.NO_MEMBERS);
    assertThat(Explanation.headline(facts())).isEmpty();
  }

  @Test
  void a_consumer_that_restarts_and_never_commits_is_undecided_between_its_runs() {
    members.clear();
    commitAgoMs = null;
    visits(2, false);
    assertThat(kinds()).containsExactly(Kind.NO_MEMBERS);
    changes.clear();
    visits(3, false);
    assertThat(kinds()).containsExactly(Kind.UNDECIDED, Kind.NO_MEMBERS);
    assertThat(Explanation.headline(facts()).orElseThrow().summary()).contains("first record");
  }

  @Test
  void a_job_that_rereads_a_topic_and_never_commits_is_not_stuck() {
    members.set(0, new Member("a", APP, 1, 5_000, null));
    commitAgoMs = null;
    visits(3, false);
    uncommitted(0, 60 * MINUTE, returningTo(0));
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
    assertThat(main().skips()).isFalse();
    assertThat(main().evidence().get(0)).contains("went back 3 times to offset 0 of t-0");
    commitAgoMs = 1_000L;
    part("a", 1_000, 0, 0, null);
    assertThat(kinds()).as("it commits in another partition").containsExactly(Kind.STUCK);
  }

  @Test
  void the_last_commit_of_a_replaced_member_raises_no_alarm() {
    part("a", 1_000, 0, 0, null);
    part(null, 19, 60 * MINUTE, 60 * MINUTE, null);
    Caller replaced = new Caller("app", "10.0.0.2");
    changes.add(new Change(Change.Kind.EXPELLED, "old", replaced, null, 1_000, true));
    errors.add(
        new Failure(replaced, new Trouble("OffsetCommit", "UNKNOWN_MEMBER_ID", null, "g", 1_000)));
    assertThat(kinds()).containsExactly(Kind.KEEPING_UP, Kind.UNASSIGNED);
  }

  @Test
  void a_client_that_assigns_and_shares_its_group_with_a_member_is_rejected() {
    part("a", 1_000, 0, 0, null);
    Trouble commit = new Trouble("OffsetCommit", "UNKNOWN_MEMBER_ID", null, "g", 0);
    errors.add(new Failure(new Caller("assigner", "10.0.0.2"), commit));
    assertThat(kinds()).containsExactly(Kind.KEEPING_UP);
    part(null, 19, 4 * MINUTE, 4 * MINUTE, null);
    assertThat(kinds()).containsExactly(Kind.REJECTED);
    errors.clear();
    assertThat(kinds()).containsExactly(Kind.KEEPING_UP, Kind.UNASSIGNED);
  }

  @Test
  void four_members_that_become_one_raise_no_alarm() {
    part("a", 1_000, 0, 0, null);
    for (int i = 0; i < 3; i++) {
      change(Change.Kind.JOINED, "extra-" + i, 4 - i);
    }
    for (int i = 0; i < 3; i++) {
      change(Change.Kind.LEFT, "extra-" + i, 0);
    }
    assertThat(kinds()).containsExactly(Kind.KEEPING_UP);
  }

  @Test
  void long_pauses_between_earlier_commits_do_not_make_waiting_records_healthy() {
    intervalMs = 10 * MINUTE;
    part("a", 300, 3 * MINUTE, 3 * MINUTE, atTheEnd(true));
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
  }

  @Test
  void a_topic_that_a_member_is_denied_stays_the_cause_while_it_commits_in_another() {
    part("a", 1_000, 0, 0, null);
    errors.add(
        new Failure(
            APP, new Trouble("Metadata", "TOPIC_AUTHORIZATION_FAILED", "x", "g", 4 * MINUTE)));
    assertThat(kinds()).containsExactly(Kind.DENIED);
    members.set(0, new Member("a", APP, 1, MINUTE, 1_000L));
    assertThat(kinds()).as("restarted without that topic").containsExactly(Kind.KEEPING_UP);
  }

  @Test
  void any_rejection_from_which_a_client_does_not_recover_is_a_cause() {
    members.clear();
    errors.add(new Failure(APP, new Trouble("OffsetCommit", "ILLEGAL_GENERATION", null, "g", 0)));
    errors.add(new Failure(APP, new Trouble("JoinGroup", "NOT_COORDINATOR", null, "g", 0)));
    assertThat(kinds()).containsExactly(Kind.NO_MEMBERS);
    errors.add(new Failure(APP, new Trouble("JoinGroup", "INVALID_SESSION_TIMEOUT", null, "g", 0)));
    assertThat(kinds()).containsExactly(Kind.REJECTED, Kind.NO_MEMBERS);
    assertThat(main().next()).contains("group.min.session.timeout.ms");
  }

  @Test
  void a_commit_past_the_end_is_a_problem_also_without_members() {
    part("a", 5_000, 0, 0, null);
    assertThat(kinds()).containsExactly(Kind.COMMITTED_PAST_END);
    members.clear();
    assertThat(Explanation.headline(facts()).orElseThrow().kind().isProblem()).isTrue();
  }

  private void added(long end, long ageMs) {
    unowned.clear();
    LogFacts log = new LogFacts(0, end, end, 0, ageMs, null, null, null, null);
    unowned.add(new Part("t", 9, 1, null, null, 0, log, null));
  }

  @Test
  void records_in_a_partition_without_an_owner_are_never_healthy_and_at_last_a_problem() {
    part("a", 1_000, 0, 0, null);
    added(0, 0);
    assertThat(kinds()).containsExactly(Kind.KEEPING_UP);
    added(500, 1);
    assertThat(kinds()).containsExactly(Kind.UNASSIGNED);
    assertThat(main().evidence())
        .containsExactly("t-9 has 500 offsets that the group has not read.");
    added(500, 11 * MINUTE);
    part("a", 100, 5 * MINUTE, 0, null);
    rates(190, 0);
    assertThat(kinds()).containsExactly(Kind.UNASSIGNED);
    added(500, 16 * MINUTE);
    assertThat(kinds()).containsExactly(Kind.NEVER_ASSIGNED);
    change(Change.Kind.REJOINED, "a", 0);
    assertThat(kinds())
        .as("it has just subscribed to an old topic")
        .containsExactly(Kind.UNASSIGNED);
  }

  @Test
  void a_fenced_member_is_a_problem_despite_later_commits_until_a_member_joins() {
    part("a", 1_000, 0, 0, null);
    changes.add(
        new Change(Change.Kind.EXPELLED, "b", APP, "FENCED_INSTANCE_ID", 12 * MINUTE, true));
    assertThat(kinds()).as("its successor runs").containsExactly(Kind.KEEPING_UP);
    members.clear();
    assertThat(kinds()).containsExactly(Kind.REJECTED, Kind.NO_MEMBERS);
    assertThat(Explanation.of(facts(), Explanation.PATIENCE_MS).toString())
        .contains("group.instance.id")
        .doesNotContain("normal");
    change(Change.Kind.JOINED, "c", 1);
    assertThat(kinds()).containsExactly(Kind.NO_MEMBERS);
  }

  @Test
  void the_join_that_has_fenced_a_member_does_not_count_as_its_return() {
    part("a", 1_000, 0, 0, null);
    change(Change.Kind.JOINED, "b", 13);
    changes.add(
        new Change(Change.Kind.EXPELLED, "b", APP, "FENCED_INSTANCE_ID", 12 * MINUTE, true));
    change(Change.Kind.JOINED, "a", 12);
    members.clear();

    assertThat(kinds()).contains(Kind.REJECTED);
  }

  @Test
  void a_static_member_that_restarts_is_told_about_its_old_session() {
    part("a", 1_000, 0, 0, null);
    errors.add(
        new Failure(
            APP, new Trouble("ConsumerGroupHeartbeat", "UNRELEASED_INSTANCE_ID", null, "g", 0)));
    assertThat(main().next()).contains("old session", "group.consumer.session.timeout.ms");
  }

  @Test
  void a_partition_that_a_member_never_fetches_is_stuck_if_its_other_fetches_are_seen() {
    part("a", 100, 210_000, 210_000, null);
    assertThat(kinds()).containsExactly(Kind.UNDECIDED);
    part("a", 1_000, 0, 0, atTheEnd(true));
    assertThat(kinds()).containsExactly(Kind.STUCK);
  }

  @Test
  void a_hidden_topic_leaves_no_trace() {
    parts.add(new Part("secret", 0, null, 1L, "a", 0, null, null));
    unowned.add(new Part("secret", 1, null, null, null, 0, null, null));
    change(Change.Kind.JOINED, "a", 1);
    history.add(new Sample(0, 4711, 0, 0, 0));
    errors.add(new Failure(APP, new Trouble("Fetch", "CORRUPT_MESSAGE", "secret", null, 0)));
    assertThat(facts().about(topic -> !topic.equals("secret")).toString())
        .doesNotContain("secret", "4711");
  }

  @Test
  void facts_of_any_size_survive_the_call() {
    for (int i = 0; i < 2_000; i++) {
      part("😀" + i, i, i, i, atTheEnd(i % 2 == 0));
    }
    change(Change.Kind.EXPELLED, "a", 1);
    assertThat(GroupFacts.CALL.result(GroupFacts.CALL.response(1, facts()))).contains(facts());
  }

  @Test
  void a_groups_name_stays_one_word_in_the_command() {
    Cause stuck = new Cause(Kind.STUCK, "", List.of(), null, new Cause.Place("t", 1, 7), true);
    assertThat(stuck.skipCommand("-a'; rm x", List.of())).endsWith("--to 8 -- '-a'\\''; rm x'");
  }
}
