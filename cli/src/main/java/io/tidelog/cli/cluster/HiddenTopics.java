package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import java.util.HashSet;
import java.util.Set;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.SecurityDisabledException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/**
 * Determines whether a list of all topics may be incomplete. A broker leaves out those that the
 * user may not describe, but rejects a request that names one, whether it exists or not.
 */
final class HiddenTopics {
  private static final String WHAT = "the permissions could not be checked";

  /** Stands for the topics that no ACL names. */
  private static final String ANY_NAME = "tidelog-permission-check";

  private HiddenTopics() {}

  /** Tries one name for each topic pattern in the ACLs. */
  static boolean mayExist(BrokerAdmin admin) {
    AclBindingFilter ofTopics =
        new AclBindingFilter(
            new ResourcePatternFilter(ResourceType.TOPIC, null, PatternType.ANY),
            AccessControlEntryFilter.ANY);
    var acls =
        admin.awaitUnless(
            SecurityDisabledException.class, WHAT, admin.admin().describeAcls(ofTopics).values());
    if (acls.isEmpty()) {
      return false;
    }
    Set<String> names = new HashSet<>(Set.of(ANY_NAME));
    for (AclBinding acl : acls.get()) {
      ResourcePattern pattern = acl.pattern();
      if (pattern.patternType() == PatternType.PREFIXED) {
        names.add(pattern.name() + ANY_NAME);
      } else if (!pattern.name().equals(ResourcePattern.WILDCARD_RESOURCE)) {
        names.add(pattern.name());
      }
    }
    return admin.admin().describeTopics(names).topicNameValues().values().stream()
        .anyMatch(response -> isDenied(admin, response));
  }

  private static boolean isDenied(BrokerAdmin admin, KafkaFuture<?> response) {
    Throwable failure =
        response.toCompletionStage().handle((topic, e) -> e).toCompletableFuture().join();
    return !(failure instanceof UnknownTopicOrPartitionException)
        && !(failure instanceof InvalidTopicException)
        && admin.awaitIfAuthorized(WHAT, response).isEmpty();
  }
}
