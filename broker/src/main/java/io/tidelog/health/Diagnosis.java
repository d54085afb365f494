package io.tidelog.health;

import io.tidelog.healing.Healer;
import io.tidelog.health.Facts.Broker;
import io.tidelog.health.Facts.Partition;
import io.tidelog.health.Finding.Check;
import io.tidelog.health.Finding.Kind;
import io.tidelog.health.Finding.Status;
import io.tidelog.health.NodeReport.Certificate;
import io.tidelog.health.NodeReport.Coverage;
import io.tidelog.health.NodeReport.Damage;
import io.tidelog.health.NodeReport.Directory;
import io.tidelog.health.NodeReport.OpenTransaction;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.text.Plural;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.apache.kafka.common.internals.Topic;

/**
 * The rules of health: a pure function from facts to findings. A finding gets a cause only if that
 * cause explains all of it. A finding about lost or corrupt records never gets one, so that it is
 * never shown beneath another.
 */
public final class Diagnosis {
  /** Of the names in a detail, and of the findings of one kind. */
  private static final int MAX_SHOWN = 10;

  private static final int SAFE_REPLICAS = 3;
  private static final int LOW_SPACE_PERCENT = 5;
  private static final long EXPIRY_WARNING_MS = Duration.ofDays(30).toMillis();
  private static final Set<Kind> OFFLINE_DISK = Set.of(Kind.DISK_FAILED, Kind.DISK_FULL);
  private static final Comparator<String> USERS_FIRST =
      Comparator.<String, Boolean>comparing(Topic::isInternal).thenComparing(name -> name);

  private final Facts facts;
  private final Set<Integer> up;
  private final Set<Integer> silent;
  private final List<Finding> found = new ArrayList<>();

  private Diagnosis(Facts facts) {
    this.facts = facts;
    this.up = Set.copyOf(brokers(Broker::isUp));
    this.silent = Set.copyOf(brokers(Broker::isSilent));
  }

  /** At least one finding for each check that applies, by check and then the worst first. */
  public static List<Finding> of(Facts facts) {
    Diagnosis all = new Diagnosis(facts);
    all.checkBrokers();
    if (!facts.isSingleNode()) {
      all.checkQuorum();
    }
    all.checkDisks(); // A cause is found before its consequences.
    all.checkPartitions();
    all.checkFactor(Kind.NO_OFFSETS_TOPIC, Reporter.OFFSETS_FACTOR, "Consumer groups");
    all.checkFactor(Kind.TOO_FEW_BROKERS, Reporter.TRANSACTIONS_FACTOR, "Transactions");
    all.checkFactor(
        Kind.TOO_FEW_BROKERS,
        Reporter.DEFAULT_FACTOR,
        "New topics with the default replication factor");
    if (facts.brokers().size() > 1) {
      all.checkReplicas();
    }
    all.checkFeatures();
    all.checkViews();
    all.checkOffsets();
    all.checkTransactions();
    all.checkCertificates();
    HealthRules.all().forEach(feature -> feature.diagnose(all));
    return shortened(all.found).stream()
        .sorted(
            Comparator.comparing(Finding::check, Comparator.comparingInt(Check.all()::indexOf))
                .thenComparing(Finding::status, Comparator.reverseOrder()))
        .toList();
  }

  private void checkBrokers() {
    String detail = responding();
    List<Integer> down = brokers(broker -> !broker.isUp());
    for (Broker broker : facts.brokers()) {
      if (broker.isSilent()) {
        detail +=
            "; broker %d does not respond (%s)".formatted(broker.id(), broker.silence().reason());
      } else if (broker.isFenced()) {
        detail += "; broker %d is fenced".formatted(broker.id());
      }
    }
    if (up.isEmpty()) {
      String advice =
          "Read the brokers' logs, and check that clients reach advertised.listeners, also with large packets (MTU).";
      found.add(Kind.NO_BROKER.found(1, detail, advice, down, List.of()));
    } else if (!down.isEmpty()) {
      String advice = NodeAdvice.of(facts, "broker", down);
      // A removal needs a controller.
      if (facts.quorum().state() != Quorum.State.NO_CONTROLLER) {
        advice += NodeAdvice.ifGone(facts, down);
      }
      found.add(Kind.BROKER_DOWN.found(down.size(), detail, advice, down, List.of()));
    }
  }

