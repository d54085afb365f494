package io.tidelog.config;

/**
 * The tiering configs in effect for a topic. Values that refer to another config are resolved, and
 * -1 means no limit.
 *
 * @param isEnabled remote.storage.enable; false for internal and compacted topics
 * @param isCopyDisabled remote.log.copy.disable
 * @param deletesOnDisable remote.log.delete.on.disable
 * @param copyLagMs a closed segment is uploaded when this or the lag in bytes is reached
 */
public record TierPolicy(
    boolean isEnabled,
    boolean isCopyDisabled,
    boolean deletesOnDisable,
    long retentionMs,
    long retentionBytes,
    long localRetentionMs,
    long localRetentionBytes,
    long copyLagMs,
    long copyLagBytes) {}
