package io.tidelog.storage.tools.verify;

import java.util.Locale;

/**
 * Everything that verification can report. Each {@link #code} is stable and has a row in {@code
 * docs/reference/errors.md}.
 */
public enum FindingKind {
  // Segments
  BATCH_DAMAGED(
      Severity.DAMAGE,
      "a segment has a corrupt range, and the records in it cannot be read",
      "restore the file from a backup, or run tidelog repair to remove the corrupt range"),
  UNSYNCED_DAMAGE(
      Severity.WARNING,
      "a crash lost batches that were not synced yet, and valid batches follow them",
      "the next startup truncates the log there and keeps a copy of the rest; to keep serving the rest, run tidelog repair first"),
  UNSOUND_TAIL(
      Severity.WARNING,
      "the log ends with invalid bytes, and it is unknown whether the shutdown was clean",
      "none after a crash, because the next startup truncates them"),
  TORN_TAIL(
      Severity.NOTE,
      "the last append was interrupted, or is still in progress",
      "none, because the next startup truncates a partial batch"),
  OLD_FORMAT(
      Severity.NOTE,
      "the segment has messages of format 0 or 1 (before Kafka 0.11); only their CRC is checked",
      "to serve them with Tidelog, first copy the topic to a new one with Kafka"),
  LOG_TOO_LARGE(
      Severity.DAMAGE,
      "a segment is larger than 2 GiB, which no broker writes",
      "restore the file from a backup"),
  BASE_OFFSET_WRONG(
      Severity.DAMAGE,
      "a batch's base offset does not fit between the neighbouring batches",
      "run tidelog repair, or restore the file from a backup"),
  OFFSETS_OVERLAP(
      Severity.DAMAGE,
      "the log has the same offsets twice, or its offsets decrease",
      "compare both copies with tidelog dump, and move the wrong segment out of the directory"),
  OFFSETS_MISSING(
      Severity.DAMAGE,
      "offsets are missing that compaction did not remove, so their records are lost",
      "restore the segments from a backup, or run tidelog repair to accept the loss"),
  OFFSETS_GIVEN_UP(
      Severity.NOTE,
      "a repair or the broker recorded these offsets as lost",
      "no further repair; consumers skip these offsets"),
  OFFSET_GAP(
      Severity.NOTE,
      "offsets are missing, which is normal if the topic is compacted; its cleanup policy is unknown",
      "verify the whole data directory to find out"),
  LOG_STRAY(
      Severity.DAMAGE,
      "a segment's offsets lie inside the previous segment, whose records it hides",
      "run tidelog repair, or move the segment out of the directory"),
  LOG_EXCHANGED(
      Severity.DAMAGE,
      "a segment file has the wrong name: it holds the batches of another segment",
      "stop the broker and rename the file after the base offset of its first batch"),
  LOG_MISSING(
      Severity.DAMAGE,
      "a segment's indexes exist, but its .log file is missing",
      "restore the file from a backup, or run tidelog repair to accept the loss"),
  EPOCH_FALLS(
      Severity.DAMAGE,
      "a batch's leader epoch does not fit between the neighbouring batches",
      "run tidelog repair, or restore the file from a backup"),
  HEADER_RULE(
      Severity.WARNING,
      "a batch has a valid CRC, but its header violates the record format",
      "inspect the batch with tidelog dump; its producer violated the record format"),
  HEADER_ODD(
      Severity.NOTE,
      "a batch header has a value that Kafka accepts but clients should not send",
      "none"),
  RECORDS_MALFORMED(
      Severity.DAMAGE,
      "a batch has a valid CRC, but its records cannot be decoded",
      "inspect the batch with tidelog dump; its producer violated the record format"),
  RECORD_RULE(
      Severity.WARNING,
      "a record's offset or timestamp disagrees with its batch header",
      "inspect the batch with tidelog dump; its producer violated the record format"),
  METADATA_SNAPSHOT_DAMAGED(
      Severity.DAMAGE,
      "a KRaft metadata snapshot is corrupt or incomplete",
      "restore the file from a backup, or run tidelog repair; do not delete it and start a broker"),
  METADATA_LOST(
      Severity.DAMAGE,
      "the KRaft metadata log is corrupt or missing; Tidelog will not start, and Kafka may treat partitions as stray",
      "restore the directory from a backup, or run tidelog repair to rebuild it"),
  TOPICS_UNKNOWN(
      Severity.NOTE,
      "the KRaft metadata could not be read, so partitions were not checked against it",
      "none if a broker is running; otherwise see the findings for __cluster_metadata-0"),
  RECORD_CONTENTS(
      Severity.WARNING,
      "a record of an internal topic does not match that topic's schema",
      "use the broker version that wrote it, or restore the file from a backup"),
  NULL_KEY(
      Severity.NOTE,
      "a compacted topic has records without a key, which compaction removes",
      "none"),