  /** Runs after the brokers' own problems are known. */
  private void checkViews() {
    Views views = facts.views();
    views
        .outdated()
        .forEach(
            (id, how) -> onBroker(Kind.METADATA_STALE, id, "broker %d %s".formatted(id, how), ""));
    for (String detail : views.otherClusters()) {
      found.add(Kind.OTHER_CLUSTER.found(1, detail, "", List.of(), List.of()));
    }
    // Only brokers of 0.8 or later compare their clocks themselves.
    if (found.stream().noneMatch(one -> one.kind() == Kind.CLOCK_DISAGREES)) {
      for (int id : views.withWrongClock()) {
        String detail = "broker %d: its clock is near no majority of the brokers' clocks";
        String advice =
            "Repair the time synchronization. Before 0.8, a broker whose clock is ahead deletes records too early.";
        onBroker(Kind.CLOCK_DISAGREES, id, detail.formatted(id), advice);
      }
    }
    if (hasResult(Check.BROKERS)) {
      return;
    }
    List<Integer> unknown = brokers(broker -> !views.isComplete(broker.id()));
    boolean isAlone = facts.brokers().size() == 1;
    ok(
        Check.BROKERS,
        responding()
            + (isAlone || !unknown.isEmpty()
                ? ""
                : ", each under its own id, with current metadata and a clock near the others'"));
    if (!isAlone && !unknown.isEmpty()) {
      skipped(
          Check.BROKERS,
          "it is unknown whether the metadata of %s is current; that takes a report of Tidelog 0.8 or later, and Describe on the cluster"
              .formatted(Plural.named("broker", unknown)));
    }
  }

  private String responding() {
    return "%d responding in cluster %s".formatted(up.size(), facts.clusterId());
  }

  private void checkQuorum() {
    Quorum quorum = facts.quorum();
    List<Integer> down = quorum.down();
    Integer survives = quorum.survives();
    if (quorum.state() == Quorum.State.UNKNOWN) {
      skipped(Check.QUORUM, "not authorized to describe the quorum, or the brokers cannot");
    } else if (quorum.state() == Quorum.State.NO_CONTROLLER) {
      noController(quorum);
    } else if (survives == null) {
      skipped(
          Check.QUORUM,
          "node %d leads, but has not said which voters follow it".formatted(quorum.leader()));
    } else {
      int voters = quorum.voters().size();
      String margin =
          "%d of %d voters are up; the quorum survives %s"
              .formatted(
                  voters - down.size(),
                  voters,
                  survives == 0 ? "no further failure" : Plural.count(survives, "more failure"));
      if (!down.isEmpty()) {
        String advice = NodeAdvice.of(facts, "node", down) + NodeAdvice.ifGone(facts, down);
        String detail = "down or lagging: " + Plural.named("voter", down);
        found.add(
            Kind.VOTER_DOWN
                .found(down.size(), detail, advice, down, List.of())
                .causedBy(ifSilent(down)));
      }
      if (survives == 0) {
        String advice =
            down.isEmpty()
                ? "Run three controllers. `tidelog cluster add-node` makes a controller a voter."
                : "Stop no other voter until all are up.";
        found.add(
            Kind.QUORUM_AT_RISK
                .found(1, margin, advice, down, List.of())
                .causedBy(only(Kind.VOTER_DOWN)));
      } else {
        found.add(
            Finding.of(Check.QUORUM, Status.OK, "node " + quorum.leader() + " leads; " + margin));
      }
    }
  }

  private void noController(Quorum quorum) {
    List<Integer> down = quorum.down();
    List<Integer> voters = quorum.voters().stream().map(Quorum.Voter::id).toList();
    String detail = "no active controller";
    if (!voters.isEmpty()) {
      detail +=
          "; it takes %d of %s".formatted(voters.size() / 2 + 1, Plural.named("voter", voters));
    }
    if (!down.isEmpty()) {
      detail += "; no response from " + Plural.named("node", down);
    }
    String advice =
        "%s Until a majority of the voters runs, no leader or ISR changes, and the partitions are shown as they last were."
            .formatted(
                down.isEmpty() ? "Start the controllers." : NodeAdvice.of(facts, "node", down));
    int others = (int) voters.stream().filter(id -> !silent.contains(id)).count();
    boolean isExplained = !voters.isEmpty() && Quorum.survives(voters.size(), others) < 0;
    found.add(
        Kind.NO_CONTROLLER
            .found(1, detail, advice, down, List.of())
            .causedBy(isExplained ? brokersDown() : null));
  }

