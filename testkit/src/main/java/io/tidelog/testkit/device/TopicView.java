package io.tidelog.testkit.device;

import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.util.List;
import java.util.function.Predicate;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.NullMarked;

/** A topic as one broker describes it. An admin client might ask the broker that hangs. */
@NullMarked
public record TopicView(String address, String topic) {
  private MetadataResponseData metadata() throws IOException {
    try (RawClient client = RawClient.connect(address)) {
      MetadataRequest request = new MetadataRequest.Builder(List.of(topic), false).build();
      return client.call(request, MetadataResponse.class).data();
    }
  }

  public boolean isInSync() throws IOException {
    return isLedAnd(one -> one.isrNodes().size() == one.replicaNodes().size());
  }

  /** Whether other nodes lead all partitions, and no ISR has this one. */
  public boolean isServedWithout(int node) throws IOException {
    return isLedAnd(one -> one.leaderId() != node && !one.isrNodes().contains(node));
  }

  /** Whether other nodes lead all partitions. */
  public boolean isLedWithout(int node) throws IOException {
    return isLedAnd(one -> one.leaderId() != node);
  }

  public boolean isFenced(int node) throws IOException {
    return metadata().brokers().find(node) == null;
  }

  public boolean hasItsFirstLeaders() throws IOException {
    return isLedAnd(one -> one.leaderEpoch() == 0);
  }

  private boolean isLedAnd(Predicate<MetadataResponsePartition> property) throws IOException {
    List<MetadataResponsePartition> all = metadata().topics().find(topic).partitions();
    return !all.isEmpty() && all.stream().allMatch(property.and(one -> one.leaderId() >= 0));
  }
}
