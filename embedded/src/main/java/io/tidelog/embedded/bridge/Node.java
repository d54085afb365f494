package io.tidelog.embedded.bridge;

import java.util.List;
import java.util.Map;

/**
 * A broker in the isolated class loader, across its restarts. The methods match those of {@code
 * EmbeddedTidelog} and {@code Faults}, and throw only the JDK's exceptions.
 */
public interface Node {
  /** The listener's host and port. */
  String address();

  String clusterId();

  /** The brokers of a cluster by id, from 1; only this one if it is a single broker. */
  default List<Node> members() {
    return List.of(this);
  }

  /** Starts the console if it is not running. */
  String consoleUrl();

  /** Starts the schema registry if it is not running. */
  String schemaRegistryUrl();

  void createTopic(TopicSpec topic);

  void configureGroup(String name, Map<String, String> configs);

  long nowMs();

  void advanceClock(long durationMs);

  /**
   * @param error a name or a numeric code
   */
  void failNext(String api, int count, String error);

  void delayNext(String api, int count, long delayMs);

  void dropNext(String api, int count);

  long pendingFaults();

  void clearFaults();

  void closeConnections();

  void setDiskFull(boolean isFull);

  boolean isRunning();

  void stop();

  void crash();

  void restart();

  /** Stops for good. */
  void close();
}