  /** The metadata may not show a failure yet, and without a controller it never does. */
  private List<Integer> inSync(Partition partition) {
    return partition.isr().stream().filter(up::contains).toList();
  }

  private void checkPartitions() {
    Map<Kind, List<Partition>> problems =
        new TreeMap<>(Comparator.comparingInt(Kind.all()::indexOf));
    int unknown = 0;
    for (Partition partition : facts.partitions()) {
      int inSync = inSync(partition).size();
      Kind kind;
      if (!up.contains(partition.leader())) {
        kind = Kind.OFFLINE_PARTITIONS;
      } else if (inSync < partition.minIsr() && !isOnlyCopying(partition)) {
        kind = Kind.UNDER_MIN_ISR;
      } else if (inSync < partition.replicas().size()) {
        kind = Kind.UNDER_REPLICATED;
        unknown += partition.minIsr() == 0 ? 1 : 0;
      } else {
        continue;
      }
      problems.computeIfAbsent(kind, first -> new ArrayList<>()).add(partition);
    }
    problems.forEach(this::partitions);
    if (facts.views().isSourceOutdated()) {
      skipped(Check.PARTITIONS, "this node's metadata is outdated, so ask another node");
    }
    if (facts.brokers().stream()
        .flatMap(broker -> broker.report().features().problems().stream())
        .noneMatch(problem -> problem.kind() == Kind.OFFLINE_PARTITIONS)) {
      ok(Check.PARTITIONS, facts.partitions().size() + " online, 0 offline");
    }
    if (unknown > 0) {
      skipped(
          Check.PARTITIONS,
          "min.insync.replicas is unknown for %d of the under-replicated; it takes DescribeConfigs on the topic"
              .formatted(unknown));
    }
  }

  /** Then Tidelog's leader accepts writes, or reports that it does not. Kafka's rejects them. */
  private boolean isOnlyCopying(Partition partition) {
    return inSync(partition).containsAll(partition.replicas())
        && !brokers(one -> one.id() == partition.leader() && one.report().isComplete()).isEmpty();
  }

  private void partitions(Kind kind, List<Partition> affected) {
    affected.sort(
        Comparator.comparing(Partition::topic, USERS_FIRST).thenComparingInt(Partition::index));
    Set<Integer> missing = new TreeSet<>();
    Set<Finding> causes = new HashSet<>(); // Has null if something is unexplained.
    for (Partition partition : affected) {
      List<Integer> replicas = missing(kind, partition);
      missing.addAll(replicas);
      // Without a leader, a running replica cannot catch up, so it needs no cause of its own.
      List<Integer> toExplain =
          replicas.stream()
              .filter(id -> kind != Kind.OFFLINE_PARTITIONS || !runs(partition, id))
              .toList();
      toExplain.forEach(id -> causes.add(whyMissing(partition, id)));
      if (toExplain.isEmpty()) {
        causes.add(null);
      }
    }
    List<Integer> down = missing.stream().filter(id -> !up.contains(id)).toList();
    String advice =
        !down.isEmpty()
            ? NodeAdvice.of(facts, "broker", down)
            : missing.isEmpty()
                ? "Check the disks of the brokers that hold them."
                : "Wait for %s to catch up, or look for the cause in the log."
                    .formatted(Plural.named("broker", missing));
    String problem = "under-replicated";
    if (kind == Kind.OFFLINE_PARTITIONS) {
      problem = "without a leader that responds";
      advice = "Producers and consumers fail. " + advice + otherLeader(affected);
    } else if (kind == Kind.UNDER_MIN_ISR) {
      problem = "below min.insync.replicas";
      advice = "Producers with acks=all fail. " + advice;
      if (affected.stream().anyMatch(one -> one.replicas().size() < one.minIsr())) {
        advice +=
            " A reassignment is adding the replicas; `tidelog cluster cancel-moves` gives it up.";
      }
    }
    found.add(
        kind.found(
                affected.size(),
                "%d %s: %s"
                    .formatted(
                        affected.size(),
                        problem,
                        some(affected.stream().map(Partition::name).toList())),
                advice,
                List.copyOf(missing),
                affected.stream().map(Partition::topic).distinct().limit(MAX_SHOWN).toList())
            .causedBy(sole(causes)));
  }

