package io.tidelog.registry.node;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.record.RecordCursor;
import io.tidelog.registry.store.SchemaStore;
import io.tidelog.registry.store.Subjects;
import io.tidelog.registry.store.Version;
import io.tidelog.registry.store.View;
import io.tidelog.storage.append.RecordRule;
import io.tidelog.storage.config.LogSettings.SchemaValidation;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.UUID;
import java.util.function.IntSupplier;
import org.apache.kafka.common.errors.NotEnoughReplicasException;

/**
 * Requires that a record has the id of one of the topic's schemas, in a prefix or in a header. It
 * does not decode the record. It rejects an id only after it has read the registry's topic to its
 * end. For one batch.
 */
final class SchemaRule implements RecordRule {
  private static final int ID_BYTES = 5;
  private static final int GUID_BYTES = 17;

  private final SchemaStore store;
  private final String topic;
  private final Part key;
  private final Part value;
  private Subjects subjects;
  private boolean isCurrent;

  /** The key or the value. */
  private static final class Part {
    final String name;
    final String other;
    final ByteBuffer header;

    /** Most batches have one id. */
    int accepted = -1;

    Part(String name, String other) {
      this.name = name;
      this.other = other;
      this.header = StandardCharsets.US_ASCII.encode("__" + name + "_schema_id");
    }
  }

  SchemaRule(SchemaStore store, String topic, SchemaValidation parts) {
    this.store = store;
    this.topic = topic;
    this.key = parts == SchemaValidation.VALUE ? null : new Part("key", "-value");
    this.value = parts == SchemaValidation.KEY ? null : new Part("value", "-key");
    this.subjects = store.known(subject -> true).map(View::all).orElse(null);
  }

  @Override
  public String whyNot(RecordCursor record, boolean mayWait) {
    String problem =
        key == null || !record.hasKey()
            ? null
            : whyNot(key, idOf(key, record, record.key()), mayWait);
    return problem != null || value == null || !record.hasValue()
        ? problem
        : whyNot(value, idOf(value, record, record.value()), mayWait);
  }

  /** A header wins, as it does in the clients. */
  private static ByteBuffer idOf(Part part, RecordCursor record, ByteBuffer data) {
    return Objects.requireNonNullElse(record.lastHeader(part.header), data);
  }

  private String whyNot(Part part, ByteBuffer bytes, boolean mayWait) {
    if (bytes.remaining() >= ID_BYTES && bytes.get(0) == 0) {
      int id = bytes.getInt(1);
      return (id == part.accepted && id > 0) || accepts(part, () -> id, mayWait)
          ? null
          : unknown(part, "id " + id);
    } else if (bytes.remaining() >= GUID_BYTES && bytes.get(0) == 1) {
      String guid = new UUID(bytes.getLong(1), bytes.getLong(1 + Long.BYTES)).toString();
      return accepts(part, () -> subjects.idOfGuid(guid), mayWait)
          ? null
          : unknown(part, "GUID " + guid);
    }
    return "the "
        + part.name
        + " has no schema id, which the topic's tidelog.schema.validation requires";
  }

  private String unknown(Part part, String id) {
    return "the %s has the schema %s, which is not registered for the subject %s-%1$s"
        .formatted(part.name, id, topic);
  }

  private boolean accepts(Part part, IntSupplier id, boolean mayWait) {
    while (subjects == null || !isOfTopic(part, id.getAsInt())) {
      if (isCurrent) {
        return false;
      } else if (!mayWait) {
        throw new WouldBlockException();
      }
      try {
        subjects = store.catchUp();
        isCurrent = true;
      } catch (IOException e) {
        // Producers try again after this error.
        throw new NotEnoughReplicasException(
            "The schema registry cannot read its topic: " + e.getMessage());
      }
    }
    part.accepted = id.getAsInt();
    return true;
  }

  private boolean isOfTopic(Part part, int id) {
    for (Version one : subjects.withId(id)) {
      if (!one.isDeleted()
          && one.subject().length() > topic.length()
          && one.subject().startsWith(topic)
          && !one.subject().endsWith(part.other)
          && View.topicOf(one.subject()).equals(topic)) {
        return true;
      }
    }
    return false;
  }
}
