package io.tidelog.broker.node;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.InvalidSettingException;
import io.tidelog.broker.StartupError;
import io.tidelog.config.ClusterSettings;
import io.tidelog.controller.ClusterControl;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.IdentityFiles;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.metadata.StartupValidator;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.common.message.UpdateFeaturesRequestData;
import org.apache.kafka.common.message.UpdateFeaturesResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.UpdateFeaturesRequest;
import org.apache.kafka.common.requests.UpdateFeaturesResponse;
import org.apache.kafka.server.common.EligibleLeaderReplicasVersion;
import org.apache.kafka.server.common.KRaftVersion;

/**
 * Makes the directory of a single node the first node of a cluster with a dynamic quorum. Each step
 * is one atomic write to the metadata log, and leaves a directory that a single node can still
 * serve, so it may be interrupted and repeated.
 */
public final class ClusterGrowth {
  private static final String LISTENER = "CONTROLLER";

  private final BrokerSettings single;
  private final NodeIdentity identity;
  private final String controllerAddress;
  private final Map<String, String> added = new TreeMap<>();

  /**
   * Plans, and changes nothing.
   *
   * @param single the settings with which the node runs alone
   * @param controllerAddress HOST:PORT, at which other nodes will reach its controller
   * @throws BrokerStartException if a single node could not start on the directories
   * @throws InvalidSettingException if the settings do not fit a cluster
   */
  public ClusterGrowth(Disk disk, BrokerSettings single, String controllerAddress)
      throws BrokerStartException {
    this.single = single;
    this.controllerAddress = controllerAddress;
    try {
      var validator =
          new StartupValidator(disk, single.dataDirectories(), single.parsed().server());
      validator.admit(single.nodeId());
      StoredSecurity.requireEnforced(single.parsed(), validator.image());
      identity =
          IdentityFiles.read(
                  disk,
                  single.dataDirectories().stream().filter(disk::isDirectory).toList(),
                  single.nodeId())
              .orElseThrow(() ->
                  BrokerStartException.of(
                      StartupError.MISSING_FILE,
                      "No broker has run in "
                          + single.dataDirectories()
                          + ", so there is nothing to grow."));
    } catch (IOException e) {
      throw StartFailures.of(e);
    }
    String name =
        ClusterSettings.items(single.parsed().server().text("controller.listener.names")).stream()
            .findFirst()
            .orElse(LISTENER);
    StringJoiner listeners = new StringJoiner(",");
    for (Listener listener : single.parsed().listeners()) {
      listeners.add(listener.name() + "://" + Listener.hostAndPort(listener.address()));
    }
    added.put("listeners", listeners.add(name + "://" + controllerAddress).toString());
    added.put("cluster.id", identity.clusterId());
    added.put("node.id", Integer.toString(identity.nodeId()));
    added.put("process.roles", "broker,controller");
    added.put("controller.listener.names", name);
    added.put("controller.quorum.voters", "");
    added.put("controller.quorum.bootstrap.servers", controllerAddress);
    added.put("controller.quorum.auto.join.enable", "true");
    withStaticQuorum();
  }

  /** The settings to add to the node's own, or to replace there. */
  public Map<String, String> settings() {
    return Collections.unmodifiableMap(added);
  }

  /** Whether the controller would be the node's first listener that admits any other host. */
  public boolean opensNode() {
    BrokerSettings grown = withStaticQuorum();
    return admitsAnyone(grown, grown.parsed().controllerListeners())
        && !admitsAnyone(single, single.parsed().listeners());
  }

  private static boolean admitsAnyone(BrokerSettings settings, List<Listener> listeners) {
    return listeners.stream()
        .filter(listener -> !settings.parsed().protocols().authenticates(listener.name()))
        .map(Listener::toBind)
        .anyMatch(address -> address.isUnresolved() || !address.getAddress().isLoopbackAddress());
  }

  private BrokerSettings withStaticQuorum() {
    Map<String, String> values = new HashMap<>(single.explicit());
    values.putAll(added);
    values.put("controller.quorum.voters", identity.nodeId() + "@" + controllerAddress);
    values.remove("controller.quorum.bootstrap.servers");
    values.remove("controller.quorum.auto.join.enable");
    values.put("tidelog.cluster.enable", "true");
    return BrokerSettings.of(values);
  }

  /** Runs the node as the only voter, and records the voter in the log so that others can join. */
  public void run() throws IOException {
    recordVoter(Broker.start(withStaticQuorum()));
  }

  /**
   * Like {@link #run()}, and makes 2 the cluster's default of min.insync.replicas. The controller
   * records its own setting when it gets eligible leader replicas.
   */
  public void runForThreeNodes() throws IOException {
    recordVoter(Broker.start(withStaticQuorum().with("min.insync.replicas", "2")));
  }

  /** Like {@link #run()}, on the given disk. The scheduler is closed afterwards. */
  public void run(Surroundings around) throws IOException {
    recordVoter(Broker.start(withStaticQuorum(), around));
  }

  private static void recordVoter(Broker node) throws IOException {
    try (node) {
      raise(node, KRaftVersion.FEATURE_NAME);
      if (node.internals()
          .node()
          .cache()
          .image()
          .features()
          .metadataVersionOrThrow()
          .isElrSupported()) {
        raise(node, EligibleLeaderReplicasVersion.FEATURE_NAME);
      }
    }
  }

  private static void raise(Broker node, String feature) throws IOException {
    UpdateFeaturesRequestData request = new UpdateFeaturesRequestData();
    request
        .featureUpdates()
        .add(
            new UpdateFeaturesRequestData.FeatureUpdateKey()
                .setFeature(feature)
                .setMaxVersionLevel((short) 1)
                .setUpgradeType(FeatureUpdate.UpgradeType.UPGRADE.code()));
    ClusterControl control = node.internals().node().cluster().orElseThrow();
    if (feature.equals(KRaftVersion.FEATURE_NAME) && control.kraftVersion() > 0) {
      return;
    }
    try {
      UpdateFeaturesResponseData response =
          ((UpdateFeaturesResponse)
                  control.sendToController(new UpdateFeaturesRequest.Builder(request)).join())
              .data();
      if (response.errorCode() != Errors.NONE.code()) {
        throw new IOException(
            "The controller did not raise "
                + feature
                + ": "
                + Errors.forCode(response.errorCode())
                + ": "
                + response.errorMessage());
      }
    } catch (CompletionException e) {
      throw new IOException(
          "The controller did not raise " + feature + ": " + e.getCause().getMessage(), e);
    }
  }
}
