package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.S3Server;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Kafka and Tidelog serve a tiered directory in turn, and each reads what the other uploaded. */
@Tag("long")
@Timeout(600)
class TieredRoundTripIT {
  @TempDir Path directory;

  @Test
  void with_kafkas_plugin() throws Exception {
    Map<String, String> settings =
        TieredTopic.withKafkasPlugin(Files.createDirectory(directory.resolve("store")));
    goesToTidelogAndBack(settings, settings);
  }

  @Test
  void with_our_plugin_on_s3() throws Exception {
    assumeTrue(S3Server.isInstalled(), S3Server.MISSING);
    try (S3Server s3 = S3Server.start(directory)) {
      goesToTidelogAndBack(TieredTopic.withOurPlugin(s3), TieredTopic.withLocation(s3));
    }
  }

  private void goesToTidelogAndBack(Map<String, String> kafkasStore, Map<String, String> ours)
      throws Exception {
    Path data = directory.resolve("data");
    Map<String, String> kafkas = new HashMap<>(KafkaProcess.quick());
    kafkas.putAll(kafkasStore);
    TieredTopic topic = new TieredTopic("orders");
    KafkaProcess.format(data, kafkas);
    try (KafkaProcess kafka = KafkaProcess.start(data, kafkas);
        Admin admin = Admin.create(Map.of("bootstrap.servers", kafka.bootstrap()))) {
      admin
          .createTopics(List.of(new NewTopic("orders", 1, (short) 1).configs(TieredTopic.CONFIGS)))
          .all()
          .get();
      topic.writeAndTier(kafka.bootstrap(), "kafka");
      kafka.stop();
    }
    assertVerified(data, ours);

    try (BrokerProcess tidelog =
        BrokerProcess.start(BrokerProcess.Options.of(data).with(lines(ours)))) {
      topic.assertServed(tidelog.bootstrap());
      topic.writeAndTier(tidelog.bootstrap(), "tidelog");
      topic.assertServed(tidelog.bootstrap());
      assertThat(tidelog.stop()).isZero();
    }
    assertVerified(data, ours);

    try (KafkaProcess kafka = KafkaProcess.start(data, kafkas)) {
      topic.assertServed(kafka.bootstrap());
      topic.writeAndTier(kafka.bootstrap(), "back");
      topic.assertServed(kafka.bootstrap());
    }
  }

  private static String[] lines(Map<String, String> settings) {
    return settings.entrySet().stream().map(Map.Entry::toString).toArray(String[]::new);
  }

  private void assertVerified(Path data, Map<String, String> settings) throws Exception {
    Path config = Files.write(directory.resolve("store.properties"), List.of(lines(settings)));
    Process verify =
        new ProcessBuilder(
                ChildJvm.command(
                    "io.tidelog.cli.Tidelog", "verify", "--deep", "--config=" + config, "" + data))
            .redirectErrorStream(true)
            .start();
    String output = new String(verify.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(verify.waitFor()).as(output).isZero();
    assertThat(output).containsPattern("Checked [1-9]\\d* remote segments");
  }
}
