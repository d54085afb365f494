package io.tidelog.embedded.isolated;

import io.tidelog.embedded.bridge.RecordData;
import io.tidelog.embedded.bridge.TestClient;
import io.tidelog.testclient.LocalClient;
import io.tidelog.testclient.NewRecord;
import io.tidelog.testclient.StoredRecord;
import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Converts between the records of the two class loaders. */
@NullMarked
record IsolatedClient(LocalClient client) implements TestClient {
  @Override
  public RecordData send(
      String topic,
      @Nullable Integer partition,
      @Nullable Long timestampMs,
      byte @Nullable [] key,
      byte @Nullable [] value,
      List<RecordData.Header> headers,
      Duration timeout) {
    List<StoredRecord.Header> converted =
        headers.stream().map(one -> new StoredRecord.Header(one.key(), one.value())).toList();
    return convert(
        client.send(new NewRecord(topic, partition, timestampMs, key, value, converted), timeout));
  }

  @Override
  public List<RecordData> records(String topic, Duration timeout) {
    return convert(client.records(topic, timeout));
  }

  @Override
  public List<RecordData> awaitRecords(String topic, int count, Duration timeout) {
    return convert(client.awaitRecords(topic, count, timeout));
  }

  @Override
  public List<RecordData> awaitRecords(
      String topic, int count, Predicate<RecordData> condition, Duration timeout) {
    return convert(client.awaitRecords(topic, count, one -> condition.test(convert(one)), timeout));
  }

  @Override
  public void awaitCaughtUp(String group, List<String> topics, Duration timeout) {
    client.awaitCaughtUp(group, topics, timeout);
  }

  @Override
  public void awaitAssignment(String group, int members, Duration timeout) {
    client.awaitAssignment(group, members, timeout);
  }

  private static List<RecordData> convert(List<StoredRecord> records) {
    return records.stream().map(IsolatedClient::convert).toList();
  }

  private static RecordData convert(StoredRecord record) {
    return new RecordData(
        record.topic(),
        record.partition(),
        record.offset(),
        record.timestampMs(),
        record.key(),
        record.value(),
        record.headers().stream()
            .map(one -> new RecordData.Header(one.key(), one.value()))
            .toList());
  }
}
