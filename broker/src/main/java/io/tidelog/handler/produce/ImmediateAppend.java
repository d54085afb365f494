package io.tidelog.handler.produce;

import io.tidelog.disk.WouldBlockException;
import io.tidelog.protocol.Request;
import java.nio.file.Path;
import org.apache.kafka.common.requests.ProduceRequest;

/** Prepares and appends batches that cannot wait for the end of the loop's round. */
final class ImmediateAppend {
  private ImmediateAppend() {}

  /**
   * A transaction guard needs the partition's lock. If another thread holds that for long, a worker
   * takes the guards. The connection starts no other request meanwhile.
   */
  static void start(AppendQueue.Entry entry, AppendQueue queue) {
    for (PartitionAppend append : entry.appends()) {
      try {
        prepare(entry, append, false);
      } catch (WouldBlockException locked) {
        prepareOnWorker(entry, queue, append.partition().directory().getParent());
        return;
      }
    }
    queue.addAndFlush(entry);
  }

  private static void prepareOnWorker(AppendQueue.Entry entry, AppendQueue queue, Path directory) {
    queue
        .workers()
        .appends(directory)
        .disk()
        .submitAndReturn(
            entry.request(),
            () -> entry.appends().forEach(append -> prepare(entry, append, true)),
            failure -> {
              if (failure == null) {
                queue.addAndFlush(entry);
              } else {
                entry.fail(failure);
              }
            });
  }

  private static void prepare(AppendQueue.Entry entry, PartitionAppend append, boolean mayWait) {
    Request request = entry.request();
    append.prepare(request.body(ProduceRequest.class).acks(), request.version(), mayWait);
  }
}
