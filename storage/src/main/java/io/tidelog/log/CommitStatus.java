package io.tidelog.log;

/**
 * What became of records that a leader appended.
 *
 * <p>Internal: not part of the released API.
 */
public enum CommitStatus {
  /** The high watermark passed them in the leader epoch that wrote them. */
  COMMITTED,
  /** The high watermark has not passed them yet. */
  PENDING,
  /** The leader epoch ended first. The next leader may keep them or not. */
  FENCED
}
