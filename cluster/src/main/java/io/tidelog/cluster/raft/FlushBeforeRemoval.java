package io.tidelog.cluster.raft;

import java.util.NoSuchElementException;
import java.util.OptionalLong;
import org.apache.kafka.common.metadata.RemoveTopicRecord;
import org.apache.kafka.image.loader.MetadataLoader;
import org.apache.kafka.raft.Batch;
import org.apache.kafka.raft.BatchReader;
import org.apache.kafka.raft.LeaderAndEpoch;
import org.apache.kafka.raft.RaftClient;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.snapshot.SnapshotReader;

/**
 * Makes the loader start a new delta at each batch that removes a topic. Kafka's delta clears the
 * configs of a removed topic only if its base image has some, so a topic that is configured and
 * removed in one delta would leave its configs to the next topic of that name.
 */
final class FlushBeforeRemoval implements RaftClient.Listener<ApiMessageAndVersion> {
  private final MetadataLoader loader;

  FlushBeforeRemoval(MetadataLoader loader) {
    this.loader = loader;
  }

  @Override
  public void handleCommit(BatchReader<ApiMessageAndVersion> reader) {
    loader.handleCommit(new Slice(reader, null));
  }

  @Override
  public void handleLoadSnapshot(SnapshotReader<ApiMessageAndVersion> reader) {
    loader.handleLoadSnapshot(reader);
  }

  @Override
  public void handleLoadBootstrap(SnapshotReader<ApiMessageAndVersion> reader) {
    loader.handleLoadBootstrap(reader);
  }

  @Override
  public void handleLeaderChange(LeaderAndEpoch leader) {
    loader.handleLeaderChange(leader);
  }

  @Override
  public void beginShutdown() {
    loader.beginShutdown();
  }

  /** The batches before the next removal. The loader applies its delta, then closes the slice. */
  private final class Slice implements BatchReader<ApiMessageAndVersion> {
    private final BatchReader<ApiMessageAndVersion> reader;
    private final long baseOffset;
    private Batch<ApiMessageAndVersion> ahead;
    private boolean isStarted;
    private boolean isCut;

    /** Starts with {@code first}, if the previous slice has already taken it from the reader. */
    Slice(BatchReader<ApiMessageAndVersion> reader, Batch<ApiMessageAndVersion> first) {
      this.reader = reader;
      this.baseOffset = first == null ? reader.baseOffset() : first.baseOffset();
      this.ahead = first;
    }

    @Override
    public boolean hasNext() {
      if (ahead == null && reader.hasNext()) {
        ahead = reader.next();
        isCut =
            isStarted
                && ahead.records().stream()
                    .anyMatch(record -> record.message() instanceof RemoveTopicRecord);
      }
      return ahead != null && !isCut;
    }

    @Override
    public Batch<ApiMessageAndVersion> next() {
      if (!hasNext()) {
        throw new NoSuchElementException();
      }
      Batch<ApiMessageAndVersion> batch = ahead;
      ahead = null;
      isStarted = true;
      return batch;
    }

    @Override
    public long baseOffset() {
      return baseOffset;
    }

    @Override
    public OptionalLong lastOffset() {
      return OptionalLong.empty();
    }

    /** Raft sends no later batch until the reader is closed, so nothing overtakes the rest. */
    @Override
    public void close() {
      if (isCut) {
        loader.handleCommit(new Slice(reader, ahead));
      } else {
        reader.close();
      }
    }
  }
}
