package io.tidelog.storage.log;

/** The commit status of records that a leader appended. */
public enum CommitStatus {
  /** The high watermark passed them while the replica that wrote them still led. */
  COMMITTED,
  /** The high watermark has not passed them yet. */
  PENDING,
  /** That replica stopped leading first. The next leader may keep them or not. */
  FENCED
}