  private List<Integer> missing(Kind kind, Partition partition) {
    List<Integer> inSync = inSync(partition);
    return Stream.concat(
            partition.replicas().stream(),
            kind == Kind.UNDER_MIN_ISR ? partition.adding().stream() : Stream.empty())
        .filter(id -> !inSync.contains(id))
        .toList();
  }

  private boolean runs(Partition partition, int broker) {
    return up.contains(broker) && !partition.offline().contains(broker);
  }

  /** The finding that explains why this broker's replica is not in sync, or null. */
  private Finding whyMissing(Partition partition, int broker) {
    if (!up.contains(broker)) {
      return brokersDown();
    }
    return runs(partition, broker)
        ? null
        : only(one ->
            one.kind() != null
                && OFFLINE_DISK.contains(one.kind())
                && one.nodes().contains(broker));
  }

  /** Names an unclean election only where no other can help. */
  private String otherLeader(List<Partition> offline) {
    if (offline.stream().anyMatch(one -> !inSync(one).isEmpty())) {
      return facts.quorum().state() == Quorum.State.NO_CONTROLLER
          ? ""
          : " An in-sync replica takes over when the controller has fenced the leader.";
    }
    List<String> topics =
        offline.stream()
            .filter(partition -> partition.replicas().stream().anyMatch(up::contains))
            .map(Partition::topic)
            .distinct()
            .toList();
    return topics.isEmpty()
        ? ""
        : " If the in-sync replicas are gone for good, `tidelog cluster elect-leaders --unclean %s` elects another and loses records."
            .formatted(topics.size() == 1 ? "--topic " + topics.get(0) : "--all-topics");
  }

  /** The controller also places replicas on fenced brokers, so all registered ones count. */
  private void checkFactor(Kind kind, String setting, String users) {
    int registered = facts.brokers().size();
    List<Integer> above =
        brokers(one -> one.report().replicationFactors().getOrDefault(setting, 0) > registered);
    if (!above.isEmpty()) {
      String detail =
          "%s on %s is more than the cluster's %s"
              .formatted(
                  setting, Plural.named("broker", above), Plural.count(registered, "broker"));
      String advice =
          "%s fail, because the topic cannot be created. Add brokers, or set %s=%d and restart the nodes."
              .formatted(users, setting, registered);
      found.add(kind.found(1, detail, advice, above, List.of()));
    }
  }

  private void checkReplicas() {
    int wanted = Math.min(SAFE_REPLICAS, facts.brokers().size());
    List<String> topics =
        facts.partitions().stream()
            .filter(one -> one.replicas().size() < wanted)
            .filter(one -> one.replicas().size() <= Math.max(1, one.minIsr()))
            .map(Partition::topic)
            .distinct()
            .sorted(USERS_FIRST)
            .toList();
    if (!topics.isEmpty()) {
      found.add(
          Kind.TOO_FEW_REPLICAS.found(
              topics.size(),
              "%s with too few replicas to survive the loss of a broker: %s"
                  .formatted(Plural.count(topics.size(), "topic"), some(topics)),
              "Run `tidelog cluster rebalance --replication-factor %d --execute`, and set default.replication.factor=%d on the controllers."
                  .formatted(wanted, wanted),
              List.of(),
              topics.stream().limit(MAX_SHOWN).toList()));
    }
    ok(Check.REPLICAS, "no topic has too few");
  }

  private void checkDisks() {
    for (Broker broker : facts.brokers()) {
      broker.report().directories().forEach(directory -> checkDisk(broker.id(), directory));
    }
    skipUnreported(Check.DISK, "the data directories");
  }

