package io.tidelog.metadata;

import io.tidelog.config.ServerSettings;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns of the metadata that the broker keeps but does not enforce with its settings. */
final class UnenforcedMetadata {
  private static final Logger LOG = LoggerFactory.getLogger(UnenforcedMetadata.class);

  private UnenforcedMetadata() {}

  static void log(MetadataImage image, ServerSettings settings) {
    int acls = image.acls().acls().size();
    if (acls > 0 && settings.explicit().getOrDefault("authorizer.class.name", "").isBlank()) {
      LOG.warn(
          "ACLs are not enforced: the metadata log holds {} ACL(s), but this broker has no authorizer. Every client that can connect can read, write and delete every topic. Set authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer to enforce them.",
          acls);
    }
  }
}
