package io.tidelog.cluster;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.StartupError;
import io.tidelog.health.ReportConfigs;
import io.tidelog.metadata.Features;
import io.tidelog.replica.TopicsListener;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.BrokerRegistration;
import org.apache.kafka.metadata.VersionRange;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.common.ShareVersion;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the running brokers of a release before 0.8, beside which this release does not start.
 *
 * <p>Only a response is evidence. A registration outlives its broker, so it would also reject a
 * cluster that was stopped for the upgrade.
 */
@NullMarked
final class OldBrokers implements TopicsListener {
  private static final Logger LOG = LoggerFactory.getLogger(OldBrokers.class);

  private final BiFunction<Integer, AbstractRequest.Builder<?>, CompletableFuture<AbstractResponse>>
      sender;

  OldBrokers(
      BiFunction<Integer, AbstractRequest.Builder<?>, CompletableFuture<AbstractResponse>> sender) {
    this.sender = sender;
  }

  /** The reason not to start, if there is one. The future does not fail. */
  CompletableFuture<Optional<BrokerStartException>> rejection(MetadataImage image, int ownId) {
    return among(image.cluster().brokers().values().stream().filter(b -> b.id() != ownId).toList())
        .thenApply(old ->
            old.isEmpty()
                ? Optional.empty()
                : Optional.of(
                    BrokerStartException.of(
                        StartupError.JOIN_FAILED,
                        "The cluster still runs a release before 0.8, on the brokers %s. Upgrade every node to 0.8 first, or stop all nodes and start them with this release. This node's partitions are unchanged. See docs/operate/upgrade.md."
                            .formatted(old))));
  }

  /** A serving node does not stop for an old broker that returns. */
  @Override
  public void changed(MetadataDelta delta, MetadataImage image) {
    if (delta.clusterDelta() == null) {
      return;
    }
    Map<Integer, BrokerRegistration> before = delta.image().cluster().brokers();
    List<BrokerRegistration> returned =
        image.cluster().brokers().values().stream()
            .filter(now -> before.get(now.id()) == null || before.get(now.id()).fenced())
            .toList();
    CompletableFuture<?> _ =
        among(returned)
            .thenAccept(old ->
                old.forEach(id ->
                    LOG.error(
                        "Broker {} has joined with a release before 0.8, which cannot run beside this one. Stop it, and start it with this release. See docs/operate/upgrade.md.",
                        id)));
  }

  private CompletableFuture<List<Integer>> among(List<BrokerRegistration> brokers) {
    List<CompletableFuture<Optional<Integer>>> asked =
        brokers.stream().filter(OldBrokers::mayBeOld).map(this::idIfOld).toList();
    return CompletableFuture.allOf(asked.toArray(CompletableFuture<?>[]::new))
        .thenApply(_ -> asked.stream().flatMap(id -> id.join().stream()).sorted().toList());
  }

  /** The brokers of this release are not asked, so that a silent one delays no startup. */
  private static boolean mayBeOld(BrokerRegistration broker) {
    return !broker.fenced() && highest(broker, Features.REGISTRY) < Features.REGISTRY_LEVEL;
  }

  private CompletableFuture<Optional<Integer>> idIfOld(BrokerRegistration broker) {
    return sender
        .apply(broker.id(), new DescribeConfigsRequest.Builder(ReportConfigs.request(broker.id())))
        .thenApply(response ->
            Optional.of(broker.id()).filter(_ -> isOld(broker, (DescribeConfigsResponse) response)))
        .exceptionally(_ -> Optional.empty());
  }

  /**
   * The health report has a metadata offset since 0.8. Kafka and 0.2 return no report, but a Kafka
   * that knows the metadata of 4.2 also registers share.version.
   */
  private static boolean isOld(BrokerRegistration broker, DescribeConfigsResponse response) {
    var result = response.data().results().getFirst();
    return result.errorCode() == Errors.NONE.code()
        && ReportConfigs.read(result.configs())
            .map(report -> report.metadataOffset().isEmpty())
            .orElseGet(() ->
                highest(broker, ShareVersion.FEATURE_NAME) == 0
                    && highest(broker, MetadataVersion.FEATURE_NAME)
                        >= MetadataVersion.IBP_4_2_IV1.featureLevel());
  }

  private static short highest(BrokerRegistration broker, String feature) {
    return broker.supportedFeatures().getOrDefault(feature, VersionRange.of(0, 0)).max();
  }
}
