package io.tidelog.coordinator.share;

import io.tidelog.storage.txn.Decisions;

/** The decisions in {@code __share_group_state}. */
public final class ShareStateDecisions {
  /** A key begins with its record type. */
  private static final short SNAPSHOT_TYPE = 0;

  /** A snapshot may initialize or reset a share partition, and nobody repeats that. */
  public static final Decisions SNAPSHOTS =
      Decisions.ofRecords(
          (key, value) -> key.remaining() >= Short.BYTES && key.getShort() == SNAPSHOT_TYPE);

  private ShareStateDecisions() {}
}
