package io.tidelog.broker;

import static org.apache.kafka.common.acl.AclBindingFilter.ANY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.ThreadScheduler;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.CreateDelegationTokenOptions;
import org.apache.kafka.clients.admin.DescribeDelegationTokenOptions;
import org.apache.kafka.clients.admin.ExpireDelegationTokenOptions;
import org.apache.kafka.clients.admin.RenewDelegationTokenOptions;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.token.delegation.DelegationToken;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Delegation tokens with Kafka's admin client, on a clock that moves only when a test says so. */
class DelegationTokensTest {
  private static final long HOUR_MS = 3_600_000;
  private static final long DAY_MS = 24 * HOUR_MS;
  private static final long CHECK_INTERVAL_MS = 1_234_567;

  // Kafka's authenticator compares a token's expiry time with the system clock.
  private final SimClock clock = new SimClock(System.currentTimeMillis());
  private final SimDisk disk = new SimDisk(40);
  private final List<Admin> clients = new ArrayList<>();
  private TestBroker broker;
  private Runnable expiryCheck;

  @AfterEach
  void stop() throws IOException {
    clients.forEach(client -> client.close(Duration.ZERO));
    clients.clear();
    broker.close();
  }

  @Test
  void a_token_logs_in_as_its_owner_until_it_is_expired_also_across_restarts() throws Exception {
    start("secret");
    DelegationToken token = create(as("alice"), options());
    assertThat(token.tokenInfo().expiryTimestamp()).isEqualTo(clock.millis() + DAY_MS);
    assertThat(token.tokenInfo().maxTimestamp()).isEqualTo(clock.millis() + 7 * DAY_MS);
    assertFails(with(token).describeAcls(ANY).values(), Errors.CLUSTER_AUTHORIZATION_FAILED);
    allow("alice", AclOperation.DESCRIBE, ResourceType.CLUSTER, "kafka-cluster");
    assertThat(with(token).describeAcls(ANY).values().get()).hasSize(1);

    clock.advanceMs(HOUR_MS);
    assertThat(renew(as("alice"), token, 2 * HOUR_MS).get())
        .isEqualTo(clock.millis() + 2 * HOUR_MS);
    stop();
    start("secret");
    assertThat(with(token).describeAcls(ANY).values().get()).hasSize(1);
    DelegationToken stored = as("alice").describeDelegationToken().delegationTokens().get().get(0);
    assertThat(stored.hmac()).isEqualTo(token.hmac());
    assertThat(stored.tokenInfo().expiryTimestamp()).isEqualTo(clock.millis() + 2 * HOUR_MS);

    assertThat(expire(as("alice"), token, -1).get()).isEqualTo(clock.millis());
    assertLoginFails(token);
    stop();
    start("secret");
    assertLoginFails(token);
    assertFails(renew(as("alice"), token, -1), Errors.DELEGATION_TOKEN_NOT_FOUND);
  }

  @Test
  void a_token_past_its_time_is_rejected_at_once_and_removed_by_the_next_check() throws Exception {
    start("secret");
    Admin alice = as("alice");
    DelegationToken brief = create(alice, options().maxLifetimeMs(HOUR_MS));
    DelegationToken lasting = create(alice, options().maxLifetimeMs(Long.MAX_VALUE));
    assertThat(renew(alice, brief, DAY_MS).get()).isEqualTo(clock.millis() + HOUR_MS);
    assertThat(renew(alice, lasting, 3 * DAY_MS).get()).isEqualTo(clock.millis() + DAY_MS);
    assertThat(expire(alice, lasting, Long.MAX_VALUE).get()).isEqualTo(clock.millis() + 7 * DAY_MS);

    clock.advanceMs(HOUR_MS + 1);
    assertLoginFails(brief);
    assertFails(renew(alice, brief, -1), Errors.DELEGATION_TOKEN_EXPIRED);
    assertFails(expire(alice, brief, 1), Errors.DELEGATION_TOKEN_EXPIRED);
    expiryCheck.run();
    renew(alice, lasting, -1).get(); // Changes are published in order, so this awaits the removal.
    assertFails(renew(alice, brief, -1), Errors.DELEGATION_TOKEN_NOT_FOUND);
    assertThat(visibleTo(alice, null)).containsExactly(id(lasting));
  }

