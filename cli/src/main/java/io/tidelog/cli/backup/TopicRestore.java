package io.tidelog.cli.backup;

import io.tidelog.backup.format.Archive;
import io.tidelog.backup.format.BadObjectException;
import io.tidelog.backup.format.LogCopy;
import io.tidelog.backup.format.Point;
import io.tidelog.backup.restore.Gaps;
import io.tidelog.backup.restore.PointReader;
import io.tidelog.backup.restore.RestoredMetadata;
import io.tidelog.backup.restore.StoredRecords;
import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.ExecuteOption;
import io.tidelog.cli.client.TimedProducer;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Progress;
import io.tidelog.cli.terminal.Row;
import io.tidelog.storage.text.Suggestion;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.ByteBufferSerializer;

/** Creates a topic, and produces the committed records of a backed-up topic to it. */
record TopicRestore(
    Archive archive, String topic, String newName, BrokerOptions broker, Output output, Gaps gaps) {
  private static final int MAX_RECORD_BYTES = 96 << 20;

  /** With these, the broker takes every record as it is. */
  private static final Map<String, String> WHILE_PRODUCING =
      Map.of(
          "cleanup.policy", "delete",
          "max.message.bytes", Integer.toString(MAX_RECORD_BYTES),
          "message.timestamp.type", "CreateTime",
          "message.timestamp.before.max.ms", Long.toString(Long.MAX_VALUE),
          "message.timestamp.after.max.ms", Long.toString(Long.MAX_VALUE));

  void run(List<Point.Entry> points, ExecuteOption execute, Progress progress) throws IOException {
    Point point = newestWithTopic(points);
    List<LogCopy> logs = logsIn(point);
    PointReader reader = new PointReader(archive, point, gaps);
    RestoredMetadata metadata = new RestoredMetadata(reader, Optional.empty());
    Map<String, String> configs = metadata.configsOf(topic);
    configs.putAll(Map.of("retention.ms", "-1", "retention.bytes", "-1"));
    Map<String, String> first = new HashMap<>(configs);
    first.putAll(WHILE_PRODUCING);
    Row row =
        Row.of("topic")
            .with("topic", topic)
            .with("as", newName)
            .with("point", point.number())
            .with("time", Instant.ofEpochMilli(point.timeMs()))
            .with("partitions", logs.size())
            .with("bytes", logs.stream().mapToLong(LogCopy::sizeBytes).sum());
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      int stored = metadata.replicasOf(topic);
      int replicas = Math.min(stored, admin.brokers().size());
      row.with("replicationFactor", replicas == 0 ? null : replicas);
      if (replicas < stored) {
        output.note(
            "The topic had %d replicas, but only %d broker(s) are up.".formatted(stored, replicas));
      }
      admin.await(
          "topic " + newName + " could not be created",
          admin
              .admin()
              .createTopics(
                  List.of(
                      new NewTopic(
                              newName,
                              Optional.of(logs.size()),
                              Optional.of((short) replicas).filter(known -> known > 0))
                          .configs(first)),
                  new CreateTopicsOptions().validateOnly(!execute.isSet()))
              .all());
      if (execute.isSet()) {
        try {
          row.with("records", produce(new StoredRecords(reader), logs, progress));
        } catch (IOException | RuntimeException e) {
          output.note("Topic " + newName + " is incomplete. Delete it before you try again.");
          throw e;
        }
        List<AlterConfigOp> back =
            WHILE_PRODUCING.keySet().stream()
                .map(name ->
                    new AlterConfigOp(
                        new ConfigEntry(name, configs.get(name)),
                        configs.containsKey(name)
                            ? AlterConfigOp.OpType.SET
                            : AlterConfigOp.OpType.DELETE))
                .toList();
        admin.await(
            "the records are restored, but not the configs",
            admin
                .admin()
                .incrementalAlterConfigs(
                    Map.of(new ConfigResource(ConfigResource.Type.TOPIC, newName), back))
                .all());
      }
    }
    progress.erase();
    output.table(List.of(row.with("status", execute.status())));
    RestoreCommand.noteImpairment(reader, output);
    output.note(
        "The records get new offsets, and the topic keeps them until you set retention.ms.");
  }

  private List<LogCopy> logsIn(Point point) {
    return point.logs().stream().filter(log -> log.id().topic().equals(topic)).toList();
  }

  /** A producer often creates a deleted topic again, so this also names the one before. */
  private Point newestWithTopic(List<Point.Entry> points) throws IOException {
    Point found = null;
    int skipped = points.size();
    Set<String> names = new TreeSet<>();
    for (int i = points.size() - 1; i >= 0; i--) {
      if (i < skipped - 1 && !points.get(i).precedesDeletion()) {
        continue;
      }
      Point point;
      try {
        point = archive.point(points.get(i).number());
      } catch (BadObjectException e) {
        if (found == null && gaps == null) {
          throw e;
        }
        if (found == null) {
          gaps.lacks(e.getMessage() + ".");
        }
        skipped = i;
        continue;
      }
      point.logs().forEach(log -> names.add(log.id().topic()));
      List<LogCopy> logs = logsIn(point);
      if (!logs.isEmpty() && found == null) {
        found = point;
      } else if (!logs.isEmpty() && !found.topicIds().contains(logs.get(0).id().topicId())) {
        output.note(
            "An earlier topic %s was deleted after %s. Add --point %d to restore that one."
                .formatted(topic, Instant.ofEpochMilli(point.timeMs()), point.number()));
        break;
      }
    }
    if (found == null) {
      throw CommandException.failed(
          "no restore point has the topic " + topic + Suggestion.hint(topic, names));
    }
    return found;
  }

  private long produce(StoredRecords records, List<LogCopy> logs, Progress progress)
      throws IOException {
    AtomicLong acknowledged = new AtomicLong();
    AtomicReference<Exception> failure = new AtomicReference<>();
    // With one request in flight, a new partition that rejects its first batch cannot reorder it.
    Map<String, Object> configs =
        Map.of(
            "acks",
            "all",
            "enable.idempotence",
            true,
            "max.in.flight.requests.per.connection",
            1,
            "compression.type",
            records.codecOf(logs).name,
            "batch.size",
            256 << 10,
            "max.request.size",
            MAX_RECORD_BYTES,
            "buffer.memory",
            (long) MAX_RECORD_BYTES,
            "max.block.ms",
            2 * broker.timeoutMs());
    try (TimedProducer<ByteBuffer> producer =
        TimedProducer.open(broker, configs, new ByteBufferSerializer())) {
      for (LogCopy log : logs) {
        records.forEachCommitted(
            log,
            record -> {
              requireNone(failure.get());
              progress.at(acknowledged.get());
              producer.send(
                  new ProducerRecord<>(
                      newName,
                      log.id().index(),
                      record.timestamp() < 0 ? null : record.timestamp(),
                      record.key(),
                      record.value(),
                      List.of(record.headers())),
                  (stored, e) -> {
                    acknowledged.incrementAndGet();
                    failure.compareAndSet(null, e);
                  });
            });
      }
      producer.flush();
    } catch (KafkaException e) {
      failure.compareAndSet(null, e);
    }
    requireNone(failure.get());
    return acknowledged.get();
  }

  private void requireNone(Exception failure) {
    if (failure != null) {
      throw broker.failure("a record could not be sent to " + newName, failure);
    }
  }
}
