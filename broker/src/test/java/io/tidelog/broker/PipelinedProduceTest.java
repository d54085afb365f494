package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import io.tidelog.testkit.kafka.RawClient;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.ProduceResponse;
import org.junit.jupiter.api.Test;

/** Requests that are read together share their writes, and a client cannot tell. */
class PipelinedProduceTest extends WithBroker {

  @Test
  void each_gets_the_answer_that_it_would_get_alone() throws IOException {
    Topic topic = broker.create("mixed", 2, Map.of());
    client.produce(topic, 0, Batches.idempotent(5, 0, 0, "a"));
    sendAtOnce(
        client.wire(),
        List.of(
            client.produceRequest(topic, 0, Batches.idempotent(5, 0, 1, "b", "c")),
            client.produceRequest(topic, 1, Batches.of("other")),
            client.produceRequest(topic, 0, Batches.idempotent(5, 0, 1, "b", "c")),
            client.produceRequest(topic, 0, Batches.damaged(Batches.of("lost"), 60)),
            client.produceRequest(topic, 0, Batches.idempotent(5, 0, 4, "early")),
            client.produceRequest(topic, 2, Batches.of("nowhere")),
            client.produceRequest(topic, 0, Batches.idempotent(5, 0, 3, "d")),
            client.fetchRequest(topic, 0, 0),
            client.produceRequest(topic, 0, Batches.of("e"))));
    assertThat(outcomes(client.wire(), 7))
        .containsExactly(
            "NONE 1",
            "NONE 0",
            "NONE 1",
            "CORRUPT_MESSAGE -1",
            "OUT_OF_ORDER_SEQUENCE_NUMBER -1",
            "UNKNOWN_TOPIC_OR_PARTITION -1",
            "NONE 3");
    FetchResponse between = (FetchResponse) client.wire().receive();
    assertThat(Batches.values(between.data().responses().get(0).partitions().get(0)))
        .containsExactly("a", "b", "c", "d");
    assertThat(outcomes(client.wire(), 1)).containsExactly("NONE 4");
  }

  @Test
  void more_than_a_round_takes_keep_their_order() throws IOException {
    Topic topic = broker.create("many");
    List<AbstractRequest> requests = new ArrayList<>();
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < 600; i++) {
      String value = "x".repeat(i % 50 == 0 ? 400_000 : i);
      requests.add(client.produceRequest(topic, 0, Batches.idempotent(5, 0, i, value)));
      expected.add("NONE " + i);
    }
    sendAtOnce(client.wire(), requests);
    assertThat(outcomes(client.wire(), 600)).isEqualTo(expected);
  }

  @Test
  void nothing_is_appended_after_a_request_without_acks_has_failed() throws IOException {
    Topic topic = broker.create("quiet");
    sendAtOnce(
        client.wire(),
        List.of(
            client.acks(1).produceRequest(topic, 0, Batches.of("a")),
            client.acks(0).produceRequest(topic, 0, Batches.damaged(Batches.of("b"), 60)),
            client.acks(1).produceRequest(topic, 0, Batches.of("c"))));
    assertThat(outcomes(client.wire(), 1)).containsExactly("NONE 0");
    assertThat(client.wire().isClosedByBroker()).isTrue();
    assertThat(broker.log(topic, 0).view().end()).isEqualTo(1);
  }

  @Test
  void a_client_that_has_ended_its_sending_is_answered() throws IOException {
    Topic topic = broker.create("last");
    for (int i = 0; i < 20; i++) {
      try (RawClient wire = broker.connect()) {
        wire.send(client.produceRequest(topic, 0, Batches.sized(1, 500_000)));
        wire.endSending();
        assertThat(outcomes(wire, 1)).containsExactly("NONE " + i);
        assertThat(wire.isClosedByBroker()).isTrue();
      }
    }
  }

  @Test
  void also_when_it_waits_for_the_disk_or_behind_a_request_that_is_refused() throws IOException {
    Topic topic = broker.create("durable", 1, Map.of("tidelog.durability", "fsync"));
    for (int i = 0; i < 20; i++) {
      try (RawClient wire = broker.connect()) {
        sendAtOnce(
            wire,
            List.of(
                client.produceRequest(topic, 0, Batches.of("a")),
                client.produceRequest(topic, 1, Batches.of("nowhere"))));
        wire.endSending();
        assertThat(outcomes(wire, 2)).containsExactly("NONE " + i, "UNKNOWN_TOPIC_OR_PARTITION -1");
        assertThat(wire.isClosedByBroker()).isTrue();
      }
    }
  }

  private static void sendAtOnce(RawClient wire, List<AbstractRequest> requests)
      throws IOException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    requests.forEach(request -> all.writeBytes(wire.frame(request)));
    wire.sendBytes(all.toByteArray());
  }

  private static List<String> outcomes(RawClient wire, int count) throws IOException {
    List<String> outcomes = new ArrayList<>();
    while (outcomes.size() < count) {
      ProduceResponse answer = (ProduceResponse) wire.receive();
      PartitionProduceResponse partition =
          answer.data().responses().iterator().next().partitionResponses().get(0);
      outcomes.add(Errors.forCode(partition.errorCode()) + " " + partition.baseOffset());
    }
    return outcomes;
  }
}
