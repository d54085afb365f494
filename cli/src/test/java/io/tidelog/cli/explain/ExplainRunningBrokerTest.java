package io.tidelog.cli.explain;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.CommandRun;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.kafka.TestClients;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code tidelog explain} of a broker that runs, and of its directory meanwhile. */
@Timeout(120)
class ExplainRunningBrokerTest {
  @TempDir static Path data;
  private static Broker broker;
  private static KafkaProducer<String, String> producer;

  @BeforeAll
  static void start() throws Exception {
    broker = Broker.start(BrokerSettings.embedded(data));
    Map<String, Object> client = Map.of("bootstrap.servers", bootstrap());
    try (Admin admin = Admin.create(client)) {
      admin
          .createTopics(
              List.of(
                  new NewTopic("till-7", 2, (short) 1),
                  new NewTopic("paid", 1, (short) 1).configs(Map.of("retention.ms", "7200000"))))
          .all()
          .get();
    }
    producer =
        TestClients.producer(
            bootstrap(),
            Map.of("transactional.id", "till 1 producerId=0", "transaction.timeout.ms", "600000"));
    producer.initTransactions();
    producer.beginTransaction();
    producer.send(new ProducerRecord<>("paid", "k", "settled")).get();
    producer.commitTransaction();
    producer.beginTransaction();
    long afterMarkerMs = System.currentTimeMillis() + 1000;
    producer.send(new ProducerRecord<>("paid", 0, afterMarkerMs, "k", "pending")).get();
  }

  @AfterAll
  static void stop() throws Exception {
    producer.close();
    broker.close();
  }

  private static String bootstrap() {
    return "127.0.0.1:" + broker.port();
  }

  private static List<String> explain(String... args) {
    CommandRun run = CommandRun.of(args);
    assertThat(run.err()).isEmpty();
    assertThat(run.exitCode()).isEqualTo(ExitCode.OK);
    return run.lines();
  }

  @Test
  void lso_names_the_transactional_id_and_both_ways_to_end_it() {
    List<String> lines = explain("explain", "lso", "paid-0", "--bootstrap", bootstrap());

    assertThat(lines).hasSize(2);
    assertThat(lines.get(0)).startsWith("log partition=paid-0 lastStableOffset=2 endOffset=3 ");
    assertThat(lines.get(1))
        .startsWith("open transactionalId=\"till 1 producerId=0\" producerId=")
        .contains(" firstOffset=2 ", " since=", " timeoutAt=")
        .contains("toEnd=\"The producer ends it, or the coordinator aborts it shortly after ")
        .endsWith(
            ". To abort it now, run: tidelog transactions abort --bootstrap-server "
                + bootstrap()
                + " --topic paid --partition 0 --start-offset 2 --execute\"");
  }

  @Test
  void lso_of_a_topic_shows_each_partition_even_if_its_name_ends_in_a_number() {
    assertThat(explain("explain", "lso", "till-7", "--bootstrap", bootstrap()))
        .map(line -> line.split(" ", -1)[1])
        .containsExactly("partition=till-7-0", "partition=till-7-1");
  }

  @Test
  void retention_goes_by_the_settings_of_the_broker_and_the_files_on_this_machine() {
    List<String> lines = explain("explain", "retention", "paid-0", "--bootstrap", bootstrap());

    assertThat(lines).hasSize(2);
    assertThat(lines.get(0)).contains(" retention.ms=7200000 ").doesNotContain("defaultsAssumed");
    assertThat(lines.get(1))
        .contains("reason=young", "decidingOffset=2", "With retention.ms (2 h)");
  }

  @Test
  void compaction_goes_by_the_settings_of_the_broker_and_the_files_on_this_machine() {
    List<String> lines = explain("explain", "compaction", "paid-0", "--bootstrap", bootstrap());

    assertThat(lines).hasSize(2);
    assertThat(lines.get(0))
        .contains(" cleanup.policy=delete verdict=not_compacted ", " limit=active_segment ")
        .doesNotContain("defaultsAssumed");
    assertThat(lines.get(1))
        .startsWith("segment baseOffset=0 endOffset=3 ")
        .contains("state=stays");
  }

  @Test
  void a_directory_is_explained_while_its_broker_runs() {
    String dir = data.toString();
    assertThat(explain("explain", "retention", "paid-0", "--dir", dir).get(0))
        .contains(" retention.ms=7200000 ")
        .doesNotContain("defaultsAssumed");
    assertThat(explain("explain", "lso", "paid-0", "--dir", dir).get(0))
        .contains("lastStableOffset=2");
    assertThat(explain("explain", "offset", "paid-0", "1", "--dir", dir).get(0))
        .contains("is=control_record");
    assertThat(explain("explain", "offset", "paid-0", "2", "--bootstrap", bootstrap()).get(0))
        .contains("is=record", "read_committed consumers do not receive this record yet");
  }
}
