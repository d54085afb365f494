package io.tidelog.registry.node;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.config.ConfigLookup;
import io.tidelog.controller.Controller;
import io.tidelog.controller.NewTopic;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.feature.LineCall;
import io.tidelog.feature.RegistrySpec;
import io.tidelog.registry.store.Change;
import io.tidelog.registry.store.Nodes;
import io.tidelog.registry.store.RegistryException;
import io.tidelog.registry.store.SchemaLog;
import io.tidelog.replica.CombinedNode;
import io.tidelog.replica.Leaders;
import io.tidelog.replica.Leaders.Lane;
import io.tidelog.replica.Partition;
import io.tidelog.replica.PartitionLeader;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.Permission;
import io.tidelog.storage.heal.LogHealing;
import io.tidelog.storage.heal.LogLosses;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListGroupsRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.metadata.BrokerRegistration;

/** A broker's access to the registry's topic. The leader of its partition decides each write. */
final class NodeLog implements SchemaLog {
  static final String TOPIC = RegistrySpec.TOPIC;

  /** The arguments are a {@link Change}. The result has a response, or a code and a message. */
  static final LineCall DECIDE =
      new LineCall("tidelog.registry.decide", "registry", Permission.CLUSTER_ACTION);

  /** The code of a result after which the sender tries again. */
  static final int TRY_AGAIN = 0;

  private static final int TIMEOUT_MS = 5000;
  private static final int POLL_MS = 100;
  private static final int READ_BYTES = 1 << 20;
  private static final int LINE_CHARS = 1000;

  private final CombinedNode node;
  private final Groups groups;
  private final InstantSource clock;
  private final BooleanSupplier isClosed;
  private final CopiedFiles copy;

  NodeLog(CombinedNode node, Groups groups, InstantSource clock, BooleanSupplier isClosed) {
    this.clock = clock;
    this.node = node;
    this.groups = groups;
    this.isClosed = isClosed;
    this.copy =
        new CopiedFiles(node.store().surroundings().disk(), node.store().directories(), clock);
  }

  static List<String> linesOf(JsonNode json) {
    String text =
        Base64.getEncoder().encodeToString(json.toString().getBytes(StandardCharsets.UTF_8));
    return IntStream.iterate(0, at -> at < text.length(), at -> at + LINE_CHARS)
        .mapToObj(at -> text.substring(at, Math.min(text.length(), at + LINE_CHARS)))
        .toList();
  }

  static JsonNode jsonOf(List<String> lines) {
    return Nodes.parse(Base64.getDecoder().decode(String.join("", lines)));
  }

