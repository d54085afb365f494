package io.tidelog.storage.tools.explain;

import io.tidelog.storage.checkpoint.LossTimes;
import io.tidelog.storage.checkpoint.LostOffsets;
import io.tidelog.storage.checkpoint.MalformedFileException;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.readonly.ReadOnlyPartition;
import java.io.IOException;
import java.time.Instant;
import java.util.Optional;

/**
 * Offsets that a repair recorded as lost.
 *
 * @param range the offsets
 * @param time when the repair recorded them
 * @param isTimeExact false if the repair stored no time, so that {@code time} is only the last
 *     change of {@code lost-offsets-checkpoint}
 */
public record RecordedLoss(OffsetRange range, Instant time, boolean isTimeExact) {

  /** The recorded loss that includes an offset. */
  public static Optional<RecordedLoss> at(ReadOnlyPartition log, long offset) throws IOException {
    Optional<OffsetRange> range;
    try {
      range =
          new LostOffsets(log.files().disk(), log.files().folder())
              .read().stream()
                  .filter(each -> each.start() <= offset && offset < each.end())
                  .findFirst();
    } catch (MalformedFileException reportedByVerify) {
      return Optional.empty();
    }
    if (range.isEmpty()) {
      return Optional.empty();
    }
    Optional<Instant> exact =
        new LossTimes(log.files().disk(), log.files().folder()).timeOf(offset);
    long modifiedMs =
        log.files().disk().modifiedMs(log.files().folder().resolve(LostOffsets.FILE_NAME));
    return Optional.of(
        new RecordedLoss(
            range.get(), exact.orElse(Instant.ofEpochMilli(modifiedMs)), exact.isPresent()));
  }
}
