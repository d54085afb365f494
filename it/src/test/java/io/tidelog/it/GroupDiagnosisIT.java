package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerCalls;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.lag.Cause;
import io.tidelog.lag.Cause.Kind;
import io.tidelog.lag.Explanation;
import io.tidelog.lag.GroupFacts;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/**
 * Each {@link Habit} runs with four clients at their defaults, all at once on one broker. Every
 * reading of every group counts: a healthy one gets no alarm, a faulty one is not called healthy
 * after its delay, and only the failing record is offered for skipping.
 */
class GroupDiagnosisIT {
  private static final Set<Kind> HEALTHY = Set.of(Kind.KEEPING_UP, Kind.CATCHING_UP);

  @TempDir Path directory;

  private final Map<String, Habit> groups = new TreeMap<>();

  /** The groups that have not yet shown their expected cause, with their last reading. */
  private final Map<String, String> awaited = new TreeMap<>();

  /** The first wrong reading of each group. */
  private final Map<String, String> wrong = new TreeMap<>();

  private final Map<String, List<String>> timelines = new TreeMap<>();
  private int nextSecond;
  private long lastNanos;
  private long elapsedNanos;

  @Test
  void with_little_patience_a_failing_record_and_a_denial_are_named_for_every_client()
      throws Exception {
    run(List.of(Habit.STEADY, Habit.FAILING, Habit.HALF_HIDDEN), 2_000, 0, Duration.ofMillis(500));
  }

  @Test
  @Tag("long")
  @Timeout(value = 8, unit = TimeUnit.MINUTES)
  void no_healthy_group_gets_an_alarm_and_no_faulty_one_is_called_healthy() throws Exception {
    run(List.of(Habit.values()), Explanation.PATIENCE_MS, 220, Duration.ofSeconds(2));
  }

  private void run(List<Habit> habits, long patienceMs, int leastSeconds, Duration pause)
      throws Exception {
    Prerequisite.PYTHON_CLIENTS.require();
    Prerequisite.NODE.require();
    HabitConsumers.CLIENTS.forEach(
        client -> habits.forEach(habit -> groups.put(habit.group(client), habit)));
    groups.keySet().forEach(group -> awaited.put(group, "no reading"));
    try (Broker broker = Broker.start(settings())) {
      String bootstrap = "127.0.0.1:" + broker.port();
      BrokerOptions options = CommandLine.populateCommand(new BrokerOptions(), "-b", bootstrap);
      HabitConsumers consumers = new HabitConsumers(bootstrap, directory);
      try (BrokerAdmin admin = BrokerAdmin.open(options);
          BrokerCalls calls = new BrokerCalls(options, admin);
          KafkaProducer<String, String> producer = TestClients.producer(bootstrap, Map.of())) {
        createTopics(admin.admin());
        produceUpTo(0, producer);
        for (String client : HabitConsumers.CLIENTS) {
          consumers.start(
              client,
              habits.stream().flatMap(one -> one.apps(one.group(client)).stream()).toList());
        }
        lastNanos = System.nanoTime();
        await()
            .pollInSameThread()
            .pollInterval(pause)
            .atMost(Duration.ofSeconds(leastSeconds + 150L))
            .until(() -> {
              int second = advanceClock();
              assertThat(consumers.areAlive()).as("the clients run").isTrue();
              produceUpTo(second, producer);
              groups
                  .keySet()
                  .forEach(group ->
                      judge(group, second, Explanation.of(facts(calls, group), patienceMs)));
              return second >= leastSeconds && (awaited.isEmpty() || second > leastSeconds + 90);
            });
      } finally {
        consumers.stop();
        timelines.forEach((group, causes) -> System.out.println(group + ": " + causes));
      }
    }
    assertThat(List.of(wrong, awaited))
        .as("the wrong and the missing causes")
        .allMatch(Map::isEmpty);
  }

