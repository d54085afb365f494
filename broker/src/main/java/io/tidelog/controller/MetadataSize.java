package io.tidelog.controller;

import io.tidelog.config.Limits;
import java.util.Collection;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.TokenInformation;
import org.apache.kafka.image.ConfigurationImage;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.DelegationTokenData;
import org.apache.kafka.metadata.ScramCredentialData;
import org.apache.kafka.metadata.authorizer.StandardAcl;

/**
 * How much a metadata image holds, or how much a change adds to it.
 *
 * @param bytes the estimated heap for configs, ACLs, quotas, credentials and tokens
 */
public record MetadataSize(long partitions, long bytes) {
  /** The objects of one entry, without its text. */
  private static final int ENTRY_BYTES = 160;

  static final int TOKEN_BYTES = 4 * ENTRY_BYTES;

  public static MetadataSize of(MetadataImage image) {
    long partitions = 0;
    for (TopicImage topic : image.topics().topicsById().values()) {
      partitions += topic.partitions().size();
    }
    long bytes = security(image) + tokens(image);
    for (ConfigResource resource : image.configs().resourceData().keySet()) {
      bytes += configs(image, resource);
    }
    return new MetadataSize(partitions, bytes);
  }

  /** The growth from one image to the next. For topics and configs it reads only what changed. */
  public static MetadataSize growth(MetadataDelta delta, MetadataImage next) {
    MetadataImage before = delta.image();
    long partitions = 0;
    if (delta.topicsDelta() != null) {
      for (Uuid id : delta.topicsDelta().changedTopics().keySet()) {
        partitions += partitions(next, id) - partitions(before, id);
      }
      for (Uuid id : delta.topicsDelta().deletedTopicIds()) {
        partitions -= partitions(before, id);
      }
    }
    long bytes = 0;
    for (ConfigResource resource : configuredBy(delta)) {
      bytes += configs(next, resource) - configs(before, resource);
    }
    bytes += delta.aclsDelta() == null ? 0 : acls(next) - acls(before);
    bytes += delta.clientQuotasDelta() == null ? 0 : quotas(next) - quotas(before);
    bytes += delta.scramDelta() == null ? 0 : credentials(next) - credentials(before);
    bytes += delta.delegationTokenDelta() == null ? 0 : tokens(next) - tokens(before);
    return new MetadataSize(partitions, bytes);
  }

  private static int partitions(MetadataImage image, Uuid id) {
    TopicImage topic = image.topics().getTopic(id);
    return topic == null ? 0 : topic.partitions().size();
  }

  /** What only an administrator can add: ACLs, quotas and credentials. */
  static long security(MetadataImage image) {
    return acls(image) + quotas(image) + credentials(image);
  }

  /** The resources whose configs a change touches. */
  public static Set<ConfigResource> configuredBy(MetadataDelta delta) {
    return delta.configsDelta() == null ? Set.of() : delta.configsDelta().changes().keySet();
  }

  static long configs(MetadataImage image, ConfigResource resource) {
    ConfigurationImage configs = image.configs().resourceData().get(resource);
    if (configs == null || configs.isEmpty()) {
      return 0;
    }
    long bytes = 0;
    for (Map.Entry<String, String> config : configs.data().entrySet()) {
      if (isCounted(resource, config.getKey())) {
        bytes += ENTRY_BYTES + text(config.getKey()) + text(config.getValue());
      }
    }
    return bytes == 0 ? 0 : ENTRY_BYTES + text(resource.name()) + bytes;
  }

  /** The limits themselves are not counted, so that a full one can be raised. */
  public static boolean isCounted(ConfigResource resource, String config) {
    return resource.type() == ConfigResource.Type.BROKER
        ? !Limits.isDynamic(config)
        : resource.type() != ConfigResource.Type.BROKER_LOGGER;
  }

  private static long acls(MetadataImage image) {
    long bytes = 0;
    for (StandardAcl acl : image.acls().acls().values()) {
      bytes +=
          2 * ENTRY_BYTES + text(acl.resourceName()) + text(acl.principal()) + text(acl.host());
    }
    return bytes;
  }

  private static long quotas(MetadataImage image) {
    long bytes = 0;
    for (ClientQuotaEntity entity : image.clientQuotas().entities().keySet()) {
      bytes += 4 * ENTRY_BYTES;
      for (String name : entity.entries().values()) {
        bytes += text(name);
      }
    }
    return bytes;
  }

  private static long credentials(MetadataImage image) {
    long bytes = 0;
    for (Map<String, ScramCredentialData> users : image.scram().mechanisms().values()) {
      for (Map.Entry<String, ScramCredentialData> user : users.entrySet()) {
        bytes += 3 * ENTRY_BYTES + text(user.getKey()) + user.getValue().salt().length;
      }
    }
    return bytes;
  }

  private static long tokens(MetadataImage image) {
    long bytes = 0;
    for (DelegationTokenData data : image.delegationTokens().tokens().values()) {
      TokenInformation token = data.tokenInformation();
      bytes += token(token.owner(), token.renewers());
    }
    return bytes;
  }

  static long token(KafkaPrincipal owner, Collection<KafkaPrincipal> renewers) {
    long bytes = TOKEN_BYTES + text(owner.getName());
    for (KafkaPrincipal renewer : renewers) {
      bytes += ENTRY_BYTES + text(renewer.getName());
    }
    return bytes;
  }

  private static long text(String value) {
    return value == null ? 0 : value.length();
  }
}
