package io.tidelog.it.matrix;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidelog.testkit.Sample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Every client logs in, produces and consumes with each method that it has, and a wrong credential
 * is rejected. The gate samples one method per client. A long run takes all, and expects the same
 * results from Apache Kafka. A line {@code LOGIN broker client: methods} is printed for each
 * client.
 */
@ParameterizedClass(name = "{0}")
@MethodSource("brokers")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
class LoginMatrixIT {
  private static final int LIMIT_MINUTES = 8;
  private static final String WRONG = "-wrong";

  @TempDir static Path directory;
  private static LoginBroker broker;

  @Parameter String brokerName;

  static List<String> brokers() {
    return Sample.isLongRun() ? List.of("Tidelog", "Kafka") : List.of("Tidelog");
  }

  @BeforeParameterizedClassInvocation
  static void start(String name) throws Exception {
    broker = new LoginBroker(Files.createDirectory(directory.resolve(name)));
    broker.start(name.equals("Kafka"));
  }

  @AfterParameterizedClassInvocation
  static void stop() throws IOException {
    broker.close();
  }

  @ParameterizedTest
  @EnumSource
  void a_client_gets_in_with_the_right_credential_only(LoginClient client) throws Exception {
    client.requireInstalled();
    List<LoginMethod> broken = client.brokenMethods();
    List<LoginMethod> working =
        client.methods().stream().filter(method -> !broken.contains(method)).toList();
    Sample sample = Sample.oneIn(working.size()).variant(client.id().hashCode());
    List<LoginMethod> chosen =
        IntStream.range(0, working.size()).filter(sample::includes).mapToObj(working::get).toList();
    Map<LoginAttempt, Boolean> expected = new LinkedHashMap<>();
    for (LoginMethod method : chosen) {
      String name = client.id() + "-" + method;
      expected.put(broker.attempt(name, method, true), true);
      expected.put(broker.attempt(name + WRONG, method, false), false);
    }
    for (LoginMethod method : Sample.isLongRun() ? broken : List.<LoginMethod>of()) {
      expected.put(broker.attempt(client.id() + "-" + method, method, true), false);
    }
    broker
        .admin()
        .createTopics(
            expected.keySet().stream()
                .map(attempt -> new NewTopic(attempt.topic(), 1, (short) 1))
                .toList())
        .all()
        .get();

    String output = run(client, List.copyOf(expected.keySet()));

    List<String> outcomes = output.lines().filter(line -> line.startsWith("attempt ")).toList();
    outcomes.forEach(System.out::println);
    assertThat(outcomes.stream().map(line -> line.replaceFirst(" failed .*", " failed")))
        .as("%s%nThe broker's log:%n%s", output, broker.log())
        .containsExactlyElementsOf(
            expected.keySet().stream()
                .map(a ->
                    "attempt " + a.name() + (expected.get(a) ? " consumed " + a.name() : " failed"))
                .toList());
    for (LoginAttempt attempt : expected.keySet()) {
      assertThat(endOffset(attempt.topic()))
          .as(attempt.name())
          .isEqualTo(expected.get(attempt) ? 1 : 0);
    }
    assertThat(output + broker.log()).doesNotContain("alice-secret", "wrong-secret");
    System.out.printf(
        "LOGIN %s %s: %s; broken in the client: %s%n", brokerName, client.id(), chosen, broken);
  }

  private static String run(LoginClient client, List<LoginAttempt> attempts) throws Exception {
    Path input = Path.of(broker.file(client.id() + ".json"));
    Path output = Path.of(broker.file(client.id() + ".out"));
    new ObjectMapper().writeValue(input.toFile(), attempts);
    List<String> command = new ArrayList<>(client.command(broker));
    command.addAll(List.of(client.id(), input.toString()));
    ProcessBuilder program =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(output.toFile());
    program.environment().putAll(broker.kerberosEnvironment());
    Process process = program.start();
    try {
      process.waitFor(LIMIT_MINUTES, TimeUnit.MINUTES);
    } finally {
      process.destroyForcibly();
    }
    return Files.readString(output);
  }

  private static long endOffset(String topic) throws Exception {
    TopicPartition partition = new TopicPartition(topic, 0);
    return broker
        .admin()
        .listOffsets(Map.of(partition, OffsetSpec.latest()))
        .partitionResult(partition)
        .get()
        .offset();
  }
}
