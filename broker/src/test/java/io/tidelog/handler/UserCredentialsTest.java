package io.tidelog.handler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.SimDisk;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialDeletion;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData.ScramCredentialUpsertion;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData.UserName;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AlterUserScramCredentialsResponse;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsResponse;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramFormatter;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** SCRAM credentials are kept in the metadata log for Kafka, and told again without their keys. */
class UserCredentialsTest {
  private static final byte SHA_256 = ScramMechanism.SCRAM_SHA_256.type();
  private static final byte SHA_512 = ScramMechanism.SCRAM_SHA_512.type();
  private static final byte[] SALT = {1, 2, 3};

  private final SimDisk disk = new SimDisk(5);
  private TopicServer server;

  @BeforeEach
  void start() throws Exception {
    server = TopicServer.start(disk, Map.of());
  }

  @AfterEach
  void stop() throws Exception {
    server.close();
  }

  @TestFactory
  Stream<DynamicTest> every_version_sets_describes_and_takes_away() {
    return AtEveryVersion.each(
        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
        version -> {
          assertThat(describe()).isEmpty();
          assertThat(
                  alter(version, List.of(), set("anna", SHA_256, 4096), set("ben", SHA_512, 5000)))
              .containsOnly(Map.entry("anna", Errors.NONE), Map.entry("ben", Errors.NONE));
          assertThat(describe())
              .containsOnly(
                  Map.entry("anna", "NONE SCRAM_SHA_256 4096"),
                  Map.entry("ben", "NONE SCRAM_SHA_512 5000"));
          assertThat(alter(version, List.of(gone("anna", SHA_256), gone("ben", SHA_512))))
              .containsOnly(Map.entry("anna", Errors.NONE), Map.entry("ben", Errors.NONE));
          assertThat(describe()).isEmpty();
        });
  }

  @TestFactory
  Stream<DynamicTest> every_version_describes_whom_it_is_asked_for() {
    return AtEveryVersion.each(
        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
        version -> {
          alter(0, List.of(), set("anna", SHA_256, 4096), set("ben", SHA_256, 4096));
          assertThat(describe(version, "anna", "carl", "ben", "ben"))
              .containsOnly(
                  Map.entry("anna", "NONE SCRAM_SHA_256 4096"),
                  Map.entry("carl", "RESOURCE_NOT_FOUND"),
                  Map.entry("ben", "DUPLICATE_RESOURCE"));
        });
  }

  @Test
  void what_is_wrong_is_refused_for_its_user_alone() throws Exception {
    alter(0, List.of(), set("anna", SHA_256, 4096));
    assertThat(
            alter(
                0,
                List.of(gone("anna", SHA_512), gone("twice", SHA_256), gone("both", (byte) 0)),
                set("twice", SHA_256, 4096),
                set("named again", SHA_256, 4096),
                set("named again", SHA_512, 4096),
                set("", SHA_256, 4096),
                set("few", SHA_256, 4095),
                set("many", SHA_256, 16_385),
                set("how", (byte) 3, 4096),
                set("empty", SHA_256, 4096).setSaltedPassword(new byte[0]),
                set("right", SHA_256, 16_384)))
        .containsOnly(
            Map.entry("anna", Errors.RESOURCE_NOT_FOUND),
            Map.entry("twice", Errors.RESOURCE_NOT_FOUND),
            Map.entry("both", Errors.UNSUPPORTED_SASL_MECHANISM),
            Map.entry("named again", Errors.DUPLICATE_RESOURCE),
            Map.entry("", Errors.UNACCEPTABLE_CREDENTIAL),
            Map.entry("few", Errors.UNACCEPTABLE_CREDENTIAL),
            Map.entry("many", Errors.UNACCEPTABLE_CREDENTIAL),
            Map.entry("how", Errors.UNSUPPORTED_SASL_MECHANISM),
            Map.entry("empty", Errors.UNACCEPTABLE_CREDENTIAL),
            Map.entry("right", Errors.NONE));
    assertThat(describe()).containsOnlyKeys("anna", "right");
  }

  @Test
  void what_a_restart_finds_lets_the_user_in_who_knows_the_password() throws Exception {
    ScramFormatter formatter =
        new ScramFormatter(
            org.apache.kafka.common.security.scram.internals.ScramMechanism.SCRAM_SHA_256);
    byte[] salted = formatter.saltedPassword("secret", SALT, 4096);
    alter(0, List.of(), set("anna", SHA_256, 4096).setSaltedPassword(salted));
    server.close();
    server = TopicServer.start(disk, Map.of());
    ScramCredential kept =
        server
            .topics()
            .cache()
            .image()
            .scram()
            .mechanisms()
            .get(ScramMechanism.SCRAM_SHA_256)
            .get("anna")
            .toCredential();
    assertThat(kept.salt()).isEqualTo(SALT);
    assertThat(kept.storedKey()).isEqualTo(formatter.storedKey(formatter.clientKey(salted)));
    assertThat(kept.serverKey()).isEqualTo(formatter.serverKey(salted));
  }

  private static ScramCredentialUpsertion set(String user, byte mechanism, int iterations) {
    return new ScramCredentialUpsertion()
        .setName(user)
        .setMechanism(mechanism)
        .setIterations(iterations)
        .setSalt(SALT)
        .setSaltedPassword(new byte[] {4, 5});
  }

  private static ScramCredentialDeletion gone(String user, byte mechanism) {
    return new ScramCredentialDeletion().setName(user).setMechanism(mechanism);
  }

  private Map<String, Errors> alter(
      int version, List<ScramCredentialDeletion> deletions, ScramCredentialUpsertion... upsertions)
      throws Exception {
    return server
        .ask(
            ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
            new AlterUserScramCredentialsRequestData()
                .setDeletions(deletions)
                .setUpsertions(Arrays.asList(upsertions)),
            (short) version,
            AlterUserScramCredentialsResponse.class)
        .data()
        .results()
        .stream()
        .collect(
            Collectors.toMap(
                AlterUserScramCredentialsResult::user,
                result -> Errors.forCode(result.errorCode())));
  }

  /** Error, mechanisms and iterations of each user; of all, if none is named. */
  private Map<String, String> describe(int version, String... users) throws Exception {
    List<UserName> names = Stream.of(users).map(user -> new UserName().setName(user)).toList();
    return server
        .ask(
            ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
            new DescribeUserScramCredentialsRequestData().setUsers(names.isEmpty() ? null : names),
            (short) version,
            DescribeUserScramCredentialsResponse.class)
        .data()
        .results()
        .stream()
        .collect(Collectors.toMap(DescribeUserScramCredentialsResult::user, this::text));
  }

  private Map<String, String> describe() throws Exception {
    return describe(0);
  }

  private String text(DescribeUserScramCredentialsResult result) {
    return Errors.forCode(result.errorCode())
        + result.credentialInfos().stream()
            .map(info -> " " + ScramMechanism.fromType(info.mechanism()) + " " + info.iterations())
            .collect(Collectors.joining());
  }
}
