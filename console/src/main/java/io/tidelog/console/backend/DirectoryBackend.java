package io.tidelog.console.backend;

import io.tidelog.config.ConfigDescriber;
import io.tidelog.config.ConfigLookup;
import io.tidelog.config.DescribedConfig;
import io.tidelog.http.HttpException;
import io.tidelog.http.Source;
import io.tidelog.inspect.GroupSummary;
import io.tidelog.inspect.InternalRecords;
import io.tidelog.inspect.StoredGroups;
import io.tidelog.inspect.StoredTransactions;
import io.tidelog.inspect.TransactionSummary;
import io.tidelog.member.GroupMember;
import io.tidelog.record.InvalidBatchException;
import io.tidelog.record.RecordBatch;
import io.tidelog.record.RecordCursor;
import io.tidelog.record.compress.KafkaCodecs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.image.ConfigurationsImage;
import org.apache.kafka.image.MetadataImage;

/** The data directories of Tidelog or Kafka, without a broker. */
final class DirectoryBackend implements Backend {
  /** A broker may be writing to the directories, so they are listed again after this time. */
  private static final long LISTING_LIFETIME_MS = 30_000;

  private static final int READ_BYTES = 1 << 20;

  private final Source source;
  private final Replayed<StoredGroups> groups = new Replayed<>(InternalRecords.OFFSETS);
  private final Replayed<StoredTransactions> transactions =
      new Replayed<>(InternalRecords.TRANSACTIONS);
  private DirectoryListing listing;
  private long listedMs;

  DirectoryBackend(Source source) {
    this.source = source;
  }

  private synchronized DirectoryListing listing() throws IOException {
    if (listing == null || Math.abs(source.clock().millis() - listedMs) > LISTING_LIFETIME_MS) {
      listing = DirectoryListing.read(source.disk(), source.directories());
      listedMs = source.clock().millis();
    }
    return listing;
  }

  @Override
  public Identity identity() throws IOException {
    return listing().identity();
  }

  @Override
  public List<TopicData> topics() throws IOException {
    return List.copyOf(listing().topics().values());
  }

  @Override
  public Optional<TopicData> topic(String name) throws IOException {
    return Optional.ofNullable(listing().topics().get(name));
  }

  @Override
  public List<Config> topicConfigs(String topic) throws IOException {
    ConfigurationsImage image = configs();
    return describe(
        new ConfigDescriber(listing().configs())
            .topic(image, image.configMapForResource(ConfigLookup.topic(topic))));
  }

  /** The startup settings are not in the directory, so only the dynamic configs are known. */
  @Override
  public List<Config> brokerConfigs() throws IOException {
    return describe(new ConfigDescriber(listing().configs()).thisBroker(configs())).stream()
        .filter(config -> !config.source().equals("default"))
        .toList();
  }

  private ConfigurationsImage configs() throws IOException {
    return listing()
        .image()
        .orElseThrow(() ->
            HttpException.notFound(
                "The configs are unknown, because the directory has no readable metadata log."))
        .configs();
  }

  private static List<Config> describe(List<DescribedConfig> configs) {
    DescribeConfigsRequestData request =
        new DescribeConfigsRequestData().setIncludeDocumentation(true);
    return configs.stream().map(config -> Config.of(config.toResult(request))).toList();
  }

  private StoredGroups storedGroups() throws IOException {
    var names = listing().image().orElse(MetadataImage.EMPTY).topics().topicIdToNameView();
    return groups.get(() -> new StoredGroups(names::get), StoredGroups::add);
  }

  @Override
  public List<GroupSummary> groups() throws IOException {
    return storedGroups().all();
  }

  @Override
  public Map<String, List<GroupMember>> members(List<GroupSummary> wanted) throws IOException {
    StoredGroups stored = storedGroups();
    Map<String, List<GroupMember>> members = new HashMap<>();
    wanted.forEach(group -> members.put(group.id(), stored.members(group.id())));
    return members;
  }

  @Override
  public Map<String, Map<TopicPartition, Long>> committed(List<String> groupIds)
      throws IOException {
    StoredGroups stored = storedGroups();
    Map<String, Map<TopicPartition, Long>> committed = new HashMap<>();
    groupIds.forEach(id -> committed.put(id, stored.committed(id)));
    return committed;
  }

  @Override
  public SortedMap<String, String> transactionStates(boolean onlyOpen) throws IOException {
    SortedMap<String, String> states = new TreeMap<>();
    storedTransactions().forEach(stored -> states.put(stored.id(), stored.state()));
    states.values().removeIf(state -> onlyOpen && !TransactionSummary.isOpen(state));
    return states;
  }

  @Override
  public List<TransactionSummary> transactions(List<String> ids) throws IOException {
    Set<String> wanted = new HashSet<>(ids);
    return storedTransactions().stream().filter(stored -> wanted.contains(stored.id())).toList();
  }

  private List<TransactionSummary> storedTransactions() throws IOException {
    return transactions.get(StoredTransactions::new, StoredTransactions::add).all();
  }

  private interface Applier<T> {
    void add(T state, ByteBuffer key, ByteBuffer value);
  }

  /** The state in an internal topic. It is replayed again only if the topic has grown. */
  private final class Replayed<T> {
    private final String topic;
    private List<Long> endOffsets;
    private T state;

    Replayed(String topic) {
      this.topic = topic;
    }

    synchronized T get(Supplier<T> empty, Applier<T> applier) throws IOException {
      List<PartitionData> partitions = topic(topic).map(TopicData::partitions).orElse(List.of());
      List<Long> ends = new ArrayList<>();
      for (PartitionData partition : partitions) {
        ends.add(partition.endOffset());
      }
      if (!ends.equals(endOffsets)) {
        T next = empty.get();
        try (KafkaCodecs codecs = KafkaCodecs.create()) {
          RecordCursor records = new RecordCursor(codecs);
          for (PartitionData partition : partitions) {
            replay(partition, records, (key, value) -> applier.add(next, key, value));
          }
        }
        state = next;
        endOffsets = ends;
      }
      return state;
    }
  }

  /** Visits the committed records. Skips corrupt ranges, which the topic's own page shows. */
  private static void replay(
      PartitionData partition, RecordCursor records, BiConsumer<ByteBuffer, ByteBuffer> visitor)
      throws IOException {
    long offset = partition.startOffset();
    while (offset < partition.endOffset()) {
      Chunk chunk = partition.read(offset, READ_BYTES);
      if (chunk instanceof Chunk.Unreadable range) {
        offset = range.nextOffset();
      } else if (chunk instanceof Chunk.Batches read && !read.batches().isEmpty()) {
        for (RecordBatch batch : read.batches()) {
          if (!batch.isControl() && (!batch.isTransactional() || partition.isServed(batch))) {
            replay(batch, records, visitor);
          }
          offset = batch.nextOffset();
        }
      } else {
        return;
      }
    }
  }

  private static void replay(
      RecordBatch batch, RecordCursor records, BiConsumer<ByteBuffer, ByteBuffer> visitor) {
    try {
      records.open(batch, PartitionData.UNPACK_LIMITS);
      while (records.next()) {
        visitor.accept(records.key(), records.value());
      }
    } catch (InvalidBatchException corrupt) {
      // The rest of this batch is skipped, like a corrupt range.
    }
  }
}
