package io.tidelog.handler.produce;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.protocol.Request;
import org.apache.kafka.common.requests.ProduceRequest;

/** Prepares and appends batches that cannot wait for the end of the loop's round. */
final class ImmediateAppend {
  private ImmediateAppend() {}

  /**
   * A transaction guard needs the partition's lock. If another thread holds that for long, a worker
   * takes the guards. The connection starts no other request meanwhile.
   */
  static void start(AppendQueue.Entry entry, AppendQueue queue) {
    try {
      prepare(entry, false);
    } catch (WouldBlockException locked) {
      queue
          .workers()
          .disk()
          .submitAndReturn(
              entry.request(),
              () -> prepare(entry, true),
              failure -> {
                if (failure == null) {
                  queue.addAndFlush(entry);
                } else {
                  entry.fail(failure);
                }
              });
      return;
    }
    queue.addAndFlush(entry);
  }

  private static void prepare(AppendQueue.Entry entry, boolean mayWait) {
    Request request = entry.request();
    short acks = request.body(ProduceRequest.class).acks();
    for (PartitionAppend append : entry.appends()) {
      append.prepare(acks, request.version(), mayWait);
    }
  }
}
