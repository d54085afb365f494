package io.tidelog.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.feature.BackupSpec;
import io.tidelog.health.Facts.Broker;
import io.tidelog.health.Facts.Partition;
import io.tidelog.health.Finding.Status;
import io.tidelog.health.NodeReport.Coverage;
import io.tidelog.health.NodeReport.Damage;
import io.tidelog.health.NodeReport.Directory;
import io.tidelog.storage.heal.SourceId;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class FindingGroupTest {
  private static final List<Integer> ALL = List.of(1, 2, 3);
  private static final Directory GOOD = new Directory("/a", 100L << 30, 50L << 30, false, null);
  private static final Directory FAILED = new Directory("/b", 0, 0, false, "I/O error");

  private static Broker running(
      int id, List<Damage> damage, FeatureReport features, Directory... disks) {
    return new Broker(id, null, -1, null, false)
        .with(
            null,
            new NodeReport(
                Coverage.COMPLETE,
                "1.0",
                0,
                1,
                ALL,
                OptionalLong.of(7),
                List.of(disks),
                damage,
                List.of(),
                List.of(),
                Map.of(),
                features));
  }

  private static Broker running(int id, Directory... disks) {
    return running(id, List.of(), FeatureReport.NONE, disks);
  }

  private static Broker dead(int id) {
    return new Broker(id, null, -1, null, true)
        .with(
            new Facts.Silence("refused", Facts.Silence.Cause.NO_CONNECTION),
            NodeReport.of(Coverage.NONE));
  }

  /** Nodes 1, 2 and 3 vote. */
  private static Quorum quorumWithout(Integer... down) {
    List<Quorum.Voter> voters =
        ALL.stream().map(id -> new Quorum.Voter(id, !List.of(down).contains(id))).toList();
    return down.length < 2
        ? new Quorum(Quorum.State.ACTIVE, 1, voters, List.of())
        : new Quorum(Quorum.State.NO_CONTROLLER, null, voters, List.of());
  }

  private static Partition inSync(int minIsr, Integer... isr) {
    return new Partition("orders", minIsr, isr[0], ALL, List.of(isr), minIsr);
  }

  private static Partition offlineOnThree() {
    return new Partition("orders", 0, 1, ALL, List.of(), List.of(1, 2), List.of(3), 1);
  }

  /** Such as "failed: broker-down [under-min-isr, disk]". A skipped check has the check's name. */
  private static List<String> groups(List<Broker> brokers, Quorum quorum, Partition... partitions) {
    List<Finding> findings =
        Diagnosis.of(
            new Facts("id", brokers, List.of(partitions), quorum, List.of(), agreeing(brokers)));
    List<FindingGroup> groups = FindingGroup.of(findings);
    assertThat(
            groups.stream()
                .flatMap(
                    one -> Stream.concat(Stream.of(one.finding()), one.consequences().stream())))
        .containsExactlyInAnyOrderElementsOf(findings);
    return groups.stream()
        .filter(group -> group.status() != Status.OK)
        .map(group ->
            "%s: %s %s"
                .formatted(
                    Finding.nameOf(group.status()),
                    name(group.finding()),
                    group.consequences().stream().map(FindingGroupTest::name).toList()))
        .toList();
  }

  private static Views agreeing(List<Broker> brokers) {
    return new Views(
        brokers.stream().map(one -> Views.View.of(one.id(), Set.of(), one.report())).toList());
  }

  private static String name(Finding finding) {
    return finding.kind() == null
        ? Finding.nameOf(finding.check())
        : Finding.nameOf(finding.kind());
  }

  @Test
  void a_dead_node_is_one_group_that_is_as_bad_as_its_worst_consequence() {
    List<Broker> brokers = List.of(running(1, GOOD), running(2, GOOD), dead(3));

    assertThat(
            groups(brokers, quorumWithout(3), inSync(2, 1, 2), inSync(3, 1, 2), inSync(1, 3, 1, 2)))
        .containsExactly(
            "failed: broker-down [offline-partitions, under-min-isr, voter-down, quorum-at-risk, under-replicated, disk, offsets, transactions, certificates]");
  }

  @Test
  void a_replica_that_lags_on_a_running_broker_is_not_blamed_on_the_dead_node() {
    List<Broker> brokers = List.of(running(1, GOOD), running(2, GOOD), dead(3));

    assertThat(groups(brokers, quorumWithout(3), inSync(2, 1, 2), inSync(1, 1)))
        .contains("warning: under-replicated []");
  }

  private static List<String> adviceAbout(Broker third) {
    List<Broker> brokers = List.of(running(1, GOOD), running(2, GOOD), third);
    return Diagnosis.of(
            new Facts(
                "id", brokers, List.of(inSync(2, 1, 2)), quorumWithout(3), List.of(), Views.NONE))
        .stream()
        .filter(one -> one.nodes().contains(3) && one.kind() != Finding.Kind.QUORUM_AT_RISK)
        .map(Finding::advice)
        .toList();
  }

  @Test
  void the_advice_is_to_start_a_node_only_if_it_is_stopped() {
    Broker hung =
        dead(3)
            .with(
                new Facts.Silence("no response", Facts.Silence.Cause.TIMEOUT),
                NodeReport.of(Coverage.NONE));
    Broker fenced = dead(3).with(null, running(3, GOOD).report());

    assertThat(adviceAbout(dead(3))).hasSize(3).allMatch(advice -> advice.startsWith("Start "));
    assertThat(adviceAbout(hung)).hasSize(3).allMatch(advice -> advice.contains("may hang"));
    assertThat(adviceAbout(fenced)).hasSize(3).allMatch(advice -> advice.contains("responded"));
    assertThat(adviceAbout(running(3, GOOD)))
        .hasSize(2)
        .noneMatch(advice -> advice.contains("Start") || advice.contains("replace-disk"));
  }

  @Test
  void a_dedicated_controller_that_is_down_is_a_cause_of_its_own() {
    assertThat(groups(List.of(running(1, GOOD), dead(4)), quorumWithout(3)))
        .containsExactly(
            "warning: broker-down [disk, offsets, transactions, certificates]",
            "warning: voter-down [quorum-at-risk]");
  }

  @Test
  void dead_brokers_explain_a_missing_controller_only_if_they_took_the_majority() {
    assertThat(groups(List.of(running(1, GOOD), dead(2), dead(3)), quorumWithout(2, 3)))
        .containsExactly(
            "failed: broker-down [no-controller, disk, offsets, transactions, certificates]");
    assertThat(groups(List.of(running(1, GOOD), dead(2)), quorumWithout(2, 3)))
        .startsWith("failed: no-controller []");
  }

  @Test
  void a_failed_directory_explains_only_the_replicas_that_the_metadata_has_offline() {
    List<Broker> brokers = List.of(running(1, GOOD), running(2, GOOD), running(3, GOOD, FAILED));

    assertThat(groups(brokers, quorumWithout(), offlineOnThree()))
        .containsExactly("failed: disk-failed [under-replicated]");
    assertThat(groups(brokers, quorumWithout(), offlineOnThree(), inSync(1, 1, 2)))
        .containsExactly("failed: disk-failed []", "warning: under-replicated []");
  }

  @Test
  void a_full_directory_explains_the_replicas_that_the_metadata_has_offline() {
    Directory full = new Directory("/c", 100L << 30, 0, true, null);

    assertThat(
            groups(
                List.of(running(1, GOOD), running(2, GOOD), running(3, full)),
                quorumWithout(),
                offlineOnThree()))
        .containsExactly("failed: disk-full [under-replicated]");
    assertThat(
            groups(
                List.of(running(1, GOOD), running(2, GOOD), running(3, full, FAILED)),
                quorumWithout(),
                offlineOnThree()))
        .contains("warning: under-replicated []");
  }

  private static Partition withoutLeader(int index) {
    return new Partition("orders", index, -1, ALL, List.of(), 2);
  }

  private static Broker writer(String error, OptionalInt awaited, int... lagging) {
    List<FeatureReport.Problem> lags =
        IntStream.of(lagging)
            .mapToObj(index ->
                new FeatureReport.Problem(
                    BackupSpec.BACKUP_LAGGING,
                    "orders",
                    "the restore points have no complete copy of orders-" + index + ": why",
                    "Remove the cause.",
                    OptionalInt.of(index)))
            .toList();
    BackupStatus status = new BackupStatus(1, 7, 20_000, false, error, awaited);
    return running(1, List.of(), new FeatureReport(Set.of(), lags, status), GOOD);
  }

  /** A broker with the same backup location as the writer. */
  private static Broker standby(int id) {
    BackupStatus status = new BackupStatus(1, 0, 0, false, "", OptionalInt.empty());
    return running(id, List.of(), new FeatureReport(Set.of(), List.of(), status), GOOD);
  }

  @Test
  void partitions_that_wait_for_a_dead_node_after_a_crash_of_all_are_its_consequence() {
    assertThat(
            groups(
                List.of(running(1, GOOD), running(2, GOOD), dead(3)),
                quorumWithout(3),
                withoutLeader(0)))
        .singleElement()
        .asString()
        .startsWith("failed: broker-down [offline-partitions,");
    assertThat(
            groups(
                List.of(running(1, GOOD), running(2, GOOD), running(3, GOOD), dead(4)),
                quorumWithout(),
                withoutLeader(0)))
        .startsWith("failed: offline-partitions []");
  }

  @Test
  void a_dead_node_explains_a_failing_backup_only_if_the_writer_waits_for_it() {
    Quorum none = quorumWithout(2, 3);

    assertThat(groups(List.of(writer("refused", OptionalInt.of(3)), dead(2), dead(3)), none))
        .singleElement()
        .asString()
        .contains("broker-down", "backup-failing");
    for (OptionalInt awaited : List.of(OptionalInt.empty(), OptionalInt.of(30))) {
      assertThat(groups(List.of(writer("broker 3: refused", awaited), dead(2), dead(3)), none))
          .contains("warning: backup-failing []");
    }
  }

  @Test
  void a_missing_leader_explains_the_lag_of_its_own_partition_in_the_backup() {
    int[] many = IntStream.range(0, 15).toArray();
    Partition[] offline =
        IntStream.of(many).mapToObj(FindingGroupTest::withoutLeader).toArray(Partition[]::new);

    assertThat(
            groups(
                List.of(writer("", OptionalInt.empty(), many), standby(2), dead(3)),
                quorumWithout(3),
                offline))
        .singleElement()
        .asString()
        .contains("broker-down", "backup-lagging");
    assertThat(
            groups(
                List.of(writer("", OptionalInt.empty(), 10), standby(2), dead(3)),
                quorumWithout(3),
                withoutLeader(1)))
        .contains("warning: backup-lagging []");
  }

  @Test
  void what_a_backup_waits_for_is_read_from_its_field_and_not_from_a_sentence() {
    for (OptionalInt awaited : List.of(OptionalInt.empty(), OptionalInt.of(2))) {
      NodeReport sent = writer("broker 3: refused", awaited, 5).report();
      assertThat(
              ReportConfigs.read(ReportConfigs.response(1, sent).results().get(0).configs())
                  .map(NodeReport::features))
          .hasValue(sent.features());
    }
  }

  @Test
  void a_finding_with_two_causes_stays_on_its_own() {
    List<Broker> brokers = List.of(running(1, GOOD), dead(2), running(3, GOOD, FAILED));

    assertThat(groups(brokers, quorumWithout(2), offlineOnThree()))
        .contains("failed: disk-failed []", "warning: under-replicated []");
  }

  @Test
  void lost_records_are_never_beneath_the_dead_node_that_has_the_other_copy() {
    Damage lacking =
        new Damage(
            "orders", 0, Damage.State.UNAVAILABLE, "offset 5", List.of(new SourceId.Replica(3)));
    var lost =
        new FeatureReport.Problem(Finding.Kind.OFFSETS_LOST, "orders", "offset 7", "Give up.");
    Broker damaged =
        running(1, List.of(lacking), new FeatureReport(Set.of(), List.of(lost), null), GOOD);

    assertThat(
            groups(List.of(damaged, running(2, GOOD), dead(3)), quorumWithout(3), inSync(2, 1, 2)))
        .contains("failed: offsets-unavailable []", "warning: offsets-lost []");
  }
}
