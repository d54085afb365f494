package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ClusterSurvey;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import io.tidelog.healing.Healer.Unavailable;
import io.tidelog.health.Facts;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.ElectionNotNeededException;
import org.apache.kafka.common.errors.InvalidRequestException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog cluster elect-leaders}. */
@Command(
    name = "elect-leaders",
    description = {"Give partitions back to their preferred leaders, or force an election.", ""},
    footer = {
      "",
      "Examples:",
      "  tidelog cluster elect-leaders --execute",
      "  tidelog cluster elect-leaders --unclean --topic orders --partition 0"
    })
final class ElectLeadersCommand implements Callable<Integer> {
  private static final long POLL_MS = 500;

  private final Streams streams;

  @Option(names = "--topic", paramLabel = "NAME", description = "The topic (default: all).")
  private String topic;

  @Option(
      names = "--partition",
      paramLabel = "N",
      description = "A partition of the topic (default: all). Repeatable.")
  private List<Integer> numbers = new ArrayList<>();

  @Option(
      names = "--unclean",
      description =
          "Elect an out-of-sync replica where there is no leader. This can lose acknowledged"
              + " records. Needs --topic or --all-topics.")
  private boolean isUnclean;

  @Option(names = "--all-topics", description = "Every topic, including the internal ones.")
  private boolean isForAllTopics;