  /**
   * If this thread was held up, so were the producers, and the delays must not run out meanwhile.
   */
  private int advanceClock() {
    long nowNanos = System.nanoTime();
    elapsedNanos += Math.min(nowNanos - lastNanos, TimeUnit.SECONDS.toNanos(10));
    lastNanos = nowNanos;
    return (int) TimeUnit.NANOSECONDS.toSeconds(elapsedNanos);
  }

  private BrokerSettings settings() {
    Map<String, String> settings = new HashMap<>();
    settings.put("log.dirs", directory.resolve("data").toString());
    settings.put("listeners", "PLAINTEXT://127.0.0.1:0");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("allow.everyone.if.no.acl.found", "true");
    settings.put("offsets.topic.num.partitions", "3");
    settings.put("group.initial.rebalance.delay.ms", "0");
    return BrokerSettings.of(settings);
  }

  private void createTopics(Admin admin) throws Exception {
    List<NewTopic> topics =
        new ArrayList<>(List.of(new NewTopic(Habit.HIDDEN_TOPIC, 1, (short) 1)));
    List<AclBinding> acls = new ArrayList<>(List.of(onlyWrite("User:other", Habit.HIDDEN_TOPIC)));
    groups.forEach((group, habit) -> {
      topics.add(new NewTopic(group, Habit.PARTITIONS, (short) 1));
      if (habit == Habit.FORBIDDEN) {
        acls.add(onlyWrite("User:ANONYMOUS", group));
      }
    });
    admin.createTopics(topics).all().get();
    admin.createAcls(acls).all().get();
  }

  private static AclBinding onlyWrite(String user, String topic) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
        new AccessControlEntry(user, "*", AclOperation.WRITE, AclPermissionType.ALLOW));
  }

  private void produceUpTo(int second, KafkaProducer<String, String> producer) {
    for (; nextSecond <= second; nextSecond++) {
      groups.forEach((group, habit) ->
          habit.produce(
              nextSecond,
              (partition, count, value) -> {
                for (int i = 0; i < count; i++) {
                  var unused = producer.send(new ProducerRecord<>(group, partition, null, value));
                }
              }));
    }
    producer.flush();
  }

  private static GroupFacts facts(BrokerCalls calls, String group) {
    return calls
        .ask(GroupFacts.CALL, new GroupFacts.Query(group), results -> !results.isEmpty())
        .results()
        .values()
        .iterator()
        .next();
  }

  private void judge(String group, int second, List<Cause> causes) {
    Habit habit = groups.get(group);
    Cause main = causes.get(0);
    String reading = "after " + second + " s: " + causes;
    List<String> timeline = timelines.computeIfAbsent(group, first -> new ArrayList<>());
    if (timeline.isEmpty()
        || !timeline.get(timeline.size() - 1).endsWith(" " + main.kind().label())) {
      timeline.add(second + " " + main.kind().label());
    }
    boolean isDue = habit.delaySeconds == null || second >= habit.delaySeconds;
    boolean isWrong =
        habit.delaySeconds == null
            ? causes.stream().anyMatch(one -> one.kind().isProblem())
            : isDue && HEALTHY.contains(main.kind());
    if (isWrong || causes.stream().anyMatch(one -> one.skips() && !maySkip(habit, one.record()))) {
      wrong.putIfAbsent(group, reading);
    }
    boolean isExpected =
        habit.expected.contains(main.kind())
            && switch (habit) {
              case FAILING -> main.skips();
              case HALF_HIDDEN -> main.evidence().toString().contains("TOPIC_AUTHORIZATION_FAILED");
              case HUNG -> isDue;
              default -> true;
            };
    awaited.computeIfPresent(group, (name, before) -> isExpected ? null : reading);
  }

  private static boolean maySkip(Habit habit, Cause.Place record) {
    return habit == Habit.FAILING
        ? record.partition() == 0 && record.offset() == Habit.FAILING_OFFSET
        : habit == Habit.PAUSED && record.partition() == 1;
  }
}
