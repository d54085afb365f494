package io.tidelog.cli.testapi;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.ServerSettings;
import io.tidelog.faults.BrokerData;
import io.tidelog.feature.NodeFeature;
import io.tidelog.feature.TestApiSpec;
import io.tidelog.health.FeatureReport;
import io.tidelog.storage.store.Surroundings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Guards each startup with the test API, and shows it in health. {@code serve} opens its address.
 */
public final class TestApiProvider implements NodeFeature.Provider, NodeFeature {
  @Override
  public String name() {
    return TestApiSpec.NAME;
  }

  @Override
  public void prepare(ServerSettings settings, List<Path> directories, Surroundings around)
      throws IOException {
    if (ClusterSettings.isCluster(settings.explicit())) {
      throw cannotRunWith("the settings of a cluster");
    }
    Optional<String> feature = BrokerData.featureWithOtherData(settings);
    if (feature.isPresent()) {
      throw cannotRunWith(feature.get());
    }
    new TestDirectories(directories).prepare();
  }

  private static IOException cannotRunWith(String what) {
    return BrokerStartException.of(
        StartupError.INVALID_SETTING,
        "The test API cannot run with %s, through which it could reach real data. Remove one of the two."
            .formatted(what));
  }

  @Override
  public NodeFeature start(NodeFeature.Host host) {
    return this;
  }

  @Override
  public FeatureReport report() {
    return FeatureReport.of(TestApiSpec.CHECK, Stream.empty());
  }

  @Override
  public NodeFeature.Phase shutdownPhase() {
    return NodeFeature.Phase.REQUESTS;
  }

  @Override
  public void close() {}
}