  UNREADABLE(
      Severity.DAMAGE,
      "a file cannot be read, so it was not checked",
      "run the command as the file's owner, or check the disk"),

  // Indexes
  INDEX_MISSING(
      Severity.WARNING,
      "an index file is missing",
      "run tidelog repair, or let Tidelog rebuild the index on first use"),
  INDEX_EMPTY(
      Severity.WARNING,
      "an index is empty although its segment is large enough to need entries",
      "none for Tidelog; run tidelog repair before you start Kafka on this directory"),
  INDEX_WRONG(
      Severity.DAMAGE,
      "an offset index entry disagrees with the segment, which can make Kafka lose records",
      "none for Tidelog; run tidelog repair before you start Kafka on this directory"),
  INDEX_VARIANT(
      Severity.NOTE,
      "an index entry points to a later batch or into a batch, as Kafka before 4.0 wrote it",
      "none"),
  INDEX_SPARSE(
      Severity.NOTE,
      "an index has fewer entries than index.interval.bytes implies, which is normal after restarts",
      "none"),
  INDEX_STALE(
      Severity.NOTE,
      "an index is out of date after a crash",
      "none, because the next startup rebuilds it"),
  TIME_INDEX_WRONG(
      Severity.DAMAGE,
      "a time index entry disagrees with the segment, so lookups by timestamp can miss records",
      "none for Tidelog; run tidelog repair before you start Kafka on this directory"),
  TIME_INDEX_INCOMPLETE(
      Severity.WARNING,
      "a time index lacks the segment's largest timestamp, which Kafka uses for retention",
      "none for Tidelog; run tidelog repair before you start Kafka on this directory"),
  TXN_INDEX_WRONG(
      Severity.DAMAGE,
      "a .txnindex disagrees with the abort markers, so read_committed consumers may see aborted records",
      "run tidelog repair; Tidelog also rebuilds the index when a read detects the error"),