  private <T> T await(int timeoutMs, Supplier<CompletableFuture<T>> call) throws IOException {
    try {
      CompletableFuture<T> result = call.get();
      for (int waitedMs = 0;
          waitedMs < timeoutMs && !isClosed.getAsBoolean();
          waitedMs += POLL_MS) {
        try {
          return result.get(POLL_MS, TimeUnit.MILLISECONDS);
        } catch (TimeoutException notYet) {
          // Looks for a shutdown.
        }
      }
      result.cancel(false);
      throw new IOException(
          isClosed.getAsBoolean()
              ? "the node is shutting down"
              : "its leader or its replicas do not respond");
    } catch (ExecutionException e) {
      throw new IOException(e.getCause().getMessage(), e.getCause());
    } catch (RuntimeException e) {
      throw new IOException(e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted", e);
    }
  }

  private Topic topic() throws IOException {
    return node.cache().find(TOPIC).orElseThrow(() -> new IOException("it does not exist yet"));
  }

  private PartitionLeader leaderOf(Topic topic) {
    return node.leaders().of(topic, 0, Lane.NODE);
  }

  @Override
  public String clusterId() {
    return node.cache().node().clusterId();
  }

  @Override
  public String name() {
    return "nodes";
  }

  @Override
  public Optional<End> end() throws IOException {
    Topic topic = node.cache().find(TOPIC).orElse(null);
    if (topic == null) {
      // Another broker may have acknowledged a write before this one has heard of the topic.
      for (int broker : otherBrokers()) {
        MetadataResponse known =
            (MetadataResponse)
                await(
                    TIMEOUT_MS,
                    () ->
                        node.leaders()
                            .send(
                                broker,
                                new MetadataRequest.Builder(List.of(TOPIC), false),
                                Lane.NODE));
        if (known.errors().get(TOPIC) != Errors.UNKNOWN_TOPIC_OR_PARTITION) {
          throw new IOException("this broker has not learned of it yet");
        }
      }
      return Optional.empty();
    }
    int epoch = topic.partition(0).orElseThrow().state().leaderEpoch;
    return Optional.of(
        new End(
            topic.id().toString(), epoch, await(TIMEOUT_MS, () -> leaderOf(topic).committedEnd())));
  }

  @Override
  public OptionalLong ageOfCopyS() {
    return copy.ageS();
  }

  @Override
  public void skippedIdsOfOriginal() {
    copy.markAsOriginal();
  }

  private List<Integer> otherBrokers() {
    return node.cluster().isEmpty()
        ? List.of()
        : node.cache().image().cluster().brokers().values().stream()
            .filter(broker -> !broker.fenced() && broker.id() != node.cache().node().nodeId())
            .map(BrokerRegistration::id)
            .toList();
  }

  @Override
  public long read(long offset, Consumer<Entry> records) throws IOException {
    Topic topic = topic();
    PartitionLeader.Read read = await(TIMEOUT_MS, () -> leaderOf(topic).read(offset, READ_BYTES));
    long next = read.from();
    try {
      for (var batch : read.records().batches()) {
        batch.ensureValid();
        for (var one : batch) {
          if (!batch.isControlBatch() && one.offset() >= offset) {
            records.accept(
                new Entry(
                    one.offset(),
                    batch.partitionLeaderEpoch(),
                    Utils.toNullableArray(one.key()),
                    Utils.toNullableArray(one.value()),
                    Entry.writerIn(one.headers())));
          }
        }
        next = batch.nextOffset();
      }
    } catch (KafkaException e) {
      throw new IOException("the batch at offset " + next + " is corrupt: " + e.getMessage(), e);
    }
    return next;
  }

  /** With as many replicas as the offsets topic has. */
  void createIfMissing() throws IOException {
    if (node.cache().find(TOPIC).isPresent()) {
      return;
    }
    int replicas =
        node.cluster().isEmpty()
            ? 1
            : node.cache().settings().integer("offsets.topic.replication.factor");
    if (otherBrokers().size() + 1 < replicas
        && node.cache().image().cluster().brokers().size() < replicas) {
      throw new IOException(
          "it needs %d brokers, as offsets.topic.replication.factor says".formatted(replicas));
    }
    NewTopic wanted =
        NewTopic.named(TOPIC)
            .withPartitions(1)
            .withReplicationFactor(replicas)
            .withConfigs(SchemaLog.topicConfigs(replicas));
    var outcome =
        await(TIMEOUT_MS, () -> node.control().createTopics(List.of(wanted), Controller.Mode.APPLY))
            .get(0);
    if (outcome.isRejected() && !(outcome.error() instanceof TopicExistsException)) {
      throw new IOException("it cannot be created: " + outcome.error().getMessage());
    }
  }

  @Override
  public Optional<JsonNode> elsewhere(Change change) throws IOException {
    createIfMissing();
    int leader = node.leaders().otherLeaderOf(TOPIC, 0);
    if (leader == Leaders.NONE) {
      return Optional.empty();
    }
    List<String> lines =
        DECIDE.results(
            await(
                2 * TIMEOUT_MS,
                () ->
                    node.leaders()
                        .send(
                            leader, DECIDE.request(leader, linesOf(change.toJson())), Lane.USER)));
    if (lines.isEmpty()) {
      throw new RegistryException(
          RegistryException.NOT_FORWARDED,
          "Broker %d leads %s, but has no registry. Give every broker a tidelog.registry.address."
              .formatted(leader, TOPIC));
    }
    JsonNode result = jsonOf(lines);
    if (result.has("response")) {
      return Optional.of(result.get("response"));
    } else if (result.path("code").asInt() == TRY_AGAIN) {
      throw new IOException(result.path("message").asText());
    }
    throw new RegistryException(result.get("code").asInt(), result.path("message").asText());
  }

  @Override
  public SchemaLog.Appender beginWrite() throws IOException {
    Topic topic = topic();
    Partition partition =
        topic
            .partition(0)
            .filter(Partition::isLeader)
            .orElseThrow(() -> new IOException("its leader is changing"));
    await(TIMEOUT_MS, () -> partition.awaitCommit(partition.offsets().end() - 1));
    return batch -> {
      MemoryRecords records =
          MemoryRecords.withRecords(
              Compression.NONE,
              batch.stream()
                  .map(one ->
                      new SimpleRecord(
                          clock.millis(),
                          one.key(),
                          one.value(),
                          new Header[] {
                            new RecordHeader(
                                WRITER_HEADER, one.writer().getBytes(StandardCharsets.UTF_8))
                          }))
                  .toArray(SimpleRecord[]::new));
      await(TIMEOUT_MS, () -> leaderOf(topic).appendState(records, TIMEOUT_MS));
    };
  }

  @Override
  public Optional<String> whyUnsafe() throws IOException {
    if (topic()
        .partition(0)
        .filter(Partition::isLeader)
        .map(Partition::log)
        .filter(
            log -> !LogHealing.of(log).ranges().isEmpty() || !LogLosses.of(log).damage().isEmpty())
        .isPresent()) {
      return Optional.of(
          "_schemas has lost records, so schemas may be missing and deleted ones may be back. Restore them, or accept the loss with `tidelog cluster give-up _schemas --partition 0`.");
    }
    ConfigurationsImage configs = node.cache().image().configs();
    return SchemaLog.whyUnsafe(
        node.cache()
                .configs()
                .logSettings(configs, configs.configMapForResource(ConfigLookup.topic(TOPIC)))
                .values()
            ::get);
  }

  @Override
  public List<String> groupsOfRegistries() throws IOException {
    if (node.cache().find("__consumer_offsets").isEmpty()) {
      return List.of();
    }
    List<ListGroupsResponseData> lists =
        new ArrayList<>(
            List.of(await(TIMEOUT_MS, () -> groups.list(null, new ListGroupsRequestData()))));
    for (int broker : otherBrokers()) {
      lists.add(
          (ListGroupsResponseData)
              await(
                      TIMEOUT_MS,
                      () ->
                          node.leaders()
                              .send(
                                  broker,
                                  new ListGroupsRequest.Builder(new ListGroupsRequestData()),
                                  Lane.USER))
                  .data());
    }
    if (lists.stream().anyMatch(list -> list.errorCode() != Errors.NONE.code())) {
      throw new IOException("a broker has not said yet whether another registry is running");
    }
    return lists.stream()
        .flatMap(list -> list.groups().stream())
        .filter(group ->
            group.protocolType().equals(REGISTRY_PROTOCOL)
                && !group.groupState().matches("Empty|Dead"))
        .map(group -> group.groupId())
        .toList();
  }
}
