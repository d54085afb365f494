package io.tidelog.metadata;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.image.MetadataImage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports the metadata that the broker keeps for Kafka but does not enforce. */
final class UnenforcedMetadata {
  private static final Logger LOG = LoggerFactory.getLogger(UnenforcedMetadata.class);

  private UnenforcedMetadata() {}

  static void log(MetadataImage image) {
    int acls = image.acls().acls().size();
    if (acls > 0) {
      LOG.warn(
          "ACLs are not enforced: the metadata log holds {} ACL(s), but this broker has no authorizer. Every client that can connect can read, write and delete every topic. Restrict network access to the listeners, or serve this directory with Kafka.",
          acls);
    }
    List<String> kinds = new ArrayList<>();
    count(kinds, image.clientQuotas().entities().size(), "client quota(s)");
    count(
        kinds,
        image.scram().mechanisms().values().stream().mapToInt(Map::size).sum(),
        "SCRAM credential(s)");
    count(kinds, image.delegationTokens().tokens().size(), "delegation token(s)");
    if (!kinds.isEmpty()) {
      LOG.info(
          "The metadata log holds {}. This broker keeps them but does not use them.",
          String.join(", ", kinds));
    }
  }

  private static void count(List<String> kinds, int count, String kind) {
    if (count > 0) {
      kinds.add(count + " " + kind);
    }
  }
}
