package io.tidelog.cluster;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.health.Fields;
import io.tidelog.health.ReportConfigs;
import io.tidelog.metadata.Features;
import io.tidelog.testkit.CapturedLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RegisterBrokerRecord.BrokerFeature;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Node 1 runs this build, and broker 2 is its peer. */
class OldBrokersTest {
  @ParameterizedTest
  @CsvSource({
    "0.2, 33, 0, 0, 0, true",
    "0.4, 33, 2, 0, 1, true",
    "0.7, 33, 2, 1, 1, true",
    "0.8, 33, 2, 1, 2, false",
    "Kafka 4.0, 25, 0, 0, 0, false",
    "Kafka 4.4, 33, 2, 0, 0, false"
  })
  void only_a_release_before_0_8_is_rejected(
      String peer, int metadata, int share, int registry, int facts, boolean isRejected) {
    Optional<String> message = rejection(joined(metadata, share, registry), report(facts));

    assertThat(message.isPresent()).as(peer).isEqualTo(isRejected);
    message.ifPresent(
        text -> assertThat(text).contains("brokers [2]", "to 0.8 first", "stop all nodes"));
  }

  @Test
  void the_registration_of_a_stopped_broker_rejects_nobody() {
    assertThat(rejection(joined(33, 0, 0), failedFuture(new NetworkException()))).isEmpty();
  }

  @Test
  void a_broker_of_this_release_is_not_asked() {
    assertThat(rejection(joined(33, 2, Features.REGISTRY_LEVEL), report(1))).isEmpty();
  }

  @Test
  void a_serving_node_logs_an_old_broker_that_joins() {
    MetadataDelta delta = joined(33, 2, 1);
    try (CapturedLog log = CapturedLog.start()) {
      new OldBrokers((_, _) -> report(1)).changed(delta, delta.apply(MetadataProvenance.EMPTY));

      assertThat(log.linesWith("Broker 2 has joined with a release before 0.8")).hasSize(1);
    }
  }

  private static Optional<String> rejection(
      MetadataDelta delta, CompletableFuture<AbstractResponse> response) {
    return new OldBrokers((_, _) -> response)
        .rejection(delta.apply(MetadataProvenance.EMPTY), 1)
        .join()
        .map(Throwable::getMessage);
  }

  /** The first fact is that of every report, and 0.8 added the second. */
  private static CompletableFuture<AbstractResponse> report(int facts) {
    List<DescribeConfigsResourceResult> all =
        List.of(Fields.config("node", 0, 1, 1), Fields.config("metadata", 5));
    return completedFuture(
        new DescribeConfigsResponse(
            ReportConfigs.response(2, new ArrayList<>(all.subList(0, facts)))));
  }

  /** A level of 0 leaves the feature out. */
  private static MetadataDelta joined(int metadata, int share, int registry) {
    RegisterBrokerRecord broker = new RegisterBrokerRecord().setBrokerId(2).setFenced(false);
    Map.of("metadata.version", metadata, "share.version", share, Features.REGISTRY, registry)
        .forEach((name, level) -> {
          if (level > 0) {
            broker
                .features()
                .add(new BrokerFeature().setName(name).setMaxSupportedVersion(level.shortValue()));
          }
        });
    MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
    delta.replay(broker);
    return delta;
  }
}
