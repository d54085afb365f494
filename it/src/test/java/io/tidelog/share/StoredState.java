package io.tidelog.share;

import java.util.List;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.PartitionResult;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData.StateBatch;
import org.apache.kafka.coordinator.share.PersisterStateBatchCombiner;
import org.apache.kafka.server.share.persister.PersisterStateBatch;

/** What a share coordinator keeps, merged by Kafka's code. */
record StoredState(long start, int finished, List<PersisterStateBatch> batches) {
  StoredState with(long newStart, int newFinished, List<PersisterStateBatch> more) {
    long from = Math.max(start, newStart);
    return new StoredState(
        from,
        newFinished,
        new PersisterStateBatchCombiner(batches, more, from).combineStateBatches());
  }

  /** What a new leader would know of an offset. */
  String at(long offset) {
    for (PersisterStateBatch batch : batches) {
      if (batch.firstOffset() <= offset && offset <= batch.lastOffset()) {
        Range.State state = Range.State.ofStored(batch.deliveryState());
        return state.isFinished() ? "finished" : state + " " + batch.deliveryCount();
      }
    }
    return offset < start ? "finished" : "new";
  }

  boolean hasGap() {
    long next = start;
    for (PersisterStateBatch batch : batches) {
      if (batch.firstOffset() > next) {
        return true;
      }
      next = batch.lastOffset() + 1;
    }
    return false;
  }

  PartitionResult read() {
    return new PartitionResult()
        .setStartOffset(start)
        .setStateBatches(
            batches.stream()
                .map(batch ->
                    new StateBatch()
                        .setFirstOffset(batch.firstOffset())
                        .setLastOffset(batch.lastOffset())
                        .setDeliveryState(batch.deliveryState())
                        .setDeliveryCount(batch.deliveryCount()))
                .toList());
  }
}
