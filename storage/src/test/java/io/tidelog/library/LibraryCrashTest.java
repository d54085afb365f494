package io.tidelog.library;

import io.tidelog.library.LibraryModel.Kind;
import io.tidelog.library.LibraryModel.Operation;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.Property;
import io.tidelog.testkit.Sample;
import io.tidelog.testkit.SimDisk;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Cursors, size caps and compaction together, against {@link LibraryModel}. */
@Tag("simulated")
class LibraryCrashTest {
  @Test
  void no_record_is_skipped_or_deleted_unasked_whatever_the_operations() {
    Property.<Operation>named("the library agrees with its model")
        .runs(Sample.isLongRun() ? 150 : 75)
        .operations(300, Operation::random)
        .holds(operations -> new LibraryModel(new SimDisk(1)).run(operations));
  }

  /** The numbers are those of {@link LibraryModel#options}. */
  @ParameterizedTest
  @ValueSource(ints = {2 + 8 + 16, 1 + 2 + 4 + 8 + 16, 4 + 8, 1 + 8})
  void a_power_cut_at_any_moment_skips_no_record_and_deletes_none_unasked(int options)
      throws Exception {
    Set<Kind> without =
        EnumSet.of(Kind.POWER_CUT, Kind.KILL, Kind.SNAPSHOT, Kind.OPTIONS, Kind.DELETE_BEFORE);
    SplittableRandom random = new SplittableRandom(options);
    List<Operation> operations = new ArrayList<>(List.of(new Operation(Kind.OPTIONS, options)));
    Stream.generate(() -> Operation.random(random))
        .filter(operation -> !without.contains(operation.kind()))
        .limit(130)
        .forEach(operations::add);
    cutThePower(operations, 2, Sample.oneIn(100));
  }

  @Test
  void a_compacted_log_without_fsync_loses_only_its_last_records() throws Exception {
    List<Operation> operations = new ArrayList<>(List.of(new Operation(Kind.OPTIONS, 4 + 8)));
    new SplittableRandom(1)
        .ints(30, 0, 1 << 20)
        .forEach(number -> operations.add(new Operation(Kind.APPEND, number)));
    cutThePower(operations, 4, Sample.oneIn(4));
  }

  private static void cutThePower(List<Operation> operations, int seeds, Sample sample)
      throws Exception {
    CrashSweep.<LibraryModel>of(
            (disk, acknowledge) -> {
              LibraryModel model = new LibraryModel(disk);
              acknowledge.accept(model);
              model.run(operations);
            })
        .seeds(seeds)
        .sample(sample)
        .afterEachCut((disk, models) -> {
          LibraryModel model = models.get(0).copy();
          model.recover(disk);
          model.close();
        });
  }
}
