package io.tidelog.it.hostile;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.testkit.kafka.TestClients;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The well-behaved clients. Each method is one round of one client, and throws if a node does not
 * serve it. They use Kafka's Java client, from the same address as the hostile ones.
 */
final class Bystanders implements AutoCloseable {
  private static final int LIMIT_SECONDS = 60;
  private static final String STEADY = Nodes.BYSTANDER;
  private static final String NEWCOMERS = Nodes.BYSTANDER + "-new";

  /** As a liveness probe of Kubernetes, which restarts a node after three failures. */
  private static final int PROBES = 3;

  private static final int PROBE_MS = 10_000;

  private final Nodes nodes;
  private final Admin admin;
  private final KafkaProducer<String, String> producer;
  private final KafkaConsumer<String, String> consumer;

  Bystanders(Nodes nodes) {
    this.nodes = nodes;
    admin = Admin.create(nodes.client(Nodes.ADMIN));
    producer = newProducer();
    consumer = newConsumer(STEADY, STEADY, "classic");
  }

  /** Creates the ACLs and topics, and returns the id of {@link Ordinary#TOPIC}. */
  Uuid prepare() throws ExecutionException, InterruptedException {
    List<AclBinding> acls = new ArrayList<>();
    for (ResourceType type :
        List.of(ResourceType.TOPIC, ResourceType.GROUP, ResourceType.TRANSACTIONAL_ID)) {
      acls.add(allow(Nodes.USER, type));
      acls.add(allow(Nodes.BYSTANDER, type));
    }
    admin.createAcls(acls).all().get();
    int count = nodes.all().size();
    // Node N leads partition N - 1.
    Map<Integer, List<Integer>> replicas = new HashMap<>();
    for (int partition = 0; partition < count; partition++) {
      List<Integer> ids = new ArrayList<>(nodes.all().stream().map(Nodes.Node::id).toList());
      Collections.rotate(ids, -partition);
      replicas.put(partition, ids);
    }
    var created =
        admin.createTopics(
            List.of(STEADY, NEWCOMERS, Ordinary.TOPIC).stream()
                .map(name -> new NewTopic(name, replicas))
                .toList());
    created.all().get();
    // Creates the topic of the transaction coordinator.
    admin.fenceProducers(List.of(STEADY)).all().get();
    return created.topicId(Ordinary.TOPIC).get();
  }

  /** All rights on the names that start with the user's. */
  static AclBinding allow(String user, ResourceType type) {
    return new AclBinding(
        new ResourcePattern(type, user, PatternType.PREFIXED),
        new AccessControlEntry("User:" + user, "*", AclOperation.ALL, AclPermissionType.ALLOW));
  }

  private KafkaProducer<String, String> newProducer() {
    return TestClients.producer(nodes.client(Nodes.BYSTANDER));
  }

  private KafkaConsumer<String, String> newConsumer(String topic, String group, String protocol) {
    Map<String, Object> settings = nodes.client(Nodes.BYSTANDER);
    settings.put("group.id", group);
    settings.put("group.protocol", protocol);
    settings.put("auto.offset.reset", "earliest");
    KafkaConsumer<String, String> created = TestClients.consumer(settings);
    created.subscribe(List.of(topic));
    return created;
  }

  /** A producer and a member of a group that were there before the hostile clients. */
  void steadyClient(int round) throws Exception {
    passRecord(producer, consumer, STEADY, round);
  }

  /** A new idempotent producer and the first member of a new group. */
  void newClient(int round) throws Exception {
    String protocol = round % 2 == 0 ? "consumer" : "classic";
    KafkaProducer<String, String> writer = newProducer();
    try (KafkaConsumer<String, String> reader =
        newConsumer(NEWCOMERS, NEWCOMERS + round, protocol)) {
      passRecord(writer, reader, NEWCOMERS, round);
    } finally {
      writer.close(Duration.ZERO);
    }
  }

  private void passRecord(
      KafkaProducer<String, String> writer,
      KafkaConsumer<String, String> reader,
      String topic,
      int round)
      throws Exception {
    String value = "round " + round;
    writer
        .send(new ProducerRecord<>(topic, round % nodes.all().size(), null, value))
        .get(LIMIT_SECONDS, SECONDS);
    long deadline = System.nanoTime() + SECONDS.toNanos(LIMIT_SECONDS);
    for (boolean hasArrived = false; !hasArrived; ) {
      assertThat(deadline - System.nanoTime()).as("time left to consume %s", value).isPositive();
      for (ConsumerRecord<String, String> record : reader.poll(Duration.ofMillis(200))) {
        hasArrived |= record.value().equals(value);
      }
    }
    reader.commitSync();
  }

  /** Connects anew, and adds an ACL and a user. */
  void administrator(int round) throws Exception {
    Admin fresh = Admin.create(nodes.client(Nodes.ADMIN));
    try {
      String user = "added-" + round;
      fresh.createAcls(List.of(allow(user, ResourceType.TOPIC))).all().get();
      ScramCredentialInfo scram = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_256, 4096);
      fresh
          .alterUserScramCredentials(
              List.of(new UserScramCredentialUpsertion(user, scram, Nodes.PASSWORD)))
          .all()
          .get();
    } finally {
      fresh.close(Duration.ZERO);
    }
  }

  /** Asks one node, on a new connection. */
  void healthCheck(int round) throws IOException {
    int port = nodes.all().get(round % nodes.all().size()).metrics();
    URI uri = URI.create("http://" + Nodes.loopback(port) + "/healthz");
    for (int probe = 1; ; probe++) {
      HttpURLConnection http = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
      http.setConnectTimeout(PROBE_MS);
      http.setReadTimeout(PROBE_MS);
      try {
        assertThat(http.getResponseCode()).as("the status of %s", uri).isEqualTo(200);
        return;
      } catch (IOException e) {
        if (probe == PROBES) {
          throw e;
        }
      } finally {
        http.disconnect();
      }
    }
  }

  /** It grows with each election of a controller. */
  long quorumEpoch() throws ExecutionException, InterruptedException {
    return admin.describeMetadataQuorum().quorumInfo().get().leaderEpoch();
  }

  @Override
  public void close() {
    admin.close(Duration.ZERO);
    producer.close(Duration.ZERO);
    consumer.close(CloseOptions.timeout(Duration.ZERO));
  }
}
