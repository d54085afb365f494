package io.tidelog.storage.journal;

import io.tidelog.storage.ids.TopicPartition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.NullMarked;

/** What a {@link Journal} needs from a log. No call may wait for a lock of the log. */
@NullMarked
public interface JournaledLog {

  /** The batches of the active segment that follow its durable ones. It may be empty. */
  interface Tail {
    JournalRound.Place place();

    int position();

    int sizeBytes();

    /** Fills a buffer that has {@link #sizeBytes} remaining. */
    void copyTo(ByteBuffer target) throws IOException;

    /** The batches are durable. */
    void acknowledge();
  }

  TopicPartition topicPartition();

  /**
   * Takes what the log has appended so far. Later appends ask for another round.
   *
   * @param listing runs if the tail has batches, and before a barrier of the log can begin
   * @return empty if the log needs its ordinary flush
   */
  Optional<Tail> takeTail(Journal journal, Runnable listing);

  /** Has the log take its ordinary flush in the place of a round. */
  void flushInstead();

  /** Whether the journal has taken batches that the segments have not synced. */
  boolean needsJournal();

  /** The log's ordinary flush. */
  CompletableFuture<Void> flush();
}
