package io.tidelog.recovery;

import io.tidelog.checkpoint.LeaderEpochCheckpoint;
import io.tidelog.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.recovery.HeardStart.Ruling;
import io.tidelog.segment.CorruptLogException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * Holds what the checkpoints say of a log against what its folder says, before the log is opened,
 * and tells which numbers are not believed.
 */
final class Hearing {
  private static final String STARTS = Kind.LOG_START.fileName();
  private static final String AGAIN =
      ". If records from there on were deleted, delete them again (kafka-delete-records.sh)";
  private static final String UNDO =
      ". If the records from %d to %d were not deleted, stop, set both to where the log is to"
          + " begin, and take .cut off the names of its segments; none of their files was removed";

  private final Listing listing;
  private final Path folder;
  private final Consumer<String> repairs;

  /**
   * @param repairs told of each number that is not believed
   */
  Hearing(Listing listing, Consumer<String> repairs) {
    this.listing = listing;
    this.folder = listing.folder();
    this.repairs = repairs;
  }

  /**
   * What is known, with a start to go by, and a recovery point.
   *
   * @throws CorruptLogException after a clean stop, if two possible starts contradict each other:
   *     the lower one might show what was deleted, the higher one hide what was not
   */
  KnownState of(KnownState known) throws IOException {
    HeardStart start = StartWitness.hear(listing, known);
    if (start.ruling() == Ruling.CONTRADICTED && known.stop() == KnownState.Stop.CLEAN) {
      throw contradicted(start);
    }
    tell(start);
    return withPossibleRecoveryPoint(known).startingAt(start);
  }

  private CorruptLogException contradicted(HeardStart heard) {
    return new CorruptLogException(
        folder.resolveSibling(STARTS),
        0,
        "found that %s begins at offset %d, expected %d, where %s begins: one of them is damaged. Restore it, or have `tidelog repair --apply` settle on the lower one, and delete again what was deleted (kafka-delete-records.sh)"
            .formatted(
                folder.getFileName(),
                Math.max(heard.saved(), heard.firstLog()),
                heard.epochs(),
                folder.resolve(LeaderEpochCheckpoint.FILE_NAME)));
  }

  private KnownState withPossibleRecoveryPoint(KnownState known) throws IOException {
    if (!known.isOverstated(Math.max(0, known.highWatermark()))) {
      return known;
    }
    HeldBatches held = new HeldBatches(listing);
    if (held.logs().isEmpty() || !known.isOverstated(held.end())) {
      return known;
    }
    repairs.accept(
        "%s ends at offset %d, and %s has %d: so %s is wrong, which says that it was on disk up to %d"
            .formatted(
                folder,
                held.end(),
                Kind.HIGH_WATERMARK.fileName(),
                known.highWatermark(),
                Kind.RECOVERY_POINT.fileName(),
                known.recoveryPoint()));
    return known.durableTo(known.stop() == KnownState.Stop.CLEAN ? held.end() : 0);
  }

  private void tell(HeardStart heard) {
    if (heard.lacksLogs()) {
      repairs.accept(
          "%s begins with offset %d, expected a log with offset %d too: no record from there on to %d can be read. If you have the missing files, stop, put them in place again, and see that the partition's offset in %s is not above them"
              .formatted(
                  folder, heard.firstLog(), heard.missingFrom(), heard.firstLog() - 1, STARTS));
    }
    if (heard.ruling() != Ruling.AGREED) {
      repairs.accept(
          "%s begins at offset %d: %s says %s, its leader-epoch-checkpoint %s%s"
              .formatted(
                  folder,
                  heard.start(),
                  STARTS,
                  heard.saved() > 0 ? Long.toString(heard.saved()) : "nothing",
                  heard.epochs() >= 0 ? Long.toString(heard.epochs()) : "nothing",
                  advice(heard)));
    }
  }

  private static String advice(HeardStart heard) {
    if (heard.deletedBelow() < heard.start()) {
      return UNDO.formatted(heard.deletedBelow(), heard.start() - 1);
    }
    return heard.mayShowDeleted() ? AGAIN : "";
  }
}
