package io.tidelog.cli.configs;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.Partitions;
import io.tidelog.cli.terminal.CommandException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import picocli.CommandLine.Option;

/** The options that name the topic, broker or group whose configs are meant. */
final class ResourceOptions {
  @Option(names = "--topic", paramLabel = "NAME", description = "The configs of this topic.")
  private String topic;

  @Option(names = "--broker", paramLabel = "ID", description = "The configs of this broker.")
  private Integer brokerId;

  @Option(names = "--broker-defaults", description = "The dynamic defaults of all brokers.")
  private boolean brokerDefaults;

  @Option(names = "--group", paramLabel = "NAME", description = "The configs of this group.")
  private String group;

  /** The one resource that the options name. */
  ConfigResource resource() {
    List<ConfigResource> named = new ArrayList<>();
    if (topic != null && !topic.isEmpty()) {
      named.add(new ConfigResource(ConfigResource.Type.TOPIC, topic));
    }
    if (brokerId != null) {
      named.add(new ConfigResource(ConfigResource.Type.BROKER, brokerId.toString()));
    }
    if (brokerDefaults) {
      named.add(new ConfigResource(ConfigResource.Type.BROKER, ""));
    }
    if (group != null && !group.isEmpty()) {
      named.add(new ConfigResource(ConfigResource.Type.GROUP, group));
    }
    if (named.size() != 1) {
      throw CommandException.usage(
          "expected exactly one of --topic NAME, --broker ID, --broker-defaults and --group NAME");
    }
    return named.get(0);
  }

  /** Kafka's client would wait for an unknown broker until its timeout. */
  void requireExisting(BrokerAdmin admin) {
    if (topic != null) {
      new Partitions(admin).describe(topic);
    } else if (brokerId != null) {
      List<Integer> ids =
          admin
              .await("the brokers could not be listed", admin.admin().describeCluster().nodes())
              .stream()
              .map(Node::id)
              .sorted()
              .toList();
      if (!ids.contains(brokerId)) {
        throw CommandException.failed(
            "broker %d does not exist; the broker ids are %s".formatted(brokerId, ids));
      }
    }
  }
}
