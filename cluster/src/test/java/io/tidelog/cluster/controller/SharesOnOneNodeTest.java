package io.tidelog.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData.AddPartitionsToTxnTopic;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A single node, which restarts. */
class SharesOnOneNodeTest extends SharesContract {
  private Map<String, String> settings;
  private Broker node;

  @Override
  List<Integer> start(Path root, Map<String, String> common) throws IOException {
    settings = common;
    settings.put("node.id", "1");
    settings.put("listeners", "PLAINTEXT://127.0.0.1:0");
    settings.put("log.dirs", root.toString());
    node = Broker.start(BrokerSettings.of(settings));
    return List.of(1);
  }

  @Test
  void empty_transactions_need_room_for_the_states_of_their_markers(@TempDir Path root)
      throws IOException {
    Map<String, String> small =
        Map.of(
            "listeners", "PLAINTEXT://127.0.0.1:0",
            "log.dirs", root.toString(),
            "transaction.state.log.num.partitions", "1",
            "tidelog.max.producer.states", "4");
    try (Broker broker = Broker.start(BrokerSettings.of(small));
        RawClient wire = RawClient.connect("127.0.0.1:" + broker.port())) {
      CreateTopicsRequestData create = new CreateTopicsRequestData().setTimeoutMs(60_000);
      create
          .topics()
          .add(
              new CreatableTopic()
                  .setName("t")
                  .setNumPartitions(5)
                  .setReplicationFactor((short) 1));
      assertThat(wire.errorOf(create, 7)).isEqualTo(Errors.NONE);

      assertThat(begin(wire, "too large", 5)).isEqualTo(Errors.POLICY_VIOLATION);
    }
  }

  private static Errors begin(RawClient wire, String id, int partitions) throws IOException {
    var find = new FindCoordinatorRequestData().setKeyType((byte) 1).setKey(id);
    var init =
        new InitProducerIdRequestData().setTransactionalId(id).setTransactionTimeoutMs(60_000);
    Quorums.await(
        "the coordinator is loaded",
        () -> wire.errorOf(find, 3) == Errors.NONE && wire.errorOf(init, 4) == Errors.NONE);
    var grant = (InitProducerIdResponseData) wire.call(init, (short) 4).data();
    AddPartitionsToTxnRequestData add =
        new AddPartitionsToTxnRequestData()
            .setV3AndBelowTransactionalId(id)
            .setV3AndBelowProducerId(grant.producerId())
            .setV3AndBelowProducerEpoch(grant.producerEpoch());
    List<Integer> indexes = IntStream.range(0, partitions).boxed().toList();
    add.v3AndBelowTopics().add(new AddPartitionsToTxnTopic().setName("t").setPartitions(indexes));
    return wire.errorOf(add, 3);
  }

  @Override
  Broker leader() {
    return node;
  }

  @Override
  Broker controller() {
    return node;
  }

  @Override
  void replaceLeader() throws IOException {
    node.close();
    node = Broker.start(BrokerSettings.of(settings));
  }

  @Override
  void stop() throws IOException {
    node.close();
  }
}
