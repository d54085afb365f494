package io.tidelog.metadata;

import io.tidelog.record.RecordBatch;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.scan.CorruptLogException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.metadata.EndTransactionRecord;
import org.apache.kafka.common.metadata.FeatureLevelRecord;
import org.apache.kafka.common.metadata.MetadataRecordType;
import org.apache.kafka.common.metadata.RegisterBrokerRecord;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.common.metadata.TopicRecord;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.image.ConfigurationDelta;
import org.apache.kafka.image.ConfigurationsDelta;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * Builds the image from the newest snapshot and the log after it. Records inside one of Kafka's
 * metadata transactions apply at its end record, and never if it is aborted or unfinished.
 *
 * <p>After a lost range, the remaining records apply as far as they can.
 */
public final class MetadataReplay {
  private final MetadataCodec codec = new MetadataCodec();
  private final Set<Uuid> deleted = new HashSet<>();
  private final Set<Integer> zooKeeperBrokers = new HashSet<>();
  private final List<OffsetRange> lost = new ArrayList<>();
  private MetadataDelta delta = new MetadataDelta.Builder().build();
  private final List<ApiMessage> transaction = new ArrayList<>();
  private final List<ApiMessageAndVersion> bootstrap = new ArrayList<>();
  private boolean inTransaction;
  private Optional<SnapshotName> snapshot = Optional.empty();
  private Quorum quorum = Quorum.UNKNOWN;
  private MetadataProvenance provenance = MetadataProvenance.EMPTY;
  private Optional<CorruptLogException> damage = Optional.empty();
  private long end;
  private long bytesAfterSnapshot;

  /** The next batch of a snapshot. */
  public void addOf(SnapshotName name, RecordBatch batch) {
    snapshot = Optional.of(name);
    end = name.endOffset();
    addControls(batch);
    List<ApiMessageAndVersion> records = codec.decode(batch);
    if (name.equals(SnapshotName.BOOTSTRAP)) {
      records.forEach(record -> check(record.message()));
      bootstrap.addAll(records);
    } else {
      records.forEach(record -> count(record.message()));
      provenance =
          new MetadataProvenance(name.endOffset() - 1, name.epoch(), batch.maxTimestamp(), true);
    }
  }

  /** The next batch of the log. */
  public void add(RecordBatch batch) {
    addControls(batch);
    for (ApiMessageAndVersion record : codec.decode(batch)) {
      add(record.message());
    }
    end = batch.nextOffset();
    bytesAfterSnapshot += batch.sizeBytes();
    provenance =
        new MetadataProvenance(batch.lastOffset(), batch.leaderEpoch(), batch.maxTimestamp(), true);
  }

  /** Marks the offsets from the last batch up to this one as lost. */
  public void loseUpTo(long offset) {
    lost.add(new OffsetRange(end, offset));
    end = offset;
    add(new EndTransactionRecord());
  }

  /** Notes that invalid data follows the last batch. */
  void endsWith(CorruptLogException found) {
    damage = Optional.of(found);
  }

  private void addControls(RecordBatch batch) {
    for (Quorum.Control record : codec.decodeControl(batch)) {
      quorum = quorum.after(record);
    }
  }

  private void add(ApiMessage record) {
    switch (MetadataRecordType.fromId(record.apiKey())) {
      case BEGIN_TRANSACTION_RECORD -> {
        transaction.clear();
        inTransaction = true;
      }
      case ABORT_TRANSACTION_RECORD -> {
        transaction.clear();
        inTransaction = false;
      }
      case END_TRANSACTION_RECORD -> {
        transaction.forEach(this::count);
        transaction.clear();
        inTransaction = false;
      }
      default -> {
        if (inTransaction) {
          transaction.add(record);
        } else {
          count(record);
        }
      }
    }
  }

  private void count(ApiMessage record) {
    check(record);
    if (!lost.isEmpty()) {
      countAfterLoss(record);
    } else if (record instanceof RemoveTopicRecord removal) {
      remove(removal);
    } else {
      delta.replay(record);
    }
    if (record instanceof RemoveTopicRecord removal) {
      deleted.add(removal.topicId());
    } else if (record instanceof RegisterBrokerRecord broker) {
      if (broker.isMigratingZkBroker()) {
        zooKeeperBrokers.add(broker.brokerId());
      } else {
        zooKeeperBrokers.remove(broker.brokerId());
      }
    }
  }

  /** Whether a broker last registered in ZooKeeper mode, which the image does not show. */
  public boolean isZooKeeperBroker(int brokerId) {
    return zooKeeperBrokers.contains(brokerId);
  }

  /** Kafka's delta keeps the configs of a removed topic if its base image has none of them. */
  private void remove(RemoveTopicRecord removal) {
    String name = delta.getOrCreateTopicsDelta().replay(removal);
    ConfigurationsDelta configs = delta.getOrCreateConfigsDelta();
    configs.replay(removal, name);
    ConfigurationDelta changed =
        configs.changes().get(new ConfigResource(ConfigResource.Type.TOPIC, name));
    if (changed != null) {
      changed.deleteAll();
    }
  }

  /** Skips a record that refers to something whose creation is lost. */
  private void countAfterLoss(ApiMessage record) {
    MetadataImage image = image();
    if (record instanceof TopicRecord topic) {
      TopicImage other = image.topics().getTopic(topic.name());
      if (other != null && !other.id().equals(topic.topicId())) {
        count(new RemoveTopicRecord().setTopicId(other.id()));
        image = image();
      }
    }
    MetadataDelta next = new MetadataDelta.Builder().setImage(image).build();
    try {
      next.replay(record);
      next.apply(provenance);
      delta = next;
    } catch (RuntimeException refersToLostRecords) {
      // The other records still apply.
    }
  }

  private static void check(ApiMessage record) {
    if (record instanceof FeatureLevelRecord level) {
      Features.check(level);
    }
  }

  public MetadataImage image() {
    return delta.apply(provenance);
  }

  /** The snapshot that the replay started from, if any. */
  Optional<SnapshotName> snapshot() {
    return snapshot;
  }

  /** The first records for an empty log, as written by {@code kafka-storage format}. */
  List<ApiMessageAndVersion> bootstrap() {
    return bootstrap;
  }

  public Quorum quorum() {
    return quorum;
  }

  /** The offset after the last record. */
  public long end() {
    return end;
  }

  /** The size of the batches after the snapshot. */
  long bytesAfterSnapshot() {
    return bytesAfterSnapshot;
  }

  /** The invalid data after the last valid batch, if any. */
  Optional<CorruptLogException> damage() {
    return damage;
  }

  /** Whether the last begin record has no end yet. */
  boolean isInTransaction() {
    return inTransaction;
  }

  /** The offsets whose records are lost. */
  public List<OffsetRange> lost() {
    return lost;
  }

  /** The ids of topics that were deleted after the snapshot. */
  public Set<Uuid> deleted() {
    return deleted;
  }
}
