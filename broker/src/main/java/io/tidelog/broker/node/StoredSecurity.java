package io.tidelog.broker.node;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.replica.MetadataCache;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.image.MetadataImage;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a node from serving protected data to everyone. The metadata holds the ACLs and the users,
 * but only the settings enforce them, and a settings file can be forgotten.
 */
@NullMarked
final class StoredSecurity {
  private static final Logger LOG = LoggerFactory.getLogger(StoredSecurity.class);
  private static final String CONSENT = "tidelog.allow.insecure";

  private StoredSecurity() {}

  /** Call it before the node opens its logs or its listeners for clients. */
  static void requireEnforced(NodeSettings settings, MetadataImage image)
      throws BrokerStartException {
    Optional<String> unenforced = findUnenforced(settings, image);
    if (unenforced.isEmpty()) {
      return;
    }
    if (!settings.server().flag(CONSENT)) {
      throw BrokerStartException.of(
          StartupError.UNENFORCED_SECURITY,
          "%s, so every client could read and change everything. Start the node with the settings file that secures it, or set %s=true to run without that protection."
              .formatted(unenforced.get(), CONSENT));
    }
    LOG.warn("{}, so every client can read and change everything.", unenforced.get());
  }

  /** Warns when the first ACL or user is added that would stop this node's next startup. */
  static void watch(NodeSettings settings, MetadataCache cache) {
    if (settings.server().flag(CONSENT)) {
      return;
    }
    AtomicBoolean hasWarned = new AtomicBoolean();
    cache.addListener((delta, image) -> {
      if (delta.aclsDelta() == null && delta.scramDelta() == null) {
        return;
      }
      Optional<String> unenforced = findUnenforced(settings, image);
      if (!hasWarned.getAndSet(unenforced.isPresent()) && unenforced.isPresent()) {
        LOG.warn(
            "{}, so this node will not start again with its current settings. Secure it, delete them, or set {}=true.",
            unenforced.get(),
            CONSENT);
      }
    });
  }

  private static Optional<String> findUnenforced(NodeSettings settings, MetadataImage image) {
    if (!settings.explicit().getOrDefault("authorizer.class.name", "").isBlank()) {
      return Optional.empty();
    }
    int acls = image.acls().acls().size();
    if (acls > 0) {
      return Optional.of(
          "The metadata has " + acls + " ACL(s), but authorizer.class.name is not set");
    }
    // A node whose only user is a super user has no ACL. In a cluster, users prove nothing: they
    // are added before the rolling restart that turns on SASL.
    boolean hasUsers = !image.scram().mechanisms().values().stream().allMatch(Map::isEmpty);
    return hasUsers && settings.cluster() == null && settings.protocols().secured().isEmpty()
        ? Optional.of("The metadata has SCRAM users, but no listener asks for a login")
        : Optional.empty();
  }
}
