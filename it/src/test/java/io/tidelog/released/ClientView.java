package io.tidelog.released;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.testkit.kafka.TestClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.quota.ClientQuotaFilter;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.apache.kafka.common.security.token.delegation.TokenInformation;

/** Lists what Kafka's clients see of a node or a cluster, given the settings of a client. */
final class ClientView {
  private ClientView() {}

  /** The cluster id, topics, configs, records, group offsets and transactions, a line each. */
  static List<String> data(Map<String, Object> client) throws Exception {
    return dataWithout(client, "__remote_log_metadata");
  }

  /** Lists what {@link #data} does, but leaves out this topic. */
  static List<String> dataWithout(Map<String, Object> client, String omitted) throws Exception {
    List<String> lines = new ArrayList<>();
    try (Admin admin = Admin.create(client)) {
      lines.add("cluster " + admin.describeCluster().clusterId().get());
      Set<String> names = new TreeSet<>(admin.listTopics().names().get());
      names.remove(omitted);
      for (String name : names) {
        TopicDescription topic =
            admin.describeTopics(List.of(name)).allTopicNames().get().get(name);
        lines.add("topic %s %s %s".formatted(name, topic.topicId(), configs(admin, name)));
        for (int partition = 0; partition < topic.partitions().size(); partition++) {
          for (String isolation : List.of("read_uncommitted", "read_committed")) {
            read(client, new TopicPartition(name, partition), isolation, lines);
          }
        }
      }
      Set<String> state = new TreeSet<>();
      for (var group : admin.listGroups().all().get()) {
        if (group.type().orElse(null) == GroupType.SHARE) {
          state.add("share group " + group.groupId());
          continue;
        }
        admin
            .listConsumerGroupOffsets(group.groupId())
            .partitionsToOffsetAndMetadata()
            .get()
            .forEach((partition, at) ->
                state.add(
                    "group %s %s %d %s"
                        .formatted(group.groupId(), partition, at.offset(), at.metadata())
                        .strip()));
      }
      for (var listed : admin.listTransactions().all().get()) {
        state.add(
            "transaction %s %d %s"
                .formatted(listed.transactionalId(), listed.producerId(), listed.state()));
      }
      lines.addAll(state);
    }
    return lines;
  }

  /** The users, ACLs, quotas and delegation tokens, a line each. */
  static List<String> security(Map<String, Object> client) throws Exception {
    Set<String> lines = new TreeSet<>();
    try (Admin admin = Admin.create(client)) {
      for (var user : admin.describeUserScramCredentials().all().get().values()) {
        for (var credential : user.credentialInfos()) {
          lines.add(
              "user %s %s %d"
                  .formatted(user.name(), credential.mechanism(), credential.iterations()));
        }
      }
      for (AclBinding acl : admin.describeAcls(AclBindingFilter.ANY).values().get()) {
        ResourcePattern on = acl.pattern();
        AccessControlEntry entry = acl.entry();
        lines.add(
            "acl %s %s %s %s %s %s %s"
                .formatted(
                    entry.principal(),
                    entry.host(),
                    entry.permissionType(),
                    entry.operation(),
                    on.resourceType(),
                    on.patternType(),
                    on.name()));
      }
      admin
          .describeClientQuotas(ClientQuotaFilter.all())
          .entities()
          .get()
          .forEach((entity, values) ->
              lines.add("quota " + new TreeMap<>(entity.entries()) + " " + new TreeMap<>(values)));
      for (DelegationToken token : admin.describeDelegationToken().delegationTokens().get()) {
        TokenInformation info = token.tokenInfo();
        lines.add(
            "token %s %s %s %s %d %d"
                .formatted(
                    info.tokenId(),
                    token.hmacAsBase64String(),
                    info.owner(),
                    info.renewers(),
                    info.expiryTimestamp(),
                    info.maxTimestamp()));
      }
    }
    return List.copyOf(lines);
  }

  /** The broker's configs that have a default, with it. */
  static Map<String, String> brokerConfigs(Map<String, Object> client) throws Exception {
    Map<String, String> defaults = new HashMap<>();
    try (Admin admin = Admin.create(client)) {
      String id = admin.describeCluster().nodes().get().iterator().next().idString();
      ConfigResource resource = new ConfigResource(ConfigResource.Type.BROKER, id);
      for (var entry :
          admin.describeConfigs(List.of(resource)).all().get().get(resource).entries()) {
        if (entry.isDefault() && entry.value() != null) {
          defaults.put(entry.name(), entry.value());
        }
      }
    }
    return defaults;
  }

  private static Set<String> configs(Admin admin, String topic) throws Exception {
    ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, topic);
    Set<String> set = new TreeSet<>();
    for (var entry : admin.describeConfigs(List.of(resource)).all().get().get(resource).entries()) {
      if (entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG) {
        set.add(entry.name() + "=" + entry.value());
      }
    }
    return set;
  }

  private static void read(
      Map<String, Object> client, TopicPartition partition, String isolation, List<String> lines) {
    Map<String, Object> configs = new HashMap<>(client);
    configs.put("isolation.level", isolation);
    configs.put("fetch.max.wait.ms", "10");
    try (KafkaConsumer<String, String> consumer = TestClients.consumer(configs)) {
      consumer.assign(List.of(partition));
      consumer.seekToBeginning(List.of(partition));
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      lines.add(
          "%s %s from %d to %d".formatted(partition, isolation, consumer.position(partition), end));
      while (consumer.position(partition) < end) {
        for (ConsumerRecord<String, String> record : consumer.poll(Duration.ofMillis(20))) {
          lines.add(line(record));
        }
      }
    }
  }

  /** This many records from an offset on, as {@link #data} lists them; fewer if no more arrive. */
  static List<String> records(
      Map<String, Object> client, TopicPartition partition, long offset, int count) {
    Map<String, Object> configs = new HashMap<>(client);
    configs.put("fetch.max.wait.ms", "10");
    configs.put("max.poll.records", "1");
    List<String> lines = new ArrayList<>();
    try (var consumer = TestClients.consumer(configs)) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, offset);
      for (int i = 0; i < count && lines.size() == i; i++) {
        consumer.poll(Duration.ofSeconds(2)).forEach(record -> lines.add(line(record)));
      }
    }
    return lines;
  }

  private static String line(ConsumerRecord<String, String> record) {
    StringBuilder line =
        new StringBuilder(
            "  %d %d %s %s"
                .formatted(record.offset(), record.timestamp(), record.key(), record.value()));
    for (Header header : record.headers()) {
      line.append(' ').append(header.key()).append('=').append(new String(header.value(), UTF_8));
    }
    return line.toString();
  }
}
