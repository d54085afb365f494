package io.tidelog.log;

import io.tidelog.disk.Internal;

/** The commit status of records that a leader appended. */
@Internal
public enum CommitStatus {
  /** The high watermark passed them in the leader epoch that wrote them. */
  COMMITTED,
  /** The high watermark has not passed them yet. */
  PENDING,
  /** The leader epoch ended first. The next leader may keep them or not. */
  FENCED
}