  @Mixin private ExecuteOption execute;
  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  ElectLeadersCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (topic != null && isForAllTopics) {
      throw CommandException.usage("Give either --topic or --all-topics.");
    }
    if (topic == null && isUnclean && !isForAllTopics) {
      throw CommandException.usage("--unclean needs --topic or --all-topics.");
    }
    if (topic == null && !numbers.isEmpty()) {
      throw CommandException.usage("--partition needs --topic.");
    }
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      Map<TopicPartition, Row> plan = new LinkedHashMap<>();
      List<TopicPartition> impossible = new ArrayList<>();
      Predicate<TopicPartition> isWanted =
          topic == null
              ? partition -> true
              : Set.copyOf(new Partitions(admin).of(topic, numbers))::contains;
      for (Election election : needed(admin, isWanted)) {
        if (election.candidate() == null) {
          impossible.add(election.partition());
        } else {
          plan.put(election.partition(), row(election));
        }
      }
      if (!plan.isEmpty()) {
        elect(admin, plan, output);
      } else if (impossible.isEmpty()) {
        requireLeadersUp(isWanted);
        output.note(
            isUnclean ? "These partitions have a leader." : "The preferred replicas already lead.");
      }
      if (isUnclean && !impossible.isEmpty()) {
        throw CommandException.failed(
            "No replica of " + MoveWatch.names(impossible) + " is running. Start one.");
      } else if (!impossible.isEmpty()) {
        output.note(
            "The preferred replica of %s is not in sync, so it cannot lead yet."
                .formatted(MoveWatch.names(impossible)));
      }
    }
    return ExitCode.OK;
  }

  private ElectionType type() {
    return isUnclean ? ElectionType.UNCLEAN : ElectionType.PREFERRED;
  }

  /** The metadata names a stopped leader until it is fenced, and for ever without a quorum. */
  private void requireLeadersUp(Predicate<TopicPartition> isWanted) {
    Facts facts = ClusterSurvey.read(broker);
    Set<Integer> leaders =
        facts.partitions().stream()
            .filter(one -> isWanted.test(new TopicPartition(one.topic(), one.index())))
            .map(Facts.Partition::leader)
            .collect(Collectors.toSet());
    List<Integer> silent = ClusterSurvey.silentIn(facts).filter(leaders::contains).toList();
    if (!silent.isEmpty()) {
      throw CommandException.unreachable(
          "The metadata names leaders that do not respond: broker(s) %s. `tidelog health` shows whether the quorum can replace them."
              .formatted(silent));
    }
  }

  private List<Election> needed(BrokerAdmin admin, Predicate<TopicPartition> isWanted) {
    Partitions partitions = new Partitions(admin);
    List<Integer> running = Reassignment.brokers(admin).stream().map(Node::id).toList();
    List<TopicDescription> topics =
        topic == null ? partitions.describeAll() : List.of(partitions.describe(topic));
    List<Election> all = new ArrayList<>(Election.needed(type(), topics, running));
    if (isUnclean) {
      waiting(admin)
          .forEach((partition, replica) ->
              all.add(
                  new Election(
                      partition,
                      replica.broker(),
                      replica.broker(),
                      replica.offsets().silentBrokers())));
    }
    return all.stream().filter(election -> isWanted.test(election.partition())).toList();
  }

  /** The elected replicas that do not lead yet, because they wait for stopped brokers. */
  private Map<TopicPartition, UnavailableReplica> waiting(BrokerAdmin admin) {
    List<Integer> running = Reassignment.brokers(admin).stream().map(Node::id).toList();
    Map<TopicPartition, UnavailableReplica> found = new LinkedHashMap<>();
    for (int id : running) {
      // An election needs neither the permission for this, nor a response from every broker.
      Config configs =
          admin
              .awaitUnless(
                  ApiException.class,
                  "broker " + id + " could not be described",
                  UnavailableReplica.configsOf(admin, id))
              .orElse(new Config(List.of()));
      for (UnavailableReplica replica : UnavailableReplica.in(id, configs)) {
        Unavailable offsets = replica.offsets();
        List<Integer> silent = offsets.silentBrokers();
        boolean awaitsStopped = !silent.isEmpty() && Collections.disjoint(silent, running);
        if (offsets.isEndUnknown() && awaitsStopped) {
          found.put(
              new TopicPartition(offsets.partition().topic(), offsets.partition().partition()),
              replica);
        }
      }
    }
    return found;
  }

  /** Accepts the loss for each new leader that waits, until all respond or the timeout ends. */
  private ListOffsetsResult awaitServing(BrokerAdmin admin, Set<TopicPartition> partitions)
      throws InterruptedException {
    ListOffsetsResult served =
        admin
            .admin()
            .listOffsets(
                partitions.stream()
                    .collect(
                        Collectors.toMap(
                            partition -> partition, partition -> OffsetSpec.earliest())));
    CountDownLatch done = new CountDownLatch(1);
    var unused = served.all().whenComplete((offsets, failure) -> done.countDown());
    while (!done.await(POLL_MS, TimeUnit.MILLISECONDS)) {
      waiting(admin)
          .forEach((partition, replica) -> {
            if (partitions.contains(partition)) {
              // The request is invalid if the wait has just ended.
              admin.awaitUnless(
                  InvalidRequestException.class,
                  partition + " still waits for stopped brokers",
                  replica.giveUp(admin));
            }
          });
    }
    return served;
  }

  private Row row(Election election) {
    Row row =
        Row.of("election")
            .with("topic", election.partition().topic())
            .with("partition", election.partition().partition())
            .with("leader", election.leader())
            .with("newLeader", election.candidate());
    return isUnclean ? row.with("completeReplicas", election.complete()) : row;
  }

  private void elect(BrokerAdmin admin, Map<TopicPartition, Row> plan, Output output)
      throws InterruptedException {
    if (isUnclean) {
      output.note(
          "An unclean election loses every record that the new leader lacks, also acknowledged ones. The complete replicas delete those records when they return, and new records reuse the offsets. How many cannot be known while those brokers are down. To lose nothing, start one of them instead. The new leader can also bring back records that the partition lost while that broker was down.");
    }
    Map<TopicPartition, Optional<Throwable>> results =
        execute.isSet()
            ? admin.await(
                "the leaders could not be elected",
                admin.admin().electLeaders(type(), plan.keySet()).partitions())
            : Map.of();
    Optional<ListOffsetsResult> served =
        isUnclean && execute.isSet()
            ? Optional.of(awaitServing(admin, plan.keySet()))
            : Optional.empty();
    execute.report(
        output,
        plan,
        partition -> {
          Throwable failure = results.getOrDefault(partition, Optional.empty()).orElse(null);
          if (failure != null && !(failure instanceof ElectionNotNeededException)) {
            throw broker.failure(partition + " got no new leader", failure);
          }
          String notYet =
              partition + " has a leader that does not serve yet (see `tidelog health`)";
          served.ifPresent(result -> admin.await(notYet, result.partitionResult(partition)));
        },
        "elect these leaders");
  }
}
