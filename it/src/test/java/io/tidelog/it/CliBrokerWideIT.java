package io.tidelog.it;

import static io.tidelog.it.CliTarget.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ProduceRequest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands whose scenarios change broker configs, and so need a broker of their own. */
class CliBrokerWideIT {
  private static final String VERIFICATION = "transaction.partition.verification.enable";

  @TempDir Path directory;

  @Test
  void tidelog_takes_broker_configs_and_aborts_a_hanging_transaction() throws Exception {
    try (Broker broker =
        Broker.start(BrokerSettings.embedded(directory).with(VERIFICATION, "false"))) {
      CliTarget cli = new CliTarget("Tidelog", "127.0.0.1:" + broker.port());
      changeBrokerConfigs(cli);
      abortHangingTransaction(cli);
    }
  }

  @Test
  @Tag("long")
  void kafka_takes_broker_configs_and_aborts_a_hanging_transaction() throws Exception {
    Map<String, String> settings = new HashMap<>(KafkaProcess.quick());
    settings.put(VERIFICATION, "false");
    KafkaProcess.format(directory.resolve("data"), settings);
    try (KafkaProcess kafka = KafkaProcess.start(directory.resolve("data"), settings)) {
      CliTarget cli = new CliTarget("Kafka", kafka.bootstrap());
      changeBrokerConfigs(cli);
      abortHangingTransaction(cli);
    }
  }

  @Test
  void health_fails_when_the_free_space_is_within_the_reserve() throws Exception {
    String reserve = Long.toString(1L << 55);
    try (Broker broker =
        Broker.start(
            BrokerSettings.embedded(directory).with("tidelog.reserved.disk.bytes", reserve))) {
      CliTarget.Result health =
          new CliTarget("Tidelog", "127.0.0.1:" + broker.port()).run("", false, "health --json");

      assertThat(health.rows("check", "check", "status")).contains("brokers ok", "disk failed");
      assertThat(health.exitCode()).isEqualTo(ExitCode.FAILED);
    }
  }

  private static void changeBrokerConfigs(CliTarget cli) {
    Supplier<List<String>> retention =
        () ->
            cli.json("configs describe --broker 1 log.retention.ms")
                .rows("config", "value", "source");
    cli.ok("configs set --broker-defaults log.retention.ms=77777777");
    cli.ok("configs set --broker 1 log.retention.ms=88888888");
    eventually(() -> assertThat(retention.get()).containsExactly("88888888 dynamic-broker"));
    assertThat(cli.json("configs describe --broker-defaults").rows("config", "name", "value"))
        .contains("log.retention.ms 77777777");
    cli.ok("configs unset --broker 1 log.retention.ms");
    eventually(
        () -> assertThat(retention.get()).containsExactly("77777777 dynamic-default-broker"));
    assertThat(cli.fails(ExitCode.FAILED, "configs set --broker 1 node.id=2")).contains("node.id");
  }

  private static void abortHangingTransaction(CliTarget cli) throws IOException {
    cli.createTopic("ledger", 1);
    cli.ok("before\n", "produce ledger");
    appendUntrackedBatch(Integer.parseInt(cli.bootstrap().replaceFirst(".*:", "")));
    cli.ok("after\n", "produce ledger");
    String read = "consume ledger --exit-at-end --client isolation.level=read_committed";
    String abort = "transactions abort --topic ledger --partition 0 --start-offset ";

    assertThat(cli.json("transactions list").rows("hanging", "topic", "startOffset", "producerId"))
        .containsExactly("ledger 1 4242");
    assertThat(cli.fails(ExitCode.FAILED, abort + "2 --execute")).contains("no open transaction");
    assertThat(cli.json(abort + "1").rows("hanging", "status")).containsExactly("planned");
    var held = cli.run("", false, read + " --timeout=5");
    assertThat(held.out()).isEqualTo("before\n");
    assertThat(held.exitCode()).as(held.err()).isEqualTo(ExitCode.FAILED);

    cli.ok(abort + "1 --execute");
    assertThat(cli.ok(read).out()).isEqualTo("before\nafter\n");
    assertThat(cli.json("transactions list").rows("hanging")).isEmpty();
  }

  private static void appendUntrackedBatch(int port) throws IOException {
    MemoryRecords batch =
        MemoryRecords.withTransactionalRecords(
            Compression.NONE,
            4_242,
            (short) 0,
            0,
            new SimpleRecord(System.currentTimeMillis(), "hanging".getBytes(UTF_8)));
    ProduceRequestData body =
        new ProduceRequestData()
            .setAcks((short) -1)
            .setTimeoutMs(30_000)
            .setTransactionalId("none");
    body.topicData()
        .add(
            new TopicProduceData()
                .setName("ledger")
                .setPartitionData(List.of(new PartitionProduceData().setRecords(batch))));
    assertThat(RawClient.callOnce(port, new ProduceRequest(body, (short) 11)).errorCounts())
        .containsOnlyKeys(Errors.NONE);
  }
}
