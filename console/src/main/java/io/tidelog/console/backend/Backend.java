package io.tidelog.console.backend;

import io.tidelog.inspect.GroupSummary;
import io.tidelog.inspect.TransactionSummary;
import io.tidelog.lag.Lag;
import io.tidelog.member.GroupMember;
import io.tidelog.storage.config.LogSettings;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import org.apache.kafka.common.TopicPartition;

/** A broker or a data directory. {@link Cluster} applies the ACLs to what it returns. */
interface Backend {
  Identity identity() throws IOException;

  List<TopicData> topics() throws IOException;

  Optional<TopicData> topic(String name) throws IOException;

  /** The settings of a topic's logs, also without a local replica. */
  default LogSettings settings(TopicData topic) {
    return topic.partitions().get(0).settings();
  }

  List<Config> topicConfigs(String topic) throws IOException;

  List<Config> brokerConfigs() throws IOException;

  List<GroupSummary> groups() throws IOException;

  default Optional<GroupSummary> group(String id) throws IOException {
    return groups().stream().filter(group -> group.id().equals(id)).findFirst();
  }

  /** By group id. A group whose members the user may not see is absent. */
  Map<String, List<GroupMember>> members(List<GroupSummary> groups) throws IOException;

  /** By group id. A group whose coordinator is missing is absent. */
  Map<String, Map<TopicPartition, Long>> committed(List<String> groupIds) throws IOException;

  /** Like {@link #committed}, for share groups. The lags lack the end offsets. */
  default Map<String, Lag> startOffsets(List<String> groupIds) {
    return Map.of();
  }

  /** Empty without a broker. */
  default Optional<Nodes> nodes() {
    return Optional.empty();
  }

  /** Empty outside a cluster. */
  default Optional<Peers> peers() {
    return Optional.empty();
  }

  /** The name of each transactional id's state. */
  SortedMap<String, String> transactionStates(boolean onlyOpen) throws IOException;

  /** An id that has expired, or whose coordinator is missing, is absent. */
  List<TransactionSummary> transactions(List<String> ids) throws IOException;
}
