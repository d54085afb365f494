package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.handler.common.ResponseBudget;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.replica.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListTransactionsOptions;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.CoordinatorLoadInProgressException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Responses that list stored state share 32 KiB here, and one of them may take 96 KiB. */
class LargeListingsTest {
  private static final String LONG_NAME = "x".repeat(8_000);

  private TestBroker broker;
  private Topic topic;
  private Admin admin;

  @BeforeEach
  void start(@TempDir Path directory) throws IOException {
    broker =
        TestBroker.start(
            BrokerSettings.embedded(directory)
                .with("offsets.topic.num.partitions", "1")
                .with("transaction.state.log.num.partitions", "1")
                .with("tidelog.max.request.memory.bytes", "65536"));
    topic = broker.create("t", 13, Map.of());
    admin = Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.broker().port()));
  }

  @AfterEach
  void stop() throws IOException {
    admin.close();
    broker.close();
  }

  /** The offset takes 8 KiB of a response. */
  private void commit(String group, int partition) throws Exception {
    var offset = new OffsetAndMetadata(1, "m".repeat(4_000));
    admin
        .alterConsumerGroupOffsets(group, Map.of(new TopicPartition("t", partition), offset))
        .all()
        .get();
  }

  private long requests(ApiKeys api) {
    return broker.broker().internals().components().monitor().apis().stream()
        .filter(stats -> stats.api() == api)
        .mapToLong(stats -> stats.latency().count())
        .sum();
  }

  @Test
  void the_admin_client_gets_the_offsets_of_many_groups_in_several_responses() throws Exception {
    Map<String, ListConsumerGroupOffsetsSpec> groups = new HashMap<>();
    for (int i = 0; i < 30; i++) {
      commit("g" + i, 0);
      groups.put("g" + i, new ListConsumerGroupOffsetsSpec());
    }

    assertThat(admin.listConsumerGroupOffsets(groups).all().get().values())
        .hasSize(30)
        .allMatch(offsets -> offsets.size() == 1);
    assertThat(requests(ApiKeys.OFFSET_FETCH)).isGreaterThanOrEqualTo(3);
  }

  @Test
  void a_group_whose_offsets_can_never_fit_is_rejected_alone() throws Exception {
    commit("small", 0);
    for (int partition = 0; partition < topic.partitionCount(); partition++) {
      commit("large", partition);
    }
    var all = new ListConsumerGroupOffsetsSpec();

    var result = admin.listConsumerGroupOffsets(Map.of("small", all, "large", all));

    assertThat(result.partitionsToOffsetAndMetadata("small").get()).hasSize(1);
    assertThatThrownBy(result.partitionsToOffsetAndMetadata("large")::get)
        .hasCauseInstanceOf(PolicyViolationException.class);
  }

  @Test
  void the_admin_client_gets_the_producers_of_many_partitions_in_several_responses()
      throws Exception {
    try (DataClient client = broker.dataClient()) {
      for (int id = 0; id < 800; id++) {
        client.produce(topic, id % 2, Batches.idempotent(id, 0, 0, "a"));
      }
    }
    var partitions = List.of(new TopicPartition("t", 0), new TopicPartition("t", 1));

    assertThat(admin.describeProducers(partitions).all().get().values())
        .extracting(state -> state.activeProducers().size())
        .containsExactly(400, 400);
    assertThat(requests(ApiKeys.DESCRIBE_PRODUCERS)).isGreaterThanOrEqualTo(2);
  }

  @Test
  void a_listing_that_can_never_fit_is_rejected_and_a_filtered_listing_is_served()
      throws Exception {
    for (int i = 0; i < 7; i++) {
      assertThat(admin.listGroups().all().get()).hasSize(i);
      assertThat(admin.listTransactions().all().get()).hasSize(i);
      commit(i + LONG_NAME, 0);
      admin.fenceProducers(List.of(i + LONG_NAME)).all().get();
    }

    assertThatThrownBy(admin.listGroups().all()::get)
        .hasCauseInstanceOf(PolicyViolationException.class);
    assertThatThrownBy(admin.listTransactions().all()::get)
        .hasCauseInstanceOf(PolicyViolationException.class);
    var filter = new ListTransactionsOptions().filterOnTransactionalIdPattern("[12].*");
    assertThat(admin.listTransactions(filter).all().get()).hasSize(2);
  }

  @Test
  void one_large_response_is_built_at_a_time_and_a_small_response_always_fits() {
    List<ResponseBudget.Claim> claims = new ArrayList<>();
    RequestHandler unfinished =
        new ResponseBudget(broker.topics().limits().requestMemoryBytes())
            .handler((request, claim) -> {
              claims.add(claim);
              return new CompletableFuture<>();
            });
    for (int i = 0; i < 3; i++) {
      unfinished.handle(null, null);
    }

    assertThat(claims.get(0).tryAdd(30_000)).isTrue();
    assertThat(claims.get(1).tryAdd(30_000)).isTrue();
    assertThatThrownBy(() -> claims.get(2).add(30_000))
        .isInstanceOf(CoordinatorLoadInProgressException.class);
    assertThat(claims.get(0).tryAdd(30_000)).isFalse();
    assertThat(claims.get(1).tryAdd(60_000)).isTrue();
    assertThat(claims.get(2).tryAdd(16_000)).isTrue();
  }
}
