package io.tidelog.storage.tools.repair;

import io.tidelog.storage.ids.OffsetRange;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * One change that a repair makes. After an interruption, the next repair repeats or completes it.
 *
 * @param kind the type of change
 * @param file the file or partition directory that it changes
 * @param does a description in the imperative, without a full stop
 * @param lost the offsets whose records it gives up; no earlier step of the run lists them
 * @param work makes the change
 */
public record RepairStep(Kind kind, Path file, String does, List<OffsetRange> lost, Work work) {
  private static final String UNKNOWN_LOSS = "; an unknown number of records is lost";

  /** The types of step, in the order in which they run for a partition. */
  public enum Kind {
    /** Writes the records of the journal to their segments, and syncs them. */
    REPLAY_JOURNAL,
    /** Removes the journal, or keeps a damaged one under other names. */
    END_JOURNAL,
    /** Deletes a file that an interrupted operation left. */
    REMOVE_LEFTOVER,
    /** Completes or rolls back an interrupted compaction, as startup does. */
    SETTLE_SWAP,
    /** Renames a segment after the base offset of its first batch. */
    RENAME_LOG,
    /** Corrects batch header fields that the CRC does not cover. */
    MEND_HEADER,
    /** Truncates a segment after its last valid batch. */
    CUT_TAIL,
    /** Removes a corrupt range; the batches after it become a new segment. */
    BRACKET,
    /** Deletes a segment that has no valid batch. */
    REMOVE_LOG,
    /** Rebuilds the metadata log from its readable records. */
    RENEW_METADATA,
    /** Creates an empty segment, so that lost offsets are not reused. */
    GO_ON_AT,
    /** Writes the same log start offset to both checkpoints that hold it. */
    SETTLE_START,
    /** Records the gaps between segments as lost. */
    NOTE_LOSS,
    REBUILD_INDEXES,
    REBUILD_EPOCHS,
    REMOVE_SNAPSHOT,
    REBUILD_ABORTED,
    WRITE_SNAPSHOT,
    RESTORE_TOPIC_ID,
    REWRITE_CHECKPOINT
  }

  /** The change to the files. */
  @FunctionalInterface
  public interface Work {
    /**
     * Makes the change.
     *
     * @param quarantine gets copies of what is removed or replaced
     */
    void run(Quarantine quarantine) throws IOException;
  }

  public RepairStep {
    lost = List.copyOf(lost);
  }

  /** Whether it removes bytes whose offsets no file records, so that {@link #lost} omits them. */
  public boolean hasUnknownLoss() {
    return does.contains(UNKNOWN_LOSS);
  }

  /** Whether it only does what startup does after every crash, so that nothing was damaged. */
  public boolean isOfJournal() {
    return kind == Kind.REPLAY_JOURNAL || kind == Kind.END_JOURNAL;
  }

  RepairStep withUnknownLoss() {
    return new RepairStep(kind, file, does + UNKNOWN_LOSS, lost, work);
  }

  RepairStep withLost(List<OffsetRange> others) {
    return new RepairStep(kind, file, does, others, work);
  }

  static RepairStep of(Kind kind, Path file, String does, Work work) {
    return new RepairStep(kind, file, does, List.of(), work);
  }
}
