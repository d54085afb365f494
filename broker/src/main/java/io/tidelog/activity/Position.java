package io.tidelog.activity;

import static io.tidelog.activity.Activity.msBetween;

import org.apache.kafka.common.requests.FetchMetadata;
import org.jspecify.annotations.Nullable;

/** Follows the fetches of one client in one partition. Thread-safe. */
final class Position {
  /** An end that the client learned longer ago says nothing about where it is now. */
  private static final long END_MEMORY_MS = 5_000;

  // Read the fields, the repeats and the skip under the lock of this position.
  long offset;
  long seenNanos;
  boolean hasReachedEnd;

  /** The lowest offset that it has fetched since it connected. */
  @Nullable Long firstOffset;

  /** The fetch session whose later requests cover the partition without naming it. */
  int sessionId = FetchMetadata.INVALID_SESSION_ID;

  /** The end in the last response. No offset reaches it before the first response. */
  private long knownEnd = Long.MAX_VALUE;

  /** The last offset that got records. Every offset is above it before the first records. */
  private long servedOffset = Long.MIN_VALUE;

  private @Nullable Rewind rewind;
  private @Nullable Gap gap;

  private record Rewind(long offset, int count, long firstNanos, long lastNanos) {}

  private record Gap(long offset, long startOffset, long atNanos) {}

  /** A fetch in a session names the partition only if its offset has changed. */
  synchronized void asked(long fetchOffset, int session, long nowNanos) {
    sessionId = session;
    offset = fetchOffset;
    hasReachedEnd = fetchOffset >= knownEnd && msBetween(seenNanos, nowNanos) < END_MEMORY_MS;
    seenNanos = nowNanos;
  }

  synchronized void served(boolean hasRecords, long end, long nowNanos) {
    knownEnd = end;
    seenNanos = nowNanos;
    if (firstOffset == null || offset < firstOffset) {
      firstOffset = offset;
    }
    if (!hasRecords) {
      return;
    }
    if (offset <= servedOffset) {
      rewind =
          rewind != null && rewind.offset == offset
              ? new Rewind(offset, rewind.count + 1, rewind.firstNanos, nowNanos)
              : new Rewind(offset, 1, nowNanos, nowNanos);
    }
    servedOffset = offset;
  }

  synchronized void outOfRange(long startOffset, long nowNanos) {
    if (offset >= 0 && offset < startOffset) {
      gap = new Gap(offset, startOffset, nowNanos);
    }
  }

  synchronized void leftSession() {
    sessionId = FetchMetadata.INVALID_SESSION_ID;
  }

  /** A restarted program may begin at another offset. */
  synchronized void reconnected() {
    firstOffset = null;
  }

  Reader.@Nullable Repeats repeats(long nowNanos) {
    return rewind == null
        ? null
        : new Reader.Repeats(
            rewind.offset,
            rewind.count,
            msBetween(rewind.firstNanos, rewind.lastNanos),
            msBetween(rewind.lastNanos, nowNanos));
  }

  Reader.@Nullable Skip skip(long nowNanos) {
    return gap == null
        ? null
        : new Reader.Skip(gap.offset, gap.startOffset, msBetween(gap.atNanos, nowNanos));
  }
}
