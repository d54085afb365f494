package io.tidelog.console.backend;

import io.tidelog.console.http.User;
import io.tidelog.inspect.GroupMember;
import io.tidelog.inspect.GroupSummary;
import io.tidelog.inspect.TransactionSummary;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;

/** A broker or a data directory. {@link Cluster} applies the ACLs to what it returns. */
interface Backend {
  Identity identity() throws IOException;

  List<TopicData> topics() throws IOException;

  Optional<TopicData> topic(String name) throws IOException;

  List<Config> topicConfigs(User user, String topic) throws IOException;

  List<Config> brokerConfigs(User user) throws IOException;

  List<GroupSummary> groups(User user) throws IOException;

  /** By group id. A group whose members the user may not see is absent. */
  Map<String, List<GroupMember>> members(User user, List<GroupSummary> groups) throws IOException;

  /** By group id. */
  Map<String, Map<TopicPartition, Long>> committed(User user, List<String> groupIds)
      throws IOException;

  /** The high watermarks that the partitions' leaders report. Empty outside a cluster. */
  default Optional<Map<TopicPartition, Long>> leaderEnds(Set<TopicPartition> partitions)
      throws IOException {
    return Optional.empty();
  }

  /** Empty outside a cluster. */
  default Optional<Peers> peers() {
    return Optional.empty();
  }

  List<TransactionSummary> transactions(User user) throws IOException;
}
