package io.tidelog.cluster;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.broker.node.ClusterHost;
import io.tidelog.cluster.net.Reply;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.Printable;
import io.tidelog.config.ServerSettings;
import io.tidelog.protocol.BrokerFacts;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.image.FeaturesImage;
import org.apache.kafka.server.common.MetadataVersion;

/** The rules by which a cluster and a node do not fit, with their messages. */
final class Rejections {
  private static final long KAFKA_SESSION_MS = 9000;

  private Rejections() {}

  /**
   * @param finalized the cluster's feature levels
   */
  static void checkFeatures(ClusterHost host, Map<String, Short> finalized)
      throws BrokerStartException {
    check(host, finalized, "The cluster has");
  }

  /** Checks the levels with which a formatted directory would start a new cluster. */
  static void checkFormatted(ClusterHost host, Path directory, Map<String, Short> levels)
      throws BrokerStartException {
    check(host, levels, directory + " was formatted with");
  }

  private static void check(ClusterHost host, Map<String, Short> finalized, String subject)
      throws BrokerStartException {
    for (Map.Entry<String, Short> feature : new TreeMap<>(finalized).entrySet()) {
      BrokerFacts.FeatureRange range =
          host.supportedFeatures()
              .getOrDefault(feature.getKey(), new BrokerFacts.FeatureRange((short) 0, (short) 0));
      short level = feature.getValue();
      if (level >= range.lowest() && level <= range.highest()) {
        continue;
      }
      throw BrokerStartException.of(
          StartupError.UNSUPPORTED_FEATURE,
          "%s %s at level %d, but this release supports levels %d to %d."
              .formatted(
                  subject, Printable.of(feature.getKey()), level, range.lowest(), range.highest()));
    }
  }

  static void checkFeatures(ClusterHost host, FeaturesImage features) throws BrokerStartException {
    Map<String, Short> levels = new HashMap<>(features.finalizedVersions());
    levels.put(MetadataVersion.FEATURE_NAME, features.metadataVersionOrThrow().featureLevel());
    checkFeatures(host, levels);
  }

  /**
   * How long the id may be in use before that counts as another broker. The controller keeps the
   * session of a broker that was killed, and a new active controller starts it again.
   */
  static long duplicateWaitMs(ServerSettings settings) {
    String name = "broker.session.timeout.ms";
    return 2 * (settings.explicit().containsKey(name) ? settings.number(name) : KAFKA_SESSION_MS);
  }

  static String sessionOf(int nodeId) {
    return "the session of an earlier broker with node.id=" + nodeId + " to expire";
  }

  static BrokerStartException duplicate(int nodeId) {
    return BrokerStartException.of(
        StartupError.DUPLICATE_NODE_ID,
        "Another broker of the cluster is running with node.id=%d; stop it, or give this node another id and an empty directory."
            .formatted(nodeId));
  }

  static BrokerStartException brokerListener(String address) {
    return BrokerStartException.of(
        StartupError.INVALID_SETTING,
        "%s is a broker listener; list the controller listeners in controller.quorum.voters or controller.quorum.bootstrap.servers."
            .formatted(address));
  }

  static BrokerStartException singleNode(String address) {
    return BrokerStartException.of(
        StartupError.JOIN_FAILED,
        address
            + " is a single node, which no other node can join. "
            + ClusterSettings.SINGLE_NODE_ADVICE);
  }

  /** The only controller may be a single node, whose listener is closed or lacks the Fetch API. */
  static String hintAtSingleNode(ClusterSettings cluster, String problems) {
    return cluster.controllers().size() == 1
            && (problems.contains("Cannot connect") || problems.contains(ApiKeys.FETCH.name()))
        ? " If a Tidelog node with both roles runs there, it is a single node, which no other node can join. "
            + ClusterSettings.SINGLE_NODE_ADVICE
        : "";
  }

  static BrokerStartException rejectsItself(ClusterSettings.Route route, Reply reply) {
    return BrokerStartException.of(
        StartupError.INVALID_SETTING,
        "Listener %s rejects its own node, so the nodes would reject each other. %s"
            .formatted(route.listener(), reply.problem().orElseThrow()));
  }

  /**
   * @param isCertain false if the controller did not reveal its id
   */
  static BrokerStartException duplicateVoter(int nodeId, String address, boolean isCertain) {
    String doubt =
        " It denies this node DescribeConfigs, so it may also be another voter behind a stale name; then start this node again.";
    return BrokerStartException.of(
        StartupError.DUPLICATE_NODE_ID,
        "Another controller of the cluster is running with node.id=%d at %s; stop it, or give this node another id and an empty directory."
                .formatted(nodeId, address)
            + (isCertain ? "" : doubt));
  }

  /**
   * @param theirs null if the controller did not say
   */
  static BrokerStartException otherCluster(String address, String theirs, String ours) {
    return BrokerStartException.of(
        StartupError.IDENTITY_MISMATCH,
        "The controller at %s belongs to %s, but this node has cluster.id=%s; correct cluster.id or the quorum's addresses."
            .formatted(
                address,
                theirs == null ? "another cluster" : "cluster " + Printable.of(theirs),
                ours));
  }
}
