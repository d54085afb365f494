package io.tidelog.embedded.bridge;

import java.time.Duration;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** Sends, reads and waits for a test. The methods match those of {@code EmbeddedTidelog}. */
@NullMarked
public interface TestClient {
  RecordData send(
      String topic,
      @Nullable Integer partition,
      @Nullable Long timestampMs,
      byte @Nullable [] key,
      byte @Nullable [] value,
      List<RecordData.Header> headers,
      Duration timeout);

  List<RecordData> records(String topic, Duration timeout);

  List<RecordData> awaitRecords(String topic, int count, Duration timeout);

  List<RecordData> awaitRecords(
      String topic, int count, Predicate<RecordData> condition, Duration timeout);

  void awaitCaughtUp(String group, List<String> topics, Duration timeout);

  void awaitAssignment(String group, int members, Duration timeout);
}