  // Producer snapshots, leader epochs, topic ids
  SNAPSHOT_DAMAGED(
      Severity.WARNING,
      "a producer snapshot is corrupt",
      "none, because the next startup deletes it and replays the log"),
  SNAPSHOT_TORN(
      Severity.NOTE,
      "writing a producer snapshot was interrupted, or is still in progress",
      "none, because the next startup deletes it and replays the log"),
  SNAPSHOT_WRONG(
      Severity.WARNING,
      "a producer snapshot disagrees with the log, so a retried batch may be stored twice",
      "run tidelog repair"),
  SNAPSHOT_MISSING(
      Severity.WARNING,
      "there is no producer snapshot after a clean shutdown, so Kafka may store a retried batch twice",
      "run tidelog repair"),
  SNAPSHOT_AHEAD(
      Severity.NOTE,
      "a producer snapshot is past the log end offset",
      "none, because the next startup deletes it"),
  EPOCHS_UNREADABLE(
      Severity.WARNING,
      "leader-epoch-checkpoint is corrupt",
      "none for Tidelog; run tidelog repair before you start Kafka on this directory"),
  EPOCHS_WRONG(
      Severity.WARNING, "leader-epoch-checkpoint disagrees with the batches", "run tidelog repair"),
  EPOCHS_STALE(
      Severity.NOTE,
      "leader-epoch-checkpoint is out of date, which is normal until a clean shutdown",
      "none, because the broker updates it at shutdown or at the next startup"),
  TOPIC_ID_UNREADABLE(
      Severity.DAMAGE,
      "partition.metadata is corrupt, so the partition's topic id is unknown",
      "run tidelog repair, or copy the file from another partition of the topic"),
  TOPIC_ID_MISSING(
      Severity.WARNING,
      "a partition directory has no partition.metadata",
      "run tidelog repair, or copy the file from another partition of the topic"),
  TOPIC_ID_WRONG(
      Severity.DAMAGE,
      "the topic id in partition.metadata differs from the KRaft metadata or the topic's other partitions; Kafka would treat the partition as stray",
      "if the records belong to this topic, copy the file from another of its partitions"),
  TOPIC_UNKNOWN(
      Severity.WARNING,
      "the KRaft metadata has no such partition; Kafka would treat it as stray",
      "none if the topic was deleted; otherwise run tidelog repair to add it again"),

  // Data directories
  IN_USE(
      Severity.NOTE,
      "a broker is using the directory, so files that it is writing are not checked",
      "none"),
  MARKER_ODD(
      Severity.NOTE,
      ".kafka_cleanshutdown has no broker epoch, as in older Kafka versions; it still marks a clean shutdown",
      "none"),
  IDENTITY_UNREADABLE(
      Severity.DAMAGE,
      "meta.properties is corrupt, so the cluster id and node id are unknown",
      "restore the file from a backup"),
  IDENTITY_MISSING(
      Severity.DAMAGE,
      "the directory has partitions but no meta.properties",
      "restore the file from a backup"),
  IDENTITY_WRONG(
      Severity.DAMAGE,
      "meta.properties disagrees with the KRaft metadata or with another directory on the command line",
      "add --replicas if the directories belong to different brokers, or else restore the file from a backup"),
  RECOVERY_POINTS_UNREADABLE(
      Severity.WARNING,
      "recovery-point-offset-checkpoint is corrupt",
      "none, because the next startup recovers all segments"),
  STARTS_UNREADABLE(
      Severity.DAMAGE,
      "log-start-offset-checkpoint is corrupt, so deleted records may reappear",
      "restore the file from a backup, or run tidelog repair"),
  CHECKPOINT_UNREADABLE(
      Severity.WARNING,
      "a checkpoint file is corrupt",
      "run tidelog repair, or delete the file: the broker recreates it"),
  FOLDER_MISSING(
      Severity.DAMAGE,
      "a partition directory is missing, but its topic exists",
      "stop the broker and restore the directory; otherwise the partition continues at its last offset without its records"),
  CHECKPOINT_STRAY(
      Severity.NOTE,
      "a checkpoint lists a partition that is not in this directory",
      "none if the partition was deleted or moved"),
  CHECKPOINT_MISNAMED(
      Severity.WARNING,
      "after a clean shutdown, a checkpoint lists a partition that is not in this directory",
      "check whether the entry is corrupt or the partition directory is missing"),
  CHECKPOINT_LACKS(Severity.NOTE, "a checkpoint has no entry for a partition", "none"),
  END_MISSING(
      Severity.DAMAGE,
      "the log ends before its recovery point, so synced records are lost",
      "stop the broker and restore the partition from a backup, or run tidelog repair to accept the loss and then produce one record to the partition; until the next append, a consumer that reads to the log end offset (kcat -e) keeps waiting"),
  RECOVERY_POINT_BEHIND(
      Severity.NOTE,
      "the recovery point is below the log end offset after a clean shutdown",
      "none, because recovery after a crash only reads more"),
  RECOVERY_POINT_WRONG(
      Severity.WARNING,
      "the recovery point is past the log end offset, and no other file confirms it",
      "none, because the next startup uses the log end offset"),
  START_CONTRADICTED(
      Severity.DAMAGE,
      "log-start-offset-checkpoint and leader-epoch-checkpoint disagree on the log start offset, so the partition is not served",
      "restore the corrupt file, or run tidelog repair to choose the lower offset; deleted records may then reappear"),
  START_STALE(
      Severity.NOTE,
      "the checkpoints disagree on the log start offset after a crash",
      "none, because the next startup logs the offset that it chooses"),
  START_PAST_END(
      Severity.DAMAGE,
      "the log start offset is past the log end offset, so Kafka would delete all records",
      "none for Tidelog; run tidelog repair before you start Kafka on this directory"),
  OFFSET_PAST_END(
      Severity.WARNING,
      "a checkpoint has an offset past the log end offset",
      "none, because the next startup corrects it"),
  OFFSET_PAST_END_AFTER_CRASH(
      Severity.NOTE,
      "after a crash, a checkpoint has an offset past the log end offset",
      "none, because the next startup corrects it"),
  HIGH_WATERMARK_BEHIND(
      Severity.NOTE,
      "the saved high watermark is below the log end offset after a clean shutdown",
      "none, because it advances once the partition has a leader"),
  PARTITION_TWICE(
      Severity.DAMAGE,
      "two data directories hold the same partition",
      "move one copy out of its data directory"),

