package io.tidelog.simulation;

import io.tidelog.tiered.layout.TidelogRemoteStorageManager;
import java.io.InputStream;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** The real storage manager over a {@link SimStore}. The brokers load it as a plugin. */
public final class SimPlugin implements RemoteStorageManager {
  /** The workload of this thread's simulation. */
  static final ThreadLocal<TierWorkload> WORKLOAD = new ThreadLocal<>();

  private final TierWorkload workload = WORKLOAD.get();
  private RemoteStorageManager real;

  @Override
  public void configure(Map<String, ?> configs) {
    Machine machine = workload.sim.machine(Integer.parseInt(configs.get("broker.id").toString()));
    real = new TidelogRemoteStorageManager(workload.store, machine.disks);
  }

  @Override
  public Optional<CustomMetadata> copyLogSegmentData(
      RemoteLogSegmentMetadata segment, LogSegmentData files) throws RemoteStorageException {
    workload.uploading(segment);
    if (workload.flaw == TierFlaw.CONFIRMS_A_FAILED_UPLOAD) {
      try {
        return real.copyLogSegmentData(segment, files);
      } catch (RemoteStorageException hidden) {
        return Optional.empty();
      }
    }
    return real.copyLogSegmentData(segment, files);
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int from)
      throws RemoteStorageException {
    return real.fetchLogSegment(segment, from);
  }

  @Override
  public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int from, int to)
      throws RemoteStorageException {
    return real.fetchLogSegment(segment, from, to);
  }

  @Override
  public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type)
      throws RemoteStorageException {
    return workload.flaw == TierFlaw.FORGETS_ABORTS && type == IndexType.TRANSACTION
        ? InputStream.nullInputStream()
        : real.fetchIndex(segment, type);
  }

  @Override
  public void deleteLogSegmentData(RemoteLogSegmentMetadata segment) throws RemoteStorageException {
    workload.deleting(segment);
    try {
      real.deleteLogSegmentData(segment);
    } catch (RemoteStorageException e) {
      if (workload.flaw != TierFlaw.CONFIRMS_A_FAILED_DELETION) {
        throw e;
      }
    }
  }

  @Override
  public void close() {}
}