  @Test
  void owners_requesters_renewers_and_acls_decide_who_may_do_what() throws Exception {
    start("secret");
    Admin alice = as("alice");
    Admin bob = as("bob");
    Admin carol = as("carol");
    CreateDelegationTokenOptions forBob = options().owner(user("bob"));
    assertFails(
        alice.createDelegationToken(forBob).delegationToken(),
        Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED);
    allow("alice", AclOperation.CREATE_TOKENS, ResourceType.USER, "User:bob");
    DelegationToken bobs = create(alice, forBob);
    DelegationToken alices = create(alice, options().renewers(List.of(user("bob"))));

    assertFails(renew(alice, bobs, -1), Errors.DELEGATION_TOKEN_OWNER_MISMATCH);
    assertFails(expire(carol, alices, -1), Errors.DELEGATION_TOKEN_OWNER_MISMATCH);
    assertThat(renew(bob, alices, HOUR_MS).get()).isEqualTo(clock.millis() + HOUR_MS);

    assertThat(visibleTo(alice, null)).containsOnly(id(alices), id(bobs));
    assertThat(visibleTo(bob, null)).containsOnly(id(alices), id(bobs));
    assertThat(visibleTo(bob, List.of(user("carol")))).isEmpty();
    assertThat(visibleTo(bob, List.of())).isEmpty();
    assertThat(visibleTo(carol, null)).isEmpty();
    allow("carol", AclOperation.DESCRIBE_TOKENS, ResourceType.USER, "User:bob");
    assertThat(visibleTo(carol, null)).containsOnly(id(bobs));
    allow("carol", AclOperation.DESCRIBE, ResourceType.DELEGATION_TOKEN, id(alices));
    assertThat(visibleTo(carol, null)).containsOnly(id(alices), id(bobs));
  }

