package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.apache.kafka.clients.consumer.AcknowledgeType.ACCEPT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.REJECT;
import static org.apache.kafka.clients.consumer.AcknowledgeType.RELEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.tools.GroupsCommand;
import org.apache.kafka.tools.consumer.group.ShareGroupCommand;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Share groups on a single node, beside Kafka 4.4.0 and on the same directory. */
@Tag("long")
@Timeout(600)
class ShareGroupsAsKafkaIT {
  private static final TopicPartition JOBS = new TopicPartition("jobs", 0);

  @TempDir Path root;

  private static Map<String, String> kafkaSettings() {
    Map<String, String> settings = new HashMap<>(KafkaProcess.quick());
    settings.putAll(Queues.QUICK);
    return settings;
  }

  private static Broker tidelog(Path data) throws Exception {
    BrokerSettings settings =
        BrokerSettings.embedded(data).with("offsets.topic.num.partitions", "3");
    for (Map.Entry<String, String> setting : Queues.QUICK.entrySet()) {
      settings = settings.with(setting.getKey(), setting.getValue());
    }
    return Broker.start(settings);
  }

  private static ConditionFactory eventually() {
    return await().atMost(Duration.ofSeconds(90)).pollInSameThread().ignoreExceptions();
  }

  private static void createJobs(Admin admin, String bootstrap, int count) throws Exception {
    NewTopic letters = new NewTopic("dlq.jobs", 1, (short) 1).configs(Queues.TAKES_DEAD_LETTERS);
    admin.createTopics(List.of(new NewTopic("jobs", 1, (short) 1), letters)).all().get();
    Queues.configure(
        admin,
        "workers",
        "share.delivery.count.limit=3",
        "errors.deadletterqueue.topic.name=dlq.jobs",
        "errors.deadletterqueue.copy.record.enable=true");
    Queues.produce(bootstrap, "jobs", count);
  }

  @Test
  void the_java_client_and_kafkas_tools_get_the_same_results_from_both() throws Exception {
    List<String> expected;
    KafkaProcess.format(root.resolve("kafka"), kafkaSettings());
    try (KafkaProcess kafka = KafkaProcess.start(root.resolve("kafka"), kafkaSettings())) {
      expected = new Scenario(kafka.bootstrap()).run();
    }
    // A directory from Kafka's format step has share groups on, like a new one.
    KafkaProcess.format(root.resolve("tidelog"), kafkaSettings());
    try (Broker broker = tidelog(root.resolve("tidelog"))) {
      assertThat(new Scenario("127.0.0.1:" + broker.port()).run())
          .containsExactlyElementsOf(expected);
    }
    assertThat(String.join("\n", expected))
        .contains(
            "[1#3]",
            "workers jobs 0 0 10",
            "__dlq.errors.offset=2",
            "job 5\njob 0",
            "Deletion of requested share groups");
  }

  private final class Scenario {
    private final String bootstrap;
    private final List<String> seen = new ArrayList<>();

    Scenario(String bootstrap) {
      this.bootstrap = bootstrap;
    }

    List<String> run() throws Exception {
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
        createJobs(admin, bootstrap, 6);
        workWhileToolsLook(admin);
        eventually().until(() -> stateOf(admin) == GroupState.EMPTY);
        Queues.produce(bootstrap, "jobs", 4);
        shareGroups("--describe --group workers");
        resetAndReadAgain(admin);
        describeConfigs(admin);
        shareGroups("--delete-offsets --group workers --topic jobs --topic missing");
        shareGroups("--describe --group workers");
        shareGroups("--delete --group workers");
        shareGroups("--describe --group workers --state");
        shareGroups("--list");
      }
      return seen;
    }

    private void workWhileToolsLook(Admin admin) throws Exception {
      try (var member = Queues.member(bootstrap, "workers", "jobs", Map.of("client.id", "one"))) {
        seen.add(
            Queues.take(member, 6, offset -> offset == 1 ? RELEASE : offset == 2 ? REJECT : ACCEPT)
                .toString());
        eventually().until(() -> Queues.read(bootstrap, "dlq.jobs").size() == 1);
        seen.add(Queues.take(member, 1, offset -> RELEASE).toString());
        seen.add(Queues.take(member, 1, offset -> RELEASE).toString());
        eventually()
            .until(() -> Queues.offsets(admin, "workers").get(JOBS).lag().equals(Optional.of(0L)));
        Queues.read(bootstrap, "dlq.jobs").forEach(letter -> seen.add(Queues.describe(letter)));
        tool(GroupsCommand::main, "--list");
        shareGroups("--list --state");
        shareGroups("--describe --group workers --members");
        shareGroups("--describe --group workers --state");
        shareGroups("--reset-offsets --group workers --topic jobs --to-earliest --execute");
        shareGroups("--delete-offsets --group workers --topic jobs");
        shareGroups("--delete --group workers");
      }
    }

