package io.tidelog.broker.node;

import io.tidelog.config.BrokerConfigDef;
import io.tidelog.config.Printable;
import io.tidelog.config.ServerConfigs;
import io.tidelog.replica.TopicsListener;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeSet;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the changes of topics and configs. */
final class LoggedChanges implements TopicsListener {
  /** The manual gives operators this name. */
  private static final Logger LOG = LoggerFactory.getLogger("io.tidelog.broker.LoggedChanges");

  /** The topic configs that have an effect only in a cluster. */
  private static final Set<String> OF_REPLICATION =
      Set.of(
          "min.insync.replicas",
          "unclean.leader.election.enable",
          "leader.replication.throttled.replicas",
          "follower.replication.throttled.replicas");

  private final boolean isCluster;

  LoggedChanges(boolean isCluster) {
    this.isCluster = isCluster;
  }

  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    if (!LOG.isInfoEnabled()) {
      return;
    }
    MetadataImage before = delta.image();
    if (delta.topicsDelta() != null) {
      for (Uuid id : delta.topicsDelta().deletedTopicIds()) {
        LOG.info("Deleted topic {} with id {}", before.topics().getTopic(id).name(), id);
      }
      for (Uuid id : delta.topicsDelta().changedTopics().keySet()) {
        logTopic(before.topics().getTopic(id), image.topics().getTopic(id));
      }
    }
    if (delta.configsDelta() != null) {
      for (ConfigResource resource : delta.configsDelta().changes().keySet()) {
        boolean isDeletedTopic =
            resource.type() == ConfigResource.Type.TOPIC
                && image.topics().getTopic(resource.name()) == null;
        if (!isDeletedTopic) {
          logConfigs(
              resource,
              before.configs().configMapForResource(resource),
              image.configs().configMapForResource(resource));
        }
      }
    }
  }

  private static void logTopic(TopicImage old, TopicImage topic) {
    int partitions = topic.partitions().size();
    if (old == null) {
      LOG.info(
          "Created topic {} with id {} and {} partition(s)", topic.name(), topic.id(), partitions);
    } else if (old.partitions().size() != partitions) {
      LOG.info(
          "Increased the partitions of topic {} from {} to {}",
          topic.name(),
          old.partitions().size(),
          partitions);
    }
  }

  private void logConfigs(
      ConfigResource resource, Map<String, String> old, Map<String, String> configs) {
    Set<String> names = new TreeSet<>(old.keySet());
    names.addAll(configs.keySet());
    StringJoiner changes = new StringJoiner(", ");
    for (String name : names) {
      String value = configs.get(name);
      if (!Objects.equals(value, old.get(name))) {
        changes.add(Printable.of(name) + (value == null ? " removed" : set(resource, name, value)));
      }
    }
    if (changes.length() > 0) {
      LOG.info("Changed the configs of {}: {}", label(resource), changes);
    }
  }

  /** Only broker configs can be secret. */
  private String set(ConfigResource resource, String name, String value) {
    if (resource.type() == ConfigResource.Type.BROKER && ServerConfigs.isSensitive(name)) {
      return "=[hidden]";
    }
    boolean isIgnored =
        resource.type() == ConfigResource.Type.TOPIC
            && !(isCluster && OF_REPLICATION.contains(name))
            && !BrokerConfigDef.isTopicConfigHonored(name, value);
    return "=" + Printable.of(value) + (isIgnored ? " (no effect)" : "");
  }

  private static String label(ConfigResource resource) {
    if (resource.type() == ConfigResource.Type.BROKER && resource.isDefault()) {
      return "all brokers";
    }
    return resource.type().name().toLowerCase(Locale.ROOT).replace('_', ' ')
        + " "
        + Printable.of(resource.name());
  }
}