  private void checkDisk(int broker, Directory directory) {
    String place = "broker %d, %s: ".formatted(broker, directory.path());
    long total = directory.totalBytes();
    String space =
        place + "%,d of %,d MiB free".formatted(directory.freeBytes() >> 20, total >> 20);
    String makeSpace =
        "Free some space, lower the retention, or run `tidelog topics delete-records`.";
    if (directory.failure() != null) {
      String advice =
          facts.isSingleNode()
              ? "Repair the disk, and restart the broker."
              : "Repair the disk and restart the broker, or run `tidelog cluster replace-disk %d`."
                  .formatted(broker);
      onBroker(Kind.DISK_FAILED, broker, place + "offline; " + directory.failure(), advice);
    } else if (total < 0) {
      skipped(Check.DISK, place + "the free space is not reported");
    } else if (directory.isFull()) {
      onBroker(Kind.DISK_FULL, broker, space + "; the disk is full", makeSpace);
    } else if (directory.freeBytes() < total / 100 * LOW_SPACE_PERCENT) {
      onBroker(Kind.DISK_NEARLY_FULL, broker, space, makeSpace);
    } else {
      found.add(Finding.of(Check.DISK, Status.OK, space));
    }
  }

  private void checkOffsets() {
    for (Broker broker : facts.brokers()) {
      broker.report().damage().stream()
          .sorted(Comparator.comparing(Damage::topic, USERS_FIRST).thenComparing(Damage::partition))
          .forEach(damage -> checkDamage(broker.id(), damage));
    }
    skipUnreported(Check.OFFSETS, "corrupt or unavailable offsets");
    ok(Check.OFFSETS, "none are known to be corrupt or unavailable");
  }

  private void checkDamage(int broker, Damage damage) {
    TopicPartition partition = new TopicPartition(damage.topic(), damage.partition());
    Kind kind =
        switch (damage.state()) {
          case CORRUPT -> Kind.CORRUPT_DATA;
          case UNAVAILABLE -> Kind.OFFSETS_UNAVAILABLE;
          // Consumers read from the leader.
          case UNAVAILABLE_ON_FOLLOWER, HEALING -> Kind.REPLICA_UNHEALED;
        };
    String advice =
        switch (damage.state()) {
          case CORRUPT ->
              "Consumers fail there. Stop the broker, and run `tidelog repair` on its data directory. `tidelog verify` shows the damage. To accept the loss without a restart, run `tidelog cluster give-up %s --partition %d`."
                  .formatted(damage.topic(), damage.partition());
          case UNAVAILABLE, UNAVAILABLE_ON_FOLLOWER -> Healer.advice(partition, damage.silent());
          case HEALING ->
              "The broker copies them from another replica, the backup or the remote store. Keep those running.";
        };
    String detail = "broker %d: %s cannot read %s".formatted(broker, partition, damage.what());
    found.add(kind.found(1, detail, advice, List.of(broker), List.of(damage.topic())));
  }

  private void checkTransactions() {
    if (facts.hanging() == null) {
      skipped(
          Check.TRANSACTIONS,
          "some are open, but not every coordinator has said which it tracks, or the user lacks Read on their topics");
      return;
    }
    facts.hanging().stream()
        .sorted(
            Comparator.comparing(OpenTransaction::topic, USERS_FIRST)
                .thenComparing(OpenTransaction::partition))
        .map(one ->
            Kind.HANGING_TRANSACTION.found(
                1,
                "a transaction of producer %d hangs in %s-%d at offset %d"
                    .formatted(one.producerId(), one.topic(), one.partition(), one.startOffset()),
                (one.isUndecided()
                        ? "Its marker may be lost, and no coordinator knows the outcome. Its producer and consumers with read_committed wait. If the application had committed it, run `tidelog transactions commit %1$s`. Otherwise run `tidelog transactions abort %1$s`."
                        : "Consumers with read_committed stop there. Run `tidelog transactions abort %s`.")
                    .formatted(
                        "--topic %s --partition %d --start-offset %d"
                            .formatted(one.topic(), one.partition(), one.startOffset())),
                List.of(),
                List.of(one.topic())))
        .forEach(found::add);
    skipUnreported(Check.TRANSACTIONS, "hanging transactions");
    ok(Check.TRANSACTIONS, "none is hanging");
  }

