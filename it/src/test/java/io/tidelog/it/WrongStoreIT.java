package io.tidelog.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.S3Server;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker whose S3 server rejects its credentials. */
@Tag("long")
class WrongStoreIT {
  private static final String WRONG_SECRET = "a-wrong-secret";
  private static final String ERROR = "SignatureDoesNotMatch";

  @TempDir Path directory;

  @Test
  void it_serves_locally_names_the_servers_error_and_shows_no_credential() throws Exception {
    assumeTrue(S3Server.isInstalled(), S3Server.MISSING);
    Path log = directory.resolve("broker.log");
    try (S3Server s3 = S3Server.start(directory)) {
      Map<String, String> settings = new HashMap<>(s3.settings("tidelog.remote.", "wrong"));
      settings.put("tidelog.remote.s3.secret.access.key", WRONG_SECRET);
      settings.put("rsm.config.left.over", WRONG_SECRET);
      BrokerProcess.Options options =
          BrokerProcess.Options.of(directory.resolve("data"))
              .withJvm("-Xmx256m", "-Daws.disableEc2Metadata=true")
              .with(settings.entrySet().stream().map(Object::toString).toArray(String[]::new));
      List<String> toLog = List.of("sh", "-c", "exec \"$@\" 2>\"$0\"", log.toString());
      try (BrokerProcess broker =
              BrokerProcess.startUnder(toLog, System.getProperty("java.class.path"), options);
          Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
        NewTopic topic =
            new NewTopic("t", 1, (short) 1).configs(Map.of("remote.storage.enable", "true"));
        admin.createTopics(List.of(topic)).all().get();
        JavaClients.produce(broker.bootstrap(), "t", List.of("one"));
        assertThat(JavaClients.valuesByAssign(broker.bootstrap(), "t", 1)).containsExactly("one");
        await().atMost(Duration.ofMinutes(1)).until(() -> Files.readString(log).contains(ERROR));

        String health = health(broker);
        String configs =
            admin
                .describeConfigs(
                    List.of(new ConfigResource(ConfigResource.Type.BROKER, nodeId(admin))),
                    new DescribeConfigsOptions().includeSynonyms(true))
                .all()
                .get()
                .values()
                .stream()
                .flatMap(config -> config.entries().stream())
                .map(entry -> entry.name() + "=" + entry.value() + entry.synonyms())
                .toList()
                .toString();
        assertThat(broker.stop()).isZero();

        assertThat(health).contains(ERROR, "s3://tidelog/wrong");
        assertThat(configs).contains("tidelog.remote.location=s3://tidelog/wrong");
        assertThat(health + configs + Files.readString(log))
            .doesNotContain(WRONG_SECRET, S3Server.ACCESS_KEY);
      }
    }
  }

  private static String nodeId(Admin admin) throws Exception {
    return admin.describeCluster().nodes().get().iterator().next().idString();
  }

  private static String health(BrokerProcess broker) throws Exception {
    List<String> command =
        ChildJvm.command("io.tidelog.cli.Tidelog", "health", "--json", "-b", broker.bootstrap());
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    return new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
  }
}