  @Test
  void connections_with_a_token_or_without_a_login_may_not_use_the_apis() throws Exception {
    start("secret");
    DelegationToken token = create(as("alice"), options());
    assertAllFail(with(token), token.hmac(), Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
    try (RawClient plaintext = RawClient.connect(broker.broker().addresses().get(1))) {
      for (ApiKeys api :
          List.of(
              ApiKeys.CREATE_DELEGATION_TOKEN,
              ApiKeys.RENEW_DELEGATION_TOKEN,
              ApiKeys.EXPIRE_DELEGATION_TOKEN,
              ApiKeys.DESCRIBE_DELEGATION_TOKEN)) {
        for (short version : api.allVersions()) {
          assertThat(
                  plaintext
                      .call(DataClient.parsed(api, api.messageType.newRequest(), version))
                      .errorCounts())
              .containsOnlyKeys(Errors.DELEGATION_TOKEN_REQUEST_NOT_ALLOWED);
        }
      }
    }
  }

  @Test
  void removing_or_changing_the_secret_key_invalidates_all_tokens() throws Exception {
    start("secret");
    DelegationToken token = create(as("alice"), options());
    stop();
    start("");
    assertAllFail(as("alice"), token.hmac(), Errors.DELEGATION_TOKEN_AUTH_DISABLED);
    assertLoginFails(token);
    stop();
    start("another");
    assertLoginFails(token);
  }

  @Test
  void invalid_principals_create_nothing() throws Exception {
    start("secret");
    Admin root = as("root");
    Map<CreateDelegationTokenOptions, Errors> cases =
        Map.of(
            options().renewers(List.of(new KafkaPrincipal("Group", "ops"))),
            Errors.INVALID_PRINCIPAL_TYPE,
            options().owner(new KafkaPrincipal("User:a", "b")),
            Errors.INVALID_PRINCIPAL_TYPE,
            options().renewers(Collections.nCopies(101, user("bob"))),
            Errors.INVALID_REQUEST,
            options().owner(user("x".repeat(1_024))),
            Errors.INVALID_REQUEST);
    cases.forEach((options, error) ->
        assertFails(root.createDelegationToken(options).delegationToken(), error));
    assertThat(visibleTo(root, null)).isEmpty();
  }

  private void start(String secretKey) throws IOException {
    Map<String, String> settings = new HashMap<>();
    settings.put("log.dirs", Path.of("/data").toString());
    settings.put("listeners", "SASL_PLAINTEXT://127.0.0.1:0,PLAINTEXT://127.0.0.1:0");
    settings.put("sasl.enabled.mechanisms", "PLAIN,SCRAM-SHA-256");
    settings.put(
        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
        "org.apache.kafka.common.security.plain.PlainLoginModule required user_root=\"pw\" user_alice=\"pw\" user_bob=\"pw\" user_carol=\"pw\";");
    settings.put(
        "listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config",
        "org.apache.kafka.common.security.scram.ScramLoginModule required;");
    settings.put("connection.failed.authentication.delay.ms", "0");
    settings.put(
        "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
    settings.put("super.users", "User:root");
    settings.put("delegation.token.secret.key", secretKey);
    settings.put("delegation.token.expiry.check.interval.ms", Long.toString(CHECK_INTERVAL_MS));
    broker =
        TestBroker.start(
            BrokerSettings.of(settings),
            new Surroundings(
                disk, clock, new SplittableRandom(1), new CheckCapture(), (kind, message) -> {}));
  }

  private Admin as(String user) {
    return client(
        "PLAIN",
        "plain.PlainLoginModule required username=\"%s\" password=\"pw\";".formatted(user));
  }

  private Admin with(DelegationToken token) {
    return client(
        "SCRAM-SHA-256",
        "scram.ScramLoginModule required username=\"%s\" password=\"%s\" tokenauth=\"true\";"
            .formatted(id(token), token.hmacAsBase64String()));
  }

  private Admin client(String mechanism, String jaas) {
    Admin admin =
        Admin.create(
            Map.of(
                "bootstrap.servers",
                "127.0.0.1:" + broker.broker().port(),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                mechanism,
                "sasl.jaas.config",
                "org.apache.kafka.common.security." + jaas));
    clients.add(admin);
    return admin;
  }

  private void allow(String user, AclOperation operation, ResourceType type, String name)
      throws Exception {
    AclBinding binding =
        new AclBinding(
            new ResourcePattern(type, name, PatternType.LITERAL),
            new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW));
    as("root").createAcls(List.of(binding)).all().get();
  }

  private void assertLoginFails(DelegationToken token) {
    assertFails(with(token).describeCluster().clusterId(), Errors.SASL_AUTHENTICATION_FAILED);
  }

  private static void assertAllFail(Admin admin, byte[] hmac, Errors error) {
    assertFails(admin.createDelegationToken().delegationToken(), error);
    assertFails(admin.renewDelegationToken(hmac).expiryTimestamp(), error);
    assertFails(admin.expireDelegationToken(hmac).expiryTimestamp(), error);
    assertFails(admin.describeDelegationToken().delegationTokens(), error);
  }

  private static void assertFails(KafkaFuture<?> result, Errors error) {
    assertThatThrownBy(result::get).hasCauseInstanceOf(error.exception().getClass());
  }

  private static CreateDelegationTokenOptions options() {
    return new CreateDelegationTokenOptions();
  }

  private static DelegationToken create(Admin admin, CreateDelegationTokenOptions options)
      throws Exception {
    return admin.createDelegationToken(options).delegationToken().get();
  }

  private static KafkaFuture<Long> renew(Admin admin, DelegationToken token, long periodMs) {
    return admin
        .renewDelegationToken(
            token.hmac(), new RenewDelegationTokenOptions().renewTimePeriodMs(periodMs))
        .expiryTimestamp();
  }

  private static KafkaFuture<Long> expire(Admin admin, DelegationToken token, long periodMs) {
    return admin
        .expireDelegationToken(
            token.hmac(), new ExpireDelegationTokenOptions().expiryTimePeriodMs(periodMs))
        .expiryTimestamp();
  }

  private static List<String> visibleTo(Admin admin, List<KafkaPrincipal> owners) throws Exception {
    return admin
        .describeDelegationToken(new DescribeDelegationTokenOptions().owners(owners))
        .delegationTokens()
        .get()
        .stream()
        .map(DelegationTokensTest::id)
        .toList();
  }

  private static String id(DelegationToken token) {
    return token.tokenInfo().tokenId();
  }

  private static KafkaPrincipal user(String name) {
    return new KafkaPrincipal(KafkaPrincipal.USER_TYPE, name);
  }

  /** Hands the periodic check for expired tokens to the test. */
  private final class CheckCapture implements Scheduler.Driven {
    private final Scheduler threads = ThreadScheduler.start(1, (message, cause) -> {});

    @Override
    public void execute(Runnable work) {
      threads.execute(work);
    }

    @Override
    public void after(long delayMs, Runnable work) {
      threads.after(delayMs, work);
    }

    @Override
    public void every(long periodMs, Runnable work) {
      if (periodMs == CHECK_INTERVAL_MS) {
        expiryCheck = work;
      } else {
        threads.every(periodMs, work);
      }
    }

    @Override
    public void close() {
      threads.close();
    }
  }
}