  private void checkCertificates() {
    long firstExpiryMs = Long.MAX_VALUE;
    for (Broker broker : facts.brokers()) {
      Map<Certificate, List<String>> listeners = new LinkedHashMap<>();
      for (Certificate one : broker.report().certificates()) {
        Certificate shared =
            new Certificate("", one.subject(), one.notBeforeMs(), one.notAfterMs());
        listeners.computeIfAbsent(shared, first -> new ArrayList<>()).add(one.listener());
        firstExpiryMs = Math.min(firstExpiryMs, one.notAfterMs());
      }
      listeners.forEach((certificate, names) -> checkCertificate(broker, certificate, names));
    }
    skipUnreported(Check.CERTIFICATES, "certificates");
    if (firstExpiryMs != Long.MAX_VALUE) {
      ok(Check.CERTIFICATES, "the first expires at " + Instant.ofEpochMilli(firstExpiryMs));
    }
  }

  private void checkCertificate(Broker broker, Certificate certificate, List<String> listeners) {
    long leftMs = certificate.notAfterMs() - broker.report().nowMs();
    // Short-lived certificates are usually renewed with a third of their life left.
    long lifeMs = certificate.notAfterMs() - certificate.notBeforeMs();
    if (leftMs < Math.min(EXPIRY_WARNING_MS, lifeMs / 4)) {
      onBroker(
          leftMs < 0 ? Kind.CERTIFICATE_EXPIRED : Kind.CERTIFICATE_EXPIRING,
          broker.id(),
          "broker %d, %s: %s %s at %s"
              .formatted(
                  broker.id(),
                  Plural.named("listener", listeners),
                  certificate.subject(),
                  leftMs < 0 ? "expired" : "expires",
                  Instant.ofEpochMilli(certificate.notAfterMs())),
          "Replace the store's file; the broker reloads it. `tidelog init --renew` renews the certificates that `tidelog init` wrote for a cluster.");
    }
  }

  private void checkFeatures() {
    for (Broker broker : facts.brokers()) {
      // One power cut is one finding.
      Map<String, List<FeatureReport.Problem>> reused = new LinkedHashMap<>();
      for (FeatureReport.Problem problem : broker.report().features().problems()) {
        if (problem.kind() == Kind.OFFSETS_REUSED) {
          reused.computeIfAbsent(problem.advice(), advice -> new ArrayList<>()).add(problem);
          continue;
        }
        if (problem.kind() == Kind.REPLICATION_FAILING && awaitsLeader(problem)) {
          continue; // The leader has its own finding.
        }
        String detail = "broker %d: %s".formatted(broker.id(), problem.detail());
        List<String> topics = problem.topic().isEmpty() ? List.of() : List.of(problem.topic());
        found.add(
            problem
                .kind()
                .found(1, detail, problem.advice(), List.of(broker.id()), topics)
                .causedBy(awaitsLeader(problem) ? only(Kind.OFFLINE_PARTITIONS) : null));
      }
      reused.values().forEach(problems -> addAsOne(broker.id(), problems));
    }
    // A stopped node or a failed disk is the better explanation.
    if (brokersDown() != null || Finding.worstOf(found) == Status.FAILED) {
      found.removeIf(one -> one.kind() == Kind.REPLICA_SLOW);
    }
    checkIfUsed(Check.LIMITS, "limits", "every limit is less than four fifths used");
    checkIfUsed(
        Check.SHARES,
        "share partitions",
        "no share partition is blocked, and no dead letter is stuck");
  }

  private void addAsOne(int broker, List<FeatureReport.Problem> problems) {
    FeatureReport.Problem first = problems.get(0);
    String detail = "broker %d: %s".formatted(broker, first.detail());
    if (problems.size() > 1) {
      detail += "; the same in " + Plural.count(problems.size() - 1, "more partition");
    }
    found.add(
        first
            .kind()
            .found(
                problems.size(), detail, first.advice(), List.of(broker), List.of(first.topic())));
  }

  private boolean awaitsLeader(FeatureReport.Problem problem) {
    return problem.awaitedPartition().isPresent()
        && facts.partitions().stream()
            .filter(partition -> partition.topic().equals(problem.topic()))
            .filter(partition -> partition.index() == problem.awaitedPartition().getAsInt())
            .anyMatch(partition -> !up.contains(partition.leader()));
  }

  public Facts facts() {
    return facts;
  }

  public void add(Finding finding) {
    found.add(finding);
  }

