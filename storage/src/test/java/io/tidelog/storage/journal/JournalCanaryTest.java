package io.tidelog.storage.journal;

import static io.tidelog.storage.journal.JournalRound.BLOCK_BYTES;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.storage.journal.Node.Role;
import io.tidelog.storage.journal.Script.Part;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Each test breaks one invariant of the journal with a flawed disk, and its check must fail. */
@Tag("simulated")
class JournalCanaryTest {
  private static final Role ROLE = Role.SINGLE_NODE;

  @Test
  void an_acknowledgement_before_the_sync_of_its_round_is_found() {
    requireFound(
        Ledger.LOST, () -> cutAfterEachStep(disk -> new Unsynced(disk, AlteredDisk::isJournal)));
  }

  /** Nothing but the end of a lap syncs that log once its entries are in the journal. */
  @Test
  void a_file_that_is_reused_before_its_segments_are_synced_is_found() {
    int[] syncs = {0};
    Predicate<Path> isLap =
        file -> AlteredDisk.isSegment(file) && file.toString().contains("events") && ++syncs[0] > 2;

    requireFound(
        Ledger.LOST,
        () -> cutAfterEachStep(disk -> new Unsynced(disk, isLap), Part.LAPS_AND_ROLLS));
  }

  @Test
  void a_write_that_reaches_an_acknowledged_round_is_found() {
    requireFound(
        WriteOnce.BROKEN, () -> cutAfterEachStep(disk -> new Rewriting(new WriteOnce(disk))));
    requireFound(
        Ledger.LOST,
        () ->
            JournalCrashTest.sweep(ROLE, Rewriting::new)
                .seeds(1)
                .sample(Sample.ALL)
                .afterEachCut(JournalCrashTest::check));
  }

  @Test
  void a_replay_that_ends_the_journal_before_it_has_synced_is_found() throws IOException {
    SimDisk disk = JournalCrashTest.prepared(ROLE, 1);
    Script script = new Script(disk, ROLE);
    script.afterEachStep(() -> {
      SimDisk image = disk.worstCrashImage();
      new Node(new Unsynced(image, AlteredDisk::isSegment), ROLE);
      script.ledger.check(image.worstCrashImage());
    });

    requireFound(Ledger.LOST, script::run);
  }

  @Test
  void a_replay_that_skips_equal_bytes_is_found() {
    requireFound(
        Ledger.LOST, () -> JournalFailureTest.restartAfterFailedSync(SkipsEqualBytes::new));
  }

  @Test
  void a_truncation_without_its_voiding_is_found() {
    requireFound(Ledger.REVIVED, () -> cutAfterEachStep(WithoutVoidings::new, Part.TRUNCATION));
  }

  /** The old entries would leave a hole in the new log, so the replay rejects them. */
  @Test
  void a_new_log_whose_name_is_not_voided_is_found() {
    requireFound(Ledger.DOUBTED, () -> cutAfterEachStep(WithoutVoidings::new, Part.RECREATION));
  }

  @Test
  void a_failed_sync_of_the_journal_that_is_repeated_is_found() {
    requireFound(
        Ledger.LOST,
        () ->
            JournalFailureTest.failSyncOfJournal(
                disk -> new Retrying(disk, AlteredDisk::isJournal)));
  }

  @Test
  void a_failed_sync_of_a_segment_that_frees_the_journal_is_found() {
    requireFound(
        Ledger.LOST,
        () ->
            JournalFailureTest.failSyncOfSegment(
                disk -> new Retrying(disk, AlteredDisk::isSegment)));
  }

  private static void requireFound(String symptom, ThrowingCallable check) {
    assertThatThrownBy(check).isInstanceOf(AssertionError.class).hasStackTraceContaining(symptom);
  }

  private static void cutAfterEachStep(UnaryOperator<Disk> flaw, Part... parts) throws IOException {
    SimDisk disk = JournalCrashTest.prepared(ROLE, 1);
    Script script = new Script(flaw.apply(disk), ROLE);
    script.afterEachStep(() -> script.ledger.check(disk.worstCrashImage())).run(parts);
  }

  /** Reports success for the syncs of some files, and does nothing. */
  private static final class Unsynced extends AlteredDisk {
    private final Predicate<Path> isIgnored;
    private boolean isNewFile;

    Unsynced(Disk disk, Predicate<Path> isIgnored) {
      super(disk);
      this.isIgnored = isIgnored;
    }

    @Override
    void write(DiskFile file, ByteBuffer source, long position) throws IOException {
      isNewFile = isJournal(file.path()) && position == 0;
      file.write(source, position);
    }

    @Override
    void sync(DiskFile file) throws IOException {
      if (isNewFile || !isIgnored.test(file.path())) {
        file.sync();
      }
    }
  }

  /** Erases the previous round for a moment, as a write that shares its block can. */
  private static final class Rewriting extends AlteredDisk {
    Rewriting(Disk disk) {
      super(disk);
    }

    @Override
    void write(DiskFile file, ByteBuffer source, long position) throws IOException {
      if (isJournal(file.path()) && position > BLOCK_BYTES) {
        ByteBuffer previous = ByteBuffer.allocate(BLOCK_BYTES);
        file.read(previous, position - BLOCK_BYTES);
        file.write(ByteBuffer.allocate(BLOCK_BYTES), position - BLOCK_BYTES);
        file.sync();
        file.write(previous.flip(), position - BLOCK_BYTES);
      }
      file.write(source, position);
    }
  }

  private static final class SkipsEqualBytes extends AlteredDisk {
    SkipsEqualBytes(Disk disk) {
      super(disk);
    }

    @Override
    void write(DiskFile file, ByteBuffer source, long position) throws IOException {
      ByteBuffer found = ByteBuffer.allocate(source.remaining());
      file.read(found, position);
      if (!found.flip().equals(source)) {
        file.write(source, position);
      }
    }
  }

  /** Writes an empty round in the place of one that voids. */
  private static final class WithoutVoidings extends AlteredDisk {
    WithoutVoidings(Disk disk) {
      super(disk);
    }

    @Override
    void write(DiskFile file, ByteBuffer source, long position) throws IOException {
      Optional<JournalRound> voiding =
          JournalRound.parse(source.slice())
              .filter(round ->
                  round.entries().stream().anyMatch(JournalRound.Voiding.class::isInstance));
      ByteBuffer empty = ByteBuffer.allocate(BLOCK_BYTES);
      JournalRound.begin(empty);
      file.write(
          voiding.map(round -> JournalRound.finish(empty, round.header())).orElse(source),
          position);
    }
  }

  /** The second sync succeeds, although the first has dropped pages. */
  private static final class Retrying extends AlteredDisk {
    private final Predicate<Path> isRetried;

    Retrying(Disk disk, Predicate<Path> isRetried) {
      super(disk);
      this.isRetried = isRetried;
    }

    @Override
    void sync(DiskFile file) throws IOException {
      try {
        file.sync();
      } catch (IOException e) {
        if (!isRetried.test(file.path())) {
          throw e;
        }
        file.sync();
      }
    }
  }
}
