package io.tidelog.bench.load;

import io.tidelog.bench.wire.EndOffsets;
import io.tidelog.bench.wire.FetchWork;
import io.tidelog.bench.wire.Payload;
import io.tidelog.bench.wire.Pipeline;
import io.tidelog.bench.wire.ProduceWork;
import io.tidelog.bench.wire.Tally;
import io.tidelog.bench.wire.Topic;
import java.time.Duration;
import java.util.Map;

/**
 * A topic whose first partition was filled with 16 KiB batches, to be read.
 *
 * @param topic the topic
 * @param batchBytes exact size of each batch
 * @param records how many it holds
 */
record Written(Topic topic, int batchBytes, long records) {
  private static final int DEPTH = 16;

  long batches() {
    return records / Payload.KIB_16.records();
  }

  /** Fetches of so many batches each. */
  FetchWork fetches(int batches) {
    FetchWork.Step step =
        new FetchWork.Step(batches * batchBytes, batches * Payload.KIB_16.records());
    return new FetchWork(topic, step, records);
  }

  static Written fill(Serving serving, long bytes) throws Exception {
    return fill(serving, bytes, 1);
  }

  static Written fill(Serving serving, long bytes, int partitions) throws Exception {
    // One segment, because a fetch ends at the end of a segment and would be too short.
    Topic topic =
        serving.shortLivedTopic(partitions, Map.of("segment.bytes", "" + Integer.MAX_VALUE));
    var batch = Payload.KIB_16.batch();
    Pipeline pipeline = new Pipeline(serving.connect(1), ProduceWork.toFirst(topic, batch), DEPTH);
    Tally tally = pipeline.run(Duration.ofMinutes(5), (bytes - 1) / batch.sizeInBytes());
    long records = tally.requests() * Payload.KIB_16.records();
    EndOffsets.requireAdded(topic, 0, records);
    return new Written(topic, batch.sizeInBytes(), records);
  }
}