  // Leftovers
  SWAP_DAMAGED(
      Severity.WARNING,
      "an interrupted compaction left a corrupt .swap segment, with which Kafka would replace the original segments",
      "none for Tidelog; run tidelog repair before you start Kafka on this directory"),
  LEFTOVER(
      Severity.NOTE,
      "an interrupted or delayed operation left this file",
      "none, because the next startup completes the operation or deletes the file"),
  FOLDER_ASIDE(
      Severity.NOTE,
      "a partition directory is marked -delete, -future or -stray",
      "none; inspect a -stray directory before you delete it"),
  CUT_COPY(
      Severity.NOTE,
      "a copy of bytes that were truncated or given up",
      "delete it when you no longer need it"),
  NOT_CHECKED(
      Severity.NOTE,
      "the contents were not checked",
      "none; Kafka's kafka-dump-log.sh can show them"),
  NAME_UNKNOWN(
      Severity.NOTE,
      "Tidelog does not know this file or directory",
      "none, because Tidelog ignores it"),

  // Added later; at the end, so that ordinals stay
  ZOOKEEPER_DIRECTORY(
      Severity.NOTE,
      "a broker in ZooKeeper mode wrote this directory; Tidelog can verify and repair it, but not serve it",
      "to serve it, first migrate the cluster to KRaft with Kafka 3.9; if it is migrated, verify all directories of the broker together"),
  TOPIC_ID_ABSENT(
      Severity.NOTE,
      "a partition has no partition.metadata, which is normal for a broker in ZooKeeper mode",
      "verify the whole data directory to find out which mode wrote it"),
  PENDING_TOPICS_UNREADABLE(
      Severity.DAMAGE,
      "pending-topics is corrupt, so the broker cannot adopt the logs that the library created",
      "restore or correct the file; each log's partition.metadata has its topic id"),
  OPTIONS_UNREADABLE(
      Severity.DAMAGE,
      "log-options is corrupt, so the library and the broker keep every record of this log",
      "open the log with its options in your program, which replaces the file; or delete the file"),
  CURSORS_UNREADABLE(
      Severity.DAMAGE,
      "log-cursors is corrupt, so the library opens no cursor of this log and deletes no read record",
      "restore the file, or delete it and create every cursor again before any of them commits"),
  REPLICAS_DIFFER(
      Severity.DAMAGE,
      "two replicas of a partition have different batches below their high watermarks",
      "this finding does not say which one is wrong, so keep both; resolve their other findings first, then compare them with tidelog dump"),
  REPLICA_INCOMPLETE(
      Severity.DAMAGE,
      "this replica lacks offsets that another replica has",
      "keep the other replica, and start both nodes: this one fetches a missing range again. It does not fetch offsets that were given up; for those, move this partition directory away while its node is stopped, but only if the other replica leads and has no finding"),

