package io.tidelog.cluster.controller;

import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchSnapshotRequestData;
import org.apache.kafka.common.message.FetchSnapshotResponseData;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.network.TransferableChannel;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.TransferableRecords;

/** Passes the requests of the Raft APIs to the Raft client. */
final class RaftHandlers implements RequestHandler {
  /** The size of the largest metadata batch. A response is copied to the heap. */
  private static final int MAX_FETCH_BYTES = 8 << 20;

  private static final List<ApiKeys> APIS =
      List.of(
          ApiKeys.FETCH,
          ApiKeys.FETCH_SNAPSHOT,
          ApiKeys.VOTE,
          ApiKeys.BEGIN_QUORUM_EPOCH,
          ApiKeys.END_QUORUM_EPOCH,
          ApiKeys.DESCRIBE_QUORUM,
          ApiKeys.ADD_RAFT_VOTER,
          ApiKeys.REMOVE_RAFT_VOTER,
          ApiKeys.UPDATE_RAFT_VOTER);

  private final RaftNode raft;

  private RaftHandlers(RaftNode raft) {
    this.raft = raft;
  }

  static Map<ApiKeys, RequestHandler> of(RaftNode raft) {
    RequestHandler handler = new RaftHandlers(raft);
    Map<ApiKeys, RequestHandler> handlers = new EnumMap<>(ApiKeys.class);
    APIS.forEach(api -> handlers.put(api, handler));
    return handlers;
  }

  @Override
  public void handle(Request request, Responder responder) {
    ApiMessage body = request.body().data();
    if (body instanceof FetchRequestData fetch) {
      fetch.setMaxBytes(bounded(fetch.maxBytes()));
    } else if (body instanceof FetchSnapshotRequestData fetch) {
      fetch.setMaxBytes(bounded(fetch.maxBytes()));
    }
    responder.completeWhenDone(
        raft.handle(
            new ListenerName(request.listenerName()),
            request.correlationId(),
            request.version(),
            body),
        RaftHandlers::withRecordsInHeap);
  }

  /** A negative size would throw on the Raft client's thread, which stops the node. */
  private static int bounded(int maxBytes) {
    return Math.max(0, Math.min(maxBytes, MAX_FETCH_BYTES));
  }

  /** The Raft client returns slices of files that it may truncate or delete later. */
  private static ApiMessage withRecordsInHeap(ApiMessage response) {
    if (response instanceof FetchResponseData fetch) {
      fetch.responses().stream()
          .flatMap(topic -> topic.partitions().stream())
          .forEach(partition -> partition.setRecords(copy(partition.records())));
    } else if (response instanceof FetchSnapshotResponseData snapshot) {
      snapshot.topics().stream()
          .flatMap(topic -> topic.partitions().stream())
          .forEach(partition -> partition.setUnalignedRecords(copy(partition.unalignedRecords())));
    }
    return response;
  }

  private static MemoryRecords copy(BaseRecords records) {
    if (records == null || records.sizeInBytes() == 0) {
      return MemoryRecords.EMPTY;
    }
    ByteBuffer bytes = ByteBuffer.allocate(records.sizeInBytes());
    TransferableChannel sink = new BufferChannel(bytes);
    try {
      while (bytes.hasRemaining()) {
        if (((TransferableRecords) records).writeTo(sink, bytes.position(), bytes.remaining())
            <= 0) {
          throw new EOFException("A file of the metadata log ends before the slice to send");
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return MemoryRecords.readableRecords(bytes.flip());
  }

  /** The only way to read a slice of a snapshot is to let it write itself to a channel. */
  private static final class BufferChannel implements TransferableChannel {
    private final ByteBuffer target;

    BufferChannel(ByteBuffer target) {
      this.target = target;
    }

    @Override
    public long transferFrom(FileChannel file, long position, long count) throws IOException {
      return file.read(target, position); // The buffer ends where the slice ends.
    }

    @Override
    public int write(ByteBuffer source) {
      int bytes = source.remaining();
      target.put(source);
      return bytes;
    }

    @Override
    public long write(ByteBuffer[] sources, int offset, int length) {
      long bytes = 0;
      for (int i = offset; i < offset + length; i++) {
        bytes += write(sources[i]);
      }
      return bytes;
    }

    @Override
    public long write(ByteBuffer[] sources) {
      return write(sources, 0, sources.length);
    }

    @Override
    public boolean hasPendingWrites() {
      return false;
    }

    @Override
    public boolean isOpen() {
      return true;
    }

    @Override
    public void close() {}
  }
}
