package io.tidelog.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.replica.Topic;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.UnknownServerException;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.server.authorizer.AclCreateResult;
import org.apache.kafka.server.authorizer.AclDeleteResult;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.authorizer.AuthorizerServerInfo;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CustomAuthorizerTest {
  private static final List<String> CALLS = new CopyOnWriteArrayList<>();

  @TempDir Path directory;

  /** Keeps its own ACLs, and allows the topics that they or its own setting name. */
  public static class OwnStorage implements Authorizer {
    private final List<AclBinding> acls = new CopyOnWriteArrayList<>();
    private Map<String, ?> settings;

    @Override
    public void configure(Map<String, ?> configs) {
      settings = configs;
      CALLS.add("configure");
      if (configs.containsKey("own.fail.configure")) {
        throw new IllegalArgumentException("bad own setting");
      }
    }

    @Override
    public Map<Endpoint, ? extends CompletionStage<Void>> start(AuthorizerServerInfo server) {
      CALLS.add("start " + server.brokerId() + " " + server.interBrokerEndpoint().listener());
      CompletableFuture<Void> ready =
          settings.containsKey("own.fail.start")
              ? CompletableFuture.failedFuture(new IllegalStateException("own storage is down"))
              : CompletableFuture.completedFuture(null);
      return Map.of(server.interBrokerEndpoint(), ready);
    }

    @Override
    public List<AuthorizationResult> authorize(
        AuthorizableRequestContext client, List<Action> actions) {
      return actions.stream()
          .map(action ->
              allows(action.resourcePattern())
                  ? AuthorizationResult.ALLOWED
                  : AuthorizationResult.DENIED)
          .toList();
    }

    private boolean allows(ResourcePattern resource) {
      if (resource.name().equals("broken")) {
        throw new IllegalStateException("cannot decide");
      }
      CALLS.add("authorize " + resource.name());
      return resource.resourceType() == ResourceType.CLUSTER
          || resource.name().equals(settings.get("own.topic"))
          || acls.stream().anyMatch(acl -> acl.pattern().equals(resource));
    }

    @Override
    public List<? extends CompletionStage<AclCreateResult>> createAcls(
        AuthorizableRequestContext client, List<AclBinding> created) {
      acls.addAll(created);
      return created.stream()
          .map(acl -> CompletableFuture.completedFuture(AclCreateResult.SUCCESS))
          .toList();
    }

    @Override
    public List<? extends CompletionStage<AclDeleteResult>> deleteAcls(
        AuthorizableRequestContext client, List<AclBindingFilter> filters) {
      throw new InvalidRequestException("own ACLs are forever");
    }

    @Override
    public Iterable<AclBinding> acls(AclBindingFilter filter) {
      return acls.stream().filter(filter::matches).toList();
    }

    @Override
    public void close() {
      CALLS.add("close");
    }
  }

  private BrokerSettings settings() {
    CALLS.clear();
    return BrokerSettings.embedded(directory.resolve("data"))
        .with("authorizer.class.name", OwnStorage.class.getName());
  }

  @Test
  void it_is_configured_started_asked_for_every_request_and_closed() throws Exception {
    try (TestBroker broker = TestBroker.start(settings().with("own.topic", "orders"));
        DataClient data = broker.dataClient()) {
      Topic topic = broker.create("orders");
      assertThat(data.fetch(topic, 0, 0).errorCode()).isZero();
      assertThat(data.fetch(topic, 0, 0).errorCode()).isZero();
      assertThat(data.fetch(broker.create("other"), 0, 0).errorCode())
          .isEqualTo(Errors.TOPIC_AUTHORIZATION_FAILED.code());
    }
    assertThat(CALLS)
        .containsExactly(
            "configure",
            "start 1 PLAINTEXT",
            "authorize orders",
            "authorize orders",
            "authorize other",
            "close");
  }

  @Test
  void the_acl_apis_use_its_own_storage() throws Exception {
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(ResourceType.TOPIC, "orders", PatternType.LITERAL),
            new AccessControlEntry("User:a", "*", AclOperation.READ, AclPermissionType.ALLOW));
    try (TestBroker broker = TestBroker.start(settings());
        Admin admin =
            Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.broker().port()))) {
      admin.createAcls(List.of(acl)).all().get();
      assertThat(admin.describeAcls(AclBindingFilter.ANY).values().get()).containsExactly(acl);
      assertThatThrownBy(admin.deleteAcls(List.of(AclBindingFilter.ANY)).all()::get)
          .hasMessageContaining("own ACLs are forever");
      assertThat(broker.topics().image().acls().isEmpty()).isTrue();
    }
  }

  @Test
  void a_request_fails_if_the_authorizer_throws() throws Exception {
    try (TestBroker broker = TestBroker.start(settings());
        DataClient data = broker.dataClient()) {
      Topic topic = broker.create("broken");
      MemoryRecords records =
          MemoryRecords.withRecords(Compression.NONE, new SimpleRecord(new byte[1]));
      assertThat(data.produce(topic, 0, records).errorCode())
          .isEqualTo(Errors.UNKNOWN_SERVER_ERROR.code());
      assertThat(broker.log(topic, 0).view().end()).isZero();
      assertThat(data.wire().call(data.fetchRequest(topic, 0, 0)).errorCounts())
          .containsOnlyKeys(Errors.UNKNOWN_SERVER_ERROR);
    }
  }

  /** Allows everything, notes how it is called, and lacks a class for its ACLs. */
  public static final class Observing extends OwnStorage {
    @Override
    public List<AuthorizationResult> authorize(
        AuthorizableRequestContext client, List<Action> actions) {
      RequestContext context = (RequestContext) client;
      CALLS.add(
          "%s of %s on %s"
              .formatted(
                  context.header.apiKey().name,
                  context.clientInformation.softwareName(),
                  Thread.currentThread().getName()));
      return Collections.nCopies(actions.size(), AuthorizationResult.ALLOWED);
    }

    @Override
    public Iterable<AclBinding> acls(AclBindingFilter filter) {
      throw new NoClassDefFoundError("scala/Option");
    }
  }

  /** A plugin whose jars are incomplete. */
  public static final class Incomplete extends OwnStorage {
    @Override
    public void configure(Map<String, ?> configs) {
      throw (Error)
          new NoClassDefFoundError().initCause(new ClassNotFoundException("scala.Option"));
    }
  }

  @Test
  void it_gets_kafkas_context_on_its_own_threads_and_records_keep_their_order() throws Exception {
    BrokerSettings settings =
        settings()
            .with("authorizer.class.name", Observing.class.getName())
            .with("group.initial.rebalance.delay.ms", "0");
    try (TestBroker broker = TestBroker.start(settings)) {
      broker.create("orders");
      String address = "127.0.0.1:" + broker.broker().port();
      StringSerializer text = new StringSerializer();
      Map<String, Object> pipelined =
          Map.of("bootstrap.servers", address, "enable.idempotence", false, "batch.size", 0);
      List<String> sent = IntStream.range(0, 200).mapToObj(Integer::toString).toList();
      try (var producer = new KafkaProducer<>(pipelined, text, text)) {
        sent.forEach(value -> producer.send(new ProducerRecord<>("orders", value)));
      }
      Map<String, Object> reading =
          Map.of(
              "bootstrap.servers",
              address,
              "group.id",
              "readers",
              "auto.offset.reset",
              "earliest",
              "max.partition.fetch.bytes",
              1000);
      List<String> read = new ArrayList<>();
      try (var consumer =
          new KafkaConsumer<>(reading, new StringDeserializer(), new StringDeserializer())) {
        consumer.subscribe(List.of("orders"));
        while (read.size() < sent.size()) {
          consumer.poll(Duration.ofMillis(100)).forEach(record -> read.add(record.value()));
        }
      }
      assertThat(read).isEqualTo(sent);
    }
    assertThat(CALLS.subList(2, CALLS.size() - 1))
        .allMatch(call -> call.endsWith(" of apache-kafka-java on tidelog-authorizer"))
        .map(call -> call.split(" ", -1)[0])
        .contains("Produce", "Fetch", "Metadata", "JoinGroup", "OffsetCommit");
  }

  @Test
  void a_fetch_in_a_session_is_decided_ahead_although_it_names_no_topic() throws Exception {
    BrokerSettings settings = settings().with("authorizer.class.name", Observing.class.getName());
    try (TestBroker broker = TestBroker.start(settings);
        DataClient data = broker.dataClient()) {
      FetchRequest full = data.fetchRequest(broker.create("orders"), 0, 0);
      full.data().setSessionEpoch(0);
      int session = data.wire().call(full, FetchResponse.class).sessionId();
      CALLS.clear();
      data.wire().call(new FetchRequestData().setSessionId(session).setSessionEpoch(1));
      assertThat(CALLS).singleElement().asString().endsWith("on tidelog-authorizer");
    }
  }

  @Test
  void an_error_of_the_authorizer_fails_only_its_request() throws Exception {
    BrokerSettings settings = settings().with("authorizer.class.name", Observing.class.getName());
    try (TestBroker broker = TestBroker.start(settings);
        Admin admin =
            Admin.create(Map.of("bootstrap.servers", "127.0.0.1:" + broker.broker().port()))) {
      assertThatThrownBy(admin.describeAcls(AclBindingFilter.ANY).values()::get)
          .hasCauseInstanceOf(UnknownServerException.class);
      assertThat(admin.listTopics().names().get()).isEmpty();
    }
  }

  @Test
  void only_a_setting_that_resembles_one_of_kafkas_is_called_unknown() {
    BrokerSettings settings = settings().with("own.topic", "a").with("log.retention.hour", "1");
    assertThat(settings.parsed().warnings())
        .singleElement()
        .asString()
        .contains("log.retention.hours");
    assertThat(settings.parsed().leftToPlugins())
        .contains("own.topic")
        .doesNotContain("log.retention.hour");
    assertThat(settings.with("authorizer.class.name", "").parsed().warnings()).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "authorizer.class.name | kafka.security.authorizer.AclAuthorizer | not on the class path",
        "authorizer.class.name | java.lang.String | implements Kafka's Authorizer",
        "authorizer.class.name | io.tidelog.broker.CustomAuthorizerTest$Incomplete | scala.Option is not on the class path. Put its jar into",
        "super.users | admin | User:admin",
        "super.users | User:${env:ADMIN} | no config provider",
        "own.fail.configure | true | bad own setting"
      },
      quoteCharacter = '"')
  void a_bad_authorizer_stops_startup_before_any_file_is_written(
      String name, String value, String cause) {
    assertThatThrownBy(() -> Broker.start(settings().with(name, value)))
        .isInstanceOfSatisfying(
            BrokerStartException.class,
            e -> assertThat(e.error()).isEqualTo(StartupError.INVALID_SETTING))
        .hasMessageContainingAll(name.startsWith("own.") ? "authorizer.class.name" : name, cause);
    assertThat(directory.resolve("data")).doesNotExist();
  }

  @Test
  void an_authorizer_that_fails_to_start_stops_startup_and_is_closed() throws IOException {
    assertThatThrownBy(() -> Broker.start(settings().with("own.fail.start", "true")))
        .isInstanceOf(BrokerStartException.class)
        .hasMessageContainingAll("authorizer.class.name", "own storage is down");
    assertThat(CALLS).endsWith("close");
    TestBroker.start(settings()).close();
  }
}