  // The remote store
  REMOTE_OBJECT_MISSING(
      Severity.DAMAGE,
      "the remote store lacks an object of a finished segment, so reads of its offsets fail",
      "check that this is the broker's store; restore the object from a backup or an earlier version, or delete the records with tidelog topics delete-records"),
  REMOTE_OBJECT_CORRUPT(
      Severity.DAMAGE,
      "an object of a remote segment differs from what was uploaded",
      "restore the object from a backup or an earlier version, or delete the records with tidelog topics delete-records"),
  REMOTE_UNREADABLE(
      Severity.DAMAGE,
      "a remote segment could not be read",
      "run the command again if the store was unavailable; otherwise restore the segment's objects"),
  REMOTE_OFFSETS_MISSING(
      Severity.DAMAGE,
      "offsets above the log start offset are neither local nor in a finished remote segment",
      "add the data directory of the node that leads __remote_log_metadata, because a replica may be behind; if they stay missing, start the node and run `tidelog cluster relist-remote`"),
  REMOTE_METADATA_INCOMPLETE(
      Severity.DAMAGE,
      "records of __remote_log_metadata are lost or malformed, so its orphans were not looked for",
      "restore that partition from another replica, or start the node and run `tidelog cluster relist-remote`"),
  REMOTE_ORPHAN(
      Severity.WARNING,
      "no metadata lists this object, so no broker reads or deletes it",
      "delete it, but only if no other cluster uses this location and no remote offsets are missing"),
  REMOTE_PENDING(
      Severity.NOTE,
      "the upload or deletion of a remote segment has not finished",
      "none, because a broker finishes it or deletes its objects"),
  REMOTE_NAME_UNKNOWN(
      Severity.NOTE,
      "an object in the remote store is not part of a segment",
      "none, because Tidelog ignores it"),
  REMOTE_NOT_CHECKED(
      Severity.NOTE,
      "a part of the remote store was not checked, or not searched for orphans",
      "in a cluster, pass the data directories of more nodes with --replicas; orphans are found only in the built-in stores"),
  RESTORE_UNFINISHED(
      Severity.DAMAGE,
      "a restore of this directory was interrupted, so partitions and records are missing",
      "repeat `tidelog restore`, which resumes it"),
  SNAPSHOT_UNFINISHED(
      Severity.DAMAGE,
      "the library has not finished this snapshot, so logs and records may be missing",
      "unless it is still being written, delete the directory and take another snapshot"),
  JOURNAL_LEFT(
      Severity.NOTE,
      "a crash left the journal, and the segments have all its records",
      "none for Tidelog; start and stop it, or run tidelog repair, before you start Kafka on this directory"),
  JOURNAL_NOT_REPLAYED(
      Severity.WARNING,
      "after a power cut, only the journal has some acknowledged records; the logs were checked with them",
      "start the broker, or run tidelog repair; do not copy the partitions without the journal"),
  JOURNAL_DAMAGED(
      Severity.DAMAGE,
      "the journal is corrupt, missing, foreign or does not fit a log, so logs may lack their last acknowledged records",
      "if the journal was moved, put it back before the next startup; otherwise start the broker, and health names the logs");

  private final Severity severity;
  private final String meaning;
  private final String advice;

  FindingKind(Severity severity, String meaning, String advice) {
    this.severity = severity;
    this.meaning = meaning;
    this.advice = advice;
  }

  public Severity severity() {
    return severity;
  }

  /** What it means, as a sentence without its full stop. */
  public String meaning() {
    return meaning;
  }

  /** What to do, as a sentence without its full stop. */
  public String advice() {
    return advice;
  }

  /** Its stable code, such as {@code torn-tail}. */
  public String code() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
