package io.tidelog.simulation;

/** The kinds of faults. Each seed has its own selection of them. */
enum Fault {
  LOST_MESSAGES,
  LATE_MESSAGES,
  /** Delays an ISR proposal, and stalls, fences or crashes its new member meanwhile. */
  LATE_PROPOSAL,
  /** A follower loses records, and a fetch that claimed them arrives when it rejoins the ISR. */
  LATE_FETCH,
  /** The whole process stands still. */
  PAUSE,
  /** A broker's fetches do not arrive, but its heartbeats do. */
  STALLED_FETCHES,
  LATE_METADATA,
  ISOLATION,
  CONTROLLER_OUTAGE,
  ELECTION,
  SHUTDOWN,
  KILL,
  /** All brokers at once, often while a follower is behind. */
  KILL_ALL,
  POWER_CUT,
  /** The only replica of a partition loses the end of what it has not flushed. */
  LOST_TAIL,
  /** A bit of the same transaction marker flips in every replica. */
  LOST_MARKER,
  /** Lets damage flip a bit of a base offset or a leader epoch, which no CRC covers. */
  HEADER_DAMAGE,
  REASSIGNMENT,
  DELETE_RECORDS,
  /** Flipped bits, and truncated or missing segments and partition directories. */
  DAMAGE,
  /** Lets damage take the last valid copy of a record, so that an operator must give it up. */
  LAST_COPY_DAMAGE,
  /**
   * All replicas of a partition stop, the leader last. It alone comes back soon, with less than it
   * had.
   */
  LAST_LEADER,
  EMPTY_DISK,
  FAILING_DISK,
  FULL_DISK
}
