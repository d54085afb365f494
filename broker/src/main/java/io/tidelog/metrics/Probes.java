package io.tidelog.metrics;

import java.util.Optional;

/**
 * Where the features that start on first use register their state, for metrics, health and the
 * console. Reading starts none of them. Thread-safe.
 */
public final class Probes {
  private volatile ShareProbe shares;
  private volatile RemoteProbe remote;

  private volatile BackupProbe backup;

  public void setBackup(BackupProbe backup) {
    this.backup = backup;
  }

  /** Empty without a backup location. */
  public Optional<BackupProbe> backup() {
    return Optional.ofNullable(backup);
  }

  public void setShares(ShareProbe shares) {
    this.shares = shares;
  }

  public void setRemote(RemoteProbe remote) {
    this.remote = remote;
  }

  /** Empty until a share consumer has come to this broker. */
  public Optional<ShareProbe> shares() {
    return Optional.ofNullable(shares);
  }

  /** Empty without tiered storage. */
  public Optional<RemoteProbe> remote() {
    return Optional.ofNullable(remote);
  }
}
