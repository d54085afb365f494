package io.tidelog.broker;

import static io.tidelog.net.Await.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import io.tidelog.storage.limit.Limit;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData.TopicRequest;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestGroup;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopics;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.junit.jupiter.api.Test;

/** Requests cannot take the heap that other clients need, by waiting or by repetition. */
class RequestMemoryTest extends WithHeldWork {
  private static final int PARTITIONS = 70;

  /** Room for two fetches of all partitions, but not for three. */
  @Override
  BrokerSettings settings() {
    return super.settings()
        .with("tidelog.max.connection.memory.bytes", "100000")
        .with("offsets.topic.num.partitions", "1");
  }

  @Test
  void a_fetch_beyond_half_of_the_memory_is_served_without_waiting() throws IOException {
    Topic topic = broker.create("wide", PARTITIONS, Map.of());
    Limit memory = broker.topics().limits().connectionMemoryBytes();
    DataClient first = connect().waiting(600_000, 1);
    first.wire().send(fetchAll(first, topic));
    requireBystanderIsServed();
    long oneFetch = memory.used();
    assertThat(oneFetch).isPositive();

    DataClient second = connect().waiting(600_000, 1);
    second.wire().send(fetchAll(second, topic));
    assertThat(fetched(second)).allMatch(part -> Batches.values(part).isEmpty());
    await(() -> memory.used() == oneFetch);

    client.produce(topic, 0, Batches.of("value"));
    assertThat(Batches.values(fetched(first).get(0))).containsExactly("value");
    second.wire().send(fetchAll(second, topic));
    assertThat(Batches.values(fetched(second).get(0))).containsExactly("value");
    await(() -> memory.used() == 0);
  }

  private static FetchRequest fetchAll(DataClient from, Topic topic) {
    return from.fetchRequest(
        List.of(
            from.fetchTopic(
                topic, IntStream.range(0, PARTITIONS).mapToObj(i -> from.at(i, 0)).toList())));
  }

  @Test
  void stored_state_can_be_requested_three_times_in_one_request_but_not_four() throws IOException {
    List<IntFunction<ApiMessage>> requests =
        List.of(
            n -> new DescribeGroupsRequestData().setGroups(Collections.nCopies(n, "g")),
            n -> new ConsumerGroupDescribeRequestData().setGroupIds(Collections.nCopies(n, "g")),
            n -> new StreamsGroupDescribeRequestData().setGroupIds(Collections.nCopies(n, "g")),
            n ->
                new DescribeTransactionsRequestData()
                    .setTransactionalIds(Collections.nCopies(n, "t")),
            n -> {
              DescribeProducersRequestData request = new DescribeProducersRequestData();
              TopicRequest topic = new TopicRequest().setName("bystander");
              request.topics().add(topic.setPartitionIndexes(Collections.nCopies(n, 0)));
              return request;
            },
            n -> offsetFetch(n, null),
            n -> {
              OffsetFetchRequestTopics topic =
                  new OffsetFetchRequestTopics().setPartitionIndexes(Collections.nCopies(n, 0));
              return offsetFetch(1, List.of(topic));
            });
    for (IntFunction<ApiMessage> request : requests) {
      assertThat(errors(request.apply(3))).doesNotContain(Errors.INVALID_REQUEST);
      assertThat(errors(request.apply(4))).contains(Errors.INVALID_REQUEST);
    }
  }

  private static ApiMessage offsetFetch(int times, List<OffsetFetchRequestTopics> topics) {
    OffsetFetchRequestGroup group = new OffsetFetchRequestGroup().setGroupId("g").setTopics(topics);
    return new OffsetFetchRequestData().setGroups(Collections.nCopies(times, group));
  }

  private Set<Errors> errors(ApiMessage body) throws IOException {
    ApiKeys api = ApiKeys.forId(body.apiKey());
    return client
        .wire()
        .call(DataClient.parsed(api, body, api.latestVersion(false)), AbstractResponse.class)
        .errorCounts()
        .keySet();
  }
}