  public boolean hasResult(Check check) {
    return found.stream().anyMatch(finding -> finding.check() == check);
  }

  /** The brokers whose complete report lacks a feature that another broker's has. */
  public List<Integer> lacking(Predicate<FeatureReport> hasFeature) {
    Predicate<Broker> has = broker -> hasFeature.test(broker.report().features());
    return brokers(has).isEmpty()
        ? List.of()
        : brokers(has.negate().and(broker -> broker.report().isComplete()));
  }

  /** Gives a check a result, if any broker uses it. */
  public void checkIfUsed(Check check, String what, String ifOk) {
    if (!brokers(one -> one.report().features().used().contains(check)).isEmpty()) {
      skipUnreported(check, what);
      ok(check, ifOk);
    }
  }

  public void onBroker(Kind kind, int broker, String detail, String advice) {
    found.add(kind.found(1, detail, advice, List.of(broker), List.of()));
  }

  /** Unless the check has found something, or lacks some facts. */
  public void ok(Check check, String detail) {
    if (!hasResult(check)) {
      found.add(Finding.of(check, Status.OK, detail));
    }
  }

  public void skipped(Check check, String why) {
    found.add(Finding.of(check, Status.SKIPPED, why));
  }

  private void skipUnreported(Check check, String what) {
    List<Integer> denied = brokers(one -> one.report().coverage() == Coverage.DENIED);
    List<Integer> other = brokers(one -> one.report().coverage() == Coverage.DIRECTORIES);
    List<Integer> none =
        brokers(one -> Set.of(Coverage.NONE, Coverage.NOT_ASKED).contains(one.report().coverage()));
    if (!denied.isEmpty()) {
      skipped(check, "not authorized to describe " + what);
    }
    if (!other.isEmpty() && check != Check.DISK) {
      skipped(
          check,
          "unknown for %s: Kafka and earlier versions do not report %s"
              .formatted(Plural.named("broker", other), what));
    }
    if (!none.isEmpty()) {
      String why = "no report from " + Plural.named("broker", none);
      found.add(Finding.of(check, Status.SKIPPED, why).causedBy(ifSilent(none)));
    }
  }

  /** The finding that names the brokers that are down; null if all are up. */
  private Finding brokersDown() {
    return only(up.isEmpty() ? Kind.NO_BROKER : Kind.BROKER_DOWN);
  }

  /** A fenced broker that responds still votes and reports, so only silence explains their lack. */
  public Finding ifSilent(List<Integer> nodes) {
    return silent.containsAll(nodes) ? brokersDown() : null;
  }

  private Finding only(Kind kind) {
    return only(one -> one.kind() == kind);
  }

  /** Null unless exactly one of the findings so far matches. */
  private Finding only(Predicate<Finding> property) {
    return sole(found.stream().filter(property).toList());
  }

  private static Finding sole(Collection<Finding> findings) {
    return findings.size() == 1 ? findings.iterator().next() : null;
  }

  private List<Integer> brokers(Predicate<Broker> property) {
    return facts.brokers().stream().filter(property).map(Broker::id).toList();
  }

  /** Sums up the findings of each kind that come after the first few. */
  private static List<Finding> shortened(List<Finding> all) {
    List<Finding> shown = new ArrayList<>();
    Map<Kind, Integer> counts = new HashMap<>();
    Map<Kind, Set<Finding>> causes = new LinkedHashMap<>();
    for (Finding finding : all) {
      if (finding.kind() == null
          || finding.check() == Check.DISK
          || counts.merge(finding.kind(), 1, Integer::sum) <= MAX_SHOWN) {
        shown.add(finding);
      } else {
        causes.computeIfAbsent(finding.kind(), first -> new HashSet<>()).add(finding.cause());
      }
    }
    causes.forEach((kind, ofRest) -> {
      int more = counts.get(kind) - MAX_SHOWN;
      String advice = "Check again after the others are solved.";
      shown.add(
          kind.found(more, "and " + more + " more", advice, List.of(), List.of())
              .causedBy(sole(ofRest)));
    });
    return shown;
  }

  private static String some(List<String> names) {
    return String.join(", ", names.subList(0, Math.min(MAX_SHOWN, names.size())))
        + (names.size() > MAX_SHOWN ? ", ..." : "");
  }
}
