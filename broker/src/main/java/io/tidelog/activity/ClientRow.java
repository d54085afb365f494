package io.tidelog.activity;

import io.tidelog.feature.JsonCall;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client as one node or all nodes have seen it.
 *
 * @param connections those that are open
 * @param idleMs since its last response
 * @param topics by name
 * @param errors the latest different ones of each node
 */
public record ClientRow(
    Caller caller,
    String user,
    String library,
    String version,
    int connections,
    long idleMs,
    List<TopicUse> topics,
    @Nullable Trouble lastError,
    List<Trouble> errors) {
  /** Lists a node's clients. */
  public static final JsonCall<Query, Result> CALL =
      new JsonCall<>("tidelog.clients", Permission.DESCRIBE_CLUSTER, Query.class, Result.class);

  private static final Comparator<ClientRow> ORDER =
      Comparator.<ClientRow, String>comparing(row -> row.caller.clientId())
          .thenComparing(row -> row.caller.host())
          .thenComparing(ClientRow::user);

  /**
   * Selects clients.
   *
   * @param topic only those that have used it or got an error for it; null for all
   */
  public record Query(@Nullable String topic) {}

  /** A node's response. */
  public record Result(List<ClientRow> clients) {}

  /** What a client has done with a topic. A direction that it has not used is null. */
  public record TopicUse(String topic, @Nullable Flow written, @Nullable Flow read) {
    private TopicUse plus(TopicUse other) {
      return new TopicUse(topic, Flow.sum(written, other.written), Flow.sum(read, other.read));
    }
  }

  /**
   * Records in one direction.
   *
   * @param bytes since the client was first listed
   */
  public record Flow(long bytes, long agoMs) {
    public static @Nullable Flow sum(@Nullable Flow one, @Nullable Flow other) {
      if (one == null || other == null) {
        return one == null ? other : one;
      }
      return new Flow(one.bytes + other.bytes, Math.min(one.agoMs, other.agoMs));
    }
  }

  /** Makes one row of those that several nodes have for a client. They are sorted by client id. */
  public static List<ClientRow> merged(List<ClientRow> rows) {
    Map<ClientRow, ClientRow> merged = new TreeMap<>(ORDER);
    rows.forEach(row -> merged.merge(row, row, ClientRow::plus));
    return List.copyOf(merged.values());
  }

  private ClientRow plus(ClientRow other) {
    ClientRow later = idleMs <= other.idleMs ? this : other;
    Map<String, TopicUse> uses = new TreeMap<>();
    Stream.concat(topics.stream(), other.topics.stream())
        .forEach(use -> uses.merge(use.topic, use, TopicUse::plus));
    boolean hasLaterError =
        other.lastError == null
            || (lastError != null && lastError.agoMs() <= other.lastError.agoMs());
    return new ClientRow(
        caller,
        user,
        later.library,
        later.version,
        connections + other.connections,
        later.idleMs,
        new ArrayList<>(uses.values()),
        hasLaterError ? lastError : other.lastError,
        Stream.concat(errors.stream(), other.errors.stream())
            .sorted(Comparator.comparingLong(Trouble::agoMs))
            .toList());
  }

  /** Leaves out the topics and groups that a user may not see. */
  public ClientRow about(Predicate<String> showsTopic, Predicate<String> showsGroup) {
    return new ClientRow(
        caller,
        user,
        library,
        version,
        connections,
        idleMs,
        topics.stream().filter(use -> showsTopic.test(use.topic)).toList(),
        lastError == null ? null : lastError.about(showsTopic, showsGroup),
        errors.stream().map(error -> error.about(showsTopic, showsGroup)).toList());
  }

  public boolean hasRead(String topic) {
    return topics.stream().anyMatch(use -> use.topic.equals(topic) && use.read != null);
  }

  boolean concerns(String topic) {
    return topics.stream().anyMatch(use -> use.topic.equals(topic))
        || (lastError != null && topic.equals(lastError.topic()));
  }
}
