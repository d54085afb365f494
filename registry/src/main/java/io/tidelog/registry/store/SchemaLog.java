package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.apache.kafka.common.header.Header;

/** The first partition of the registry's topic. Each call is one attempt, which blocks. */
public interface SchemaLog {
  /** The header of each of our records. It holds the topic id, a slash and {@link #name}. */
  String WRITER_HEADER = "tidelog.writer";

  /** The protocol type of the groups of Confluent's registry and of Karapace. */
  String REGISTRY_PROTOCOL = "sr";

  /** The same for all that take turns through {@link #elsewhere}. */
  String name();

  String clusterId() throws IOException;

  /**
   * Present if the log's files are a copy, whose original may have given more ids. The value is in
   * seconds, and is larger each time that the same copy is restored.
   */
  default OptionalLong ageOfCopyS() {
    return OptionalLong.empty();
  }

  /** The log has committed a mark above those ids, so it no longer counts as a copy. */
  default void skippedIdsOfOriginal() {}

  /**
   * @param offset above all records whose write was acknowledged
   */
  record End(String topicId, int leaderEpoch, long offset) {}

  /** Empty if the topic does not exist. */
  Optional<End> end() throws IOException;

  /**
   * A record.
   *
   * @param writer null without the header
   */
  @SuppressWarnings("ArrayRecordComponent") // never compared
  record Entry(long offset, int leaderEpoch, byte[] key, byte[] value, String writer) {
    public static String writerIn(Header[] headers) {
      return Stream.of(headers)
          .filter(one -> one.key().equals(WRITER_HEADER) && one.value() != null)
          .map(one -> new String(one.value(), StandardCharsets.UTF_8))
          .findFirst()
          .orElse(null);
    }
  }

  /** Passes on some committed records from an offset, and returns the offset to go on from. */
  long read(long offset, Consumer<Entry> records) throws IOException;

  /** Creates the topic if needed. Has another process decide a change, unless this one does. */
  Optional<JsonNode> elsewhere(Change change) throws IOException;

  /** Appends one batch, and returns when it is committed. Offsets and epochs are ignored. */
  interface Appender {
    void append(List<Entry> batch) throws IOException;
  }

  /**
   * Returns when every earlier append has committed or never will. The appender works in this
   * leader epoch only.
   */
  Appender beginWrite() throws IOException;

  /** Why the topic must not be written, and what to do about it. */
  Optional<String> whyUnsafe() throws IOException;

  /** The same, from the topic's configs. */
  static Optional<String> whyUnsafe(UnaryOperator<String> configs) {
    return configs.apply("cleanup.policy").contains("delete")
            && Stream.of("retention.ms", "retention.bytes")
                .anyMatch(limit -> !configs.apply(limit).equals("-1"))
        ? Optional.of(
            "retention would delete schemas from its topic. Set the topic's cleanup.policy to compact.")
        : Optional.empty();
  }

  /** The consumer groups in which the instances of another registry elect their leader. */
  List<String> groupsOfRegistries() throws IOException;

  /** The configs of a new topic. They are Kafka's own, so that Kafka's controller takes them. */
  static Map<String, String> topicConfigs(int replicas) {
    return Map.of(
        "cleanup.policy",
        "compact",
        "min.insync.replicas",
        replicas > 2 ? "2" : "1",
        "unclean.leader.election.enable",
        "false",
        "flush.messages",
        "1",
        "max.message.bytes",
        Integer.toString(8 << 20));
  }
}
