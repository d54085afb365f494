package io.tidelog.it.matrix;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.it.NodeClients;
import io.tidelog.it.Prerequisite;
import io.tidelog.it.matrix.LoginMethod.Credential;
import io.tidelog.testkit.ChildJvm;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The clients that log in, how each is started, and the credentials that each supports. */
enum LoginClient {
  /** Debian's librdkafka has no OIDC, and kcat has no other way to pass a token. */
  KCAT(Credential.SIGNED_TOKEN),
  CONFLUENT(Credential.UNSIGNED_TOKEN),
  KAFKA_PYTHON(Credential.UNSIGNED_TOKEN),
  KAFKAJS(Credential.UNSIGNED_TOKEN, Credential.KERBEROS),
  PLATFORMATIC(Credential.UNSIGNED_TOKEN, Credential.KERBEROS),
  KAFKA_TOOLS(Credential.UNSIGNED_TOKEN),
  TIDELOG(Credential.UNSIGNED_TOKEN);

  private static final String PYTHON = "/usr/bin/python3";
  private static final int[] LIBRDKAFKA_WITH_SCRAM_FIX = {2, 6, 1};

  @SuppressWarnings("ImmutableEnumChecker") // Set.of is immutable
  private final Set<Credential> omitted;

  LoginClient(Credential... omitted) {
    this.omitted = Set.of(omitted);
  }

  String id() {
    return name().toLowerCase(Locale.ROOT);
  }

  List<LoginMethod> methods() {
    return Stream.of(Credential.values())
        .filter(credential -> !omitted.contains(credential))
        .flatMap(LoginMethod::of)
        .toList();
  }

  /** Skips the test if this machine does not have the client. */
  void requireInstalled() {
    switch (this) {
      case KCAT -> {
        Prerequisite.KCAT.require();
        Prerequisite.KERBEROS.require();
      }
      case CONFLUENT, KAFKA_PYTHON -> {
        Prerequisite.PYTHON_CLIENTS.require();
        Prerequisite.KERBEROS.require();
      }
      case KAFKAJS, PLATFORMATIC -> Prerequisite.NODE.require();
      case KAFKA_TOOLS, TIDELOG -> {}
    }
  }

  /** Its program, which takes {@link #id} and the file of attempts as arguments. */
  List<String> command(LoginBroker broker) {
    List<String> java = new ArrayList<>(List.of("-Xmx256m", broker.kerberosProperty()));
    if (this == KAFKA_TOOLS) {
      java.add(broker.allowedUrlsProperty());
    }
    java.add(CommandLineLogins.class.getName());
    return switch (this) {
      case CONFLUENT, KAFKA_PYTHON -> List.of(PYTHON, "-B", "src/test/python/logins.py");
      case KAFKAJS, PLATFORMATIC -> NodeClients.command("logins.mjs");
      case KCAT, KAFKA_TOOLS, TIDELOG -> ChildJvm.command(java.toArray(String[]::new));
    };
  }

  /**
   * The methods that this client claims to support, but that no Kafka 4 broker accepts from it:
   * librdkafka before 2.6.1 repeats its nonce in SCRAM's final message.
   */
  List<LoginMethod> brokenMethods() throws IOException {
    List<String> command =
        switch (this) {
          case KCAT -> List.of("kcat", "-V");
          case CONFLUENT ->
              List.of(
                  PYTHON,
                  "-c",
                  "import confluent_kafka as c; print('librdkafka', c.libversion()[0])");
          default -> List.of();
        };
    if (command.isEmpty()) {
      return List.of();
    }
    String printed =
        new String(new ProcessBuilder(command).start().getInputStream().readAllBytes(), UTF_8);
    Matcher found = Pattern.compile("librdkafka (\\d+)\\.(\\d+)\\.(\\d+)").matcher(printed);
    assertThat(found.find()).as(printed).isTrue();
    int[] version =
        IntStream.rangeClosed(1, 3).map(i -> Integer.parseInt(found.group(i))).toArray();
    return Arrays.compare(version, LIBRDKAFKA_WITH_SCRAM_FIX) >= 0
        ? List.of()
        : Stream.of(Credential.SCRAM_256, Credential.SCRAM_512).flatMap(LoginMethod::of).toList();
  }
}