    private void resetAndReadAgain(Admin admin) throws Exception {
      shareGroups("--reset-offsets --group workers --topic jobs --to-earliest --dry-run");
      shareGroups("--reset-offsets --group workers --topic jobs --to-earliest --execute");
      shareGroups("--describe --group workers");
      Path output = root.resolve("console.txt");
      Command.java(
          output,
          "org.apache.kafka.tools.consumer.ConsoleShareConsumer",
          ("--topic jobs --group workers --max-messages 10 --bootstrap-server " + bootstrap)
              .split(" "));
      seen.add(Files.readString(output));
      eventually().until(() -> stateOf(admin) == GroupState.EMPTY);
      shareGroups("--describe --group workers");
    }

    private void describeConfigs(Admin admin) throws Exception {
      ConfigResource group = new ConfigResource(ConfigResource.Type.GROUP, "workers");
      admin.describeConfigs(List.of(group)).all().get().get(group).entries().stream()
          .filter(entry -> entry.name().matches("(share|errors)\\..*"))
          .map(entry -> entry.name() + "=" + entry.value() + " " + entry.source())
          .sorted()
          .forEach(seen::add);
    }

    private GroupState stateOf(Admin admin) throws Exception {
      return admin.describeShareGroups(List.of("workers")).all().get().get("workers").groupState();
    }

    private void shareGroups(String arguments) {
      tool(ShareGroupCommand::main, arguments);
    }

    /** Runs a tool in this JVM, and notes what it prints, without ports and member ids. */
    private void tool(Consumer<String[]> main, String arguments) {
      PrintStream standard = System.out;
      ByteArrayOutputStream output = new ByteArrayOutputStream();
      System.setOut(new PrintStream(output, true, UTF_8));
      Exit.setExitProcedure((code, message) -> System.out.println("exit " + code));
      try {
        main.accept((arguments + " --bootstrap-server " + bootstrap).split(" "));
      } finally {
        Exit.resetExitProcedure();
        System.setOut(standard);
      }
      seen.add(
          arguments
              + ": "
              + output
                  .toString(UTF_8)
                  .replace(bootstrap, "BROKER")
                  .replaceAll("\\S{22}(?= +/127)", "MEMBER")
                  .replaceAll(" +", " "));
    }
  }

  @Test
  void a_directory_with_share_state_goes_to_kafka_and_back() throws Exception {
    Path data = root.resolve("data");
    try (Broker broker = tidelog(data)) {
      String bootstrap = "127.0.0.1:" + broker.port();
      try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
        createJobs(admin, bootstrap, 8);
      }
      assertThat(work(bootstrap, List.of(1L, 4L, 6L))).hasSize(8);
    }
    try (KafkaProcess kafka = KafkaProcess.start(data, kafkaSettings())) {
      assertLag(kafka.bootstrap(), 3);
      assertThat(work(kafka.bootstrap(), List.of(4L))).containsExactly("1#2", "4#2", "6#2");
      kafka.stop();
    }
    try (Broker broker = tidelog(data)) {
      String bootstrap = "127.0.0.1:" + broker.port();
      assertLag(bootstrap, 1);
      assertThat(work(bootstrap, List.of())).containsExactly("4#3");
      assertLag(bootstrap, 0);
    }
  }

  /**
   * Takes the one batch, and acknowledges it by closing. After a commit the client could fetch a
   * released record again in the background, which would count as a delivery.
   */
  private static List<String> work(String bootstrap, List<Long> released) {
    List<String> deliveries = new ArrayList<>();
    try (var member = Queues.member(bootstrap, "workers", "jobs", Map.of())) {
      for (var record : member.poll(Duration.ofSeconds(90))) {
        deliveries.add(record.offset() + "#" + record.deliveryCount().orElseThrow());
        member.acknowledge(record, released.contains(record.offset()) ? RELEASE : ACCEPT);
      }
    }
    return deliveries;
  }

  private static void assertLag(String bootstrap, long lag) {
    try (Admin admin = Admin.create(Map.of("bootstrap.servers", bootstrap))) {
      eventually()
          .untilAsserted(
              () -> assertThat(Queues.offsets(admin, "workers").get(JOBS).lag()).contains(lag));
    }
  }
}
