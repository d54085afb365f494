package io.tidelog.testclient;

import io.tidelog.storage.text.Plural;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.NullMarked;

/**
 * Sends, reads and waits for a test. Each call keeps its own state, so calls can run at the same
 * time. A timeout throws an {@link AssertionError} that says what the brokers have seen.
 */
@NullMarked
public final class LocalClient {
  private final RunningBrokers brokers;
  private final InstantSource clock;
  private final Executor whenDelivered;

  /**
   * @param running returns the brokers that run at the moment
   * @param watch sees the requests of all of them
   * @param whenDelivered runs a task when the test has got the records that a call returns
   */
  public LocalClient(
      Supplier<List<LocalBroker>> running,
      MetadataWatch watch,
      InstantSource clock,
      Executor whenDelivered) {
    this.brokers = new RunningBrokers(running, watch);
    this.whenDelivered = whenDelivered;
    this.clock = clock;
  }

  /** Accepts a topic that exists with this partition count. */
  public void createTopic(
      String name, int partitions, Map<String, String> configs, Duration timeout) {
    Wait wait = new Wait("the creation of topic " + name, timeout);
    wait.until(() -> new TopicWriter(brokers, name, wait).create(partitions, configs));
  }

  /** Returns when the record is committed. */
  public StoredRecord send(NewRecord record, Duration timeout) {
    Wait wait = new Wait("a write to topic " + record.topic(), timeout);
    TopicWriter writer = new TopicWriter(brokers, record.topic(), wait);
    return wait.until(() -> writer.write(record, clock.millis()));
  }

  /** The committed records, by partition and then by offset. */
  public List<StoredRecord> records(String topic, Duration timeout) {
    Wait wait = new Wait("the records of topic " + topic, timeout);
    TopicReader reader = new TopicReader(brokers, topic, wait);
    return delivering(
        reader,
        () ->
            wait.until(() -> {
              if (brokers.find(topic).isEmpty()) {
                throw new IllegalArgumentException(brokers.unknownTopic(topic));
              }
              reader.readOn();
              if (reader.isHeld()) {
                requireMarkers(wait);
                reader.readOn();
              }
              return reader.records();
            }));
  }

  private List<StoredRecord> delivering(TopicReader reader, Supplier<List<StoredRecord>> read) {
    List<StoredRecord> records;
    try {
      records = read.get();
    } catch (RuntimeException | Error failure) {
      reader.close(); // At once, so that the other calls can go on.
      throw failure;
    }
    whenDelivered.execute(reader::close);
    return records;
  }

  /** A producer's commit returns before its markers are written, and a test reads at once. */
  private void requireMarkers(Wait wait) throws NotYet, InterruptedException {
    var ending =
        new ListTransactionsRequestData().setStateFilters(List.of("PrepareCommit", "PrepareAbort"));
    for (LocalBroker broker : brokers.all()) {
      var listed =
          wait.result(
              "Listing the transactions",
              broker.send(ending, 0, ListTransactionsResponseData.class));
      if (listed.errorCode() != Errors.NONE.code()) {
        throw new NotYet(Errors.forCode(listed.errorCode()).message());
      } else if (!listed.transactionStates().isEmpty()) {
        throw new NotYet("A transaction has ended, but its markers are not written yet.");
      }
    }
  }

  /** Returns all committed records, once there are enough. */
  public List<StoredRecord> awaitRecords(String topic, int count, Duration timeout) {
    return await(topic, count, "record", any -> true, timeout);
  }

  /** Returns the committed records that match, once there are enough. */
  public List<StoredRecord> awaitRecords(
      String topic, int count, Predicate<StoredRecord> condition, Duration timeout) {
    return await(topic, count, "matching record", condition, timeout);
  }

  private List<StoredRecord> await(
      String topic, int count, String noun, Predicate<StoredRecord> condition, Duration timeout) {
    if (count < 1 || count > TopicReader.MAX_RECORDS) {
      throw new IllegalArgumentException(
          "Invalid record count %d: expected 1 to %d.".formatted(count, TopicReader.MAX_RECORDS));
    }
    Wait wait = new Wait(Plural.grouped(count, noun) + " in topic " + topic, timeout);
    TopicReader reader = new TopicReader(brokers, topic, wait);
    Sightings seen = new Sightings(new BrokerQueries(brokers, wait));

    return delivering(
        reader,
        () ->
            wait.until(
                () -> {
                  reader.readOn();
                  List<StoredRecord> matching = reader.matching(condition);
                  if (matching.size() < count) {
                    throw new NotYet(() -> reader.describe(matching.size()));
                  }
                  return matching;
                },
                () -> seen.ofClients(other -> !other.equals(topic)) + seen.ofGroups()));
  }

  /**
   * Waits until the group has committed past every record of its topics.
   *
   * @param topics it must read these, and no other new topic holds the wait; may be empty
   */
  public void awaitCaughtUp(String group, List<String> topics, Duration timeout) {
    Wait wait = new Wait("group " + group + " to catch up", timeout);
    GroupProbe probe = new GroupProbe(brokers, group, wait);
    wait.until(() -> probe.requireCaughtUp(topics), probe::background);
  }

  /** Waits until the group is stable, and has a position in each partition. */
  public void awaitAssignment(String group, int members, Duration timeout) {
    if (members < 1) {
      throw new IllegalArgumentException(
          "Invalid member count " + members + ": expected 1 or more.");
    }
    Wait wait = new Wait("group " + group + " to get its partitions", timeout);
    GroupProbe probe = new GroupProbe(brokers, group, wait);
    wait.until(() -> probe.requireAssignment(members), probe::background);
  }

  /** What the brokers have seen of the clients and groups, for a test that has failed. */
  public String report() {
    Wait wait = new Wait("the clients and groups", Duration.ZERO);
    Sightings seen = new Sightings(new BrokerQueries(brokers, wait));
    return wait.until(() -> seen.ofClients(_ -> true) + seen.ofGroups()).strip();
  }
}
