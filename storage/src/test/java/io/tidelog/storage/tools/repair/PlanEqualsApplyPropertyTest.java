package io.tidelog.storage.tools.repair;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.disk.DryRunDisk;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.checkpoint.LossTimes;
import io.tidelog.storage.checkpoint.OffsetCheckpoint.Kind;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.store.Lab;
import io.tidelog.testkit.Property;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * On any damaged directory the plan lists the steps that the repair then runs, and the offsets that
 * it calls lost are those that a reader no longer gets.
 */
@Tag("simulated")
class PlanEqualsApplyPropertyTest {
  private static final Path PARTITION = SmallDirectory.DATA.resolve("orders-0");
  private static final Path RECOVERY_POINTS = checkpoint(Kind.RECOVERY_POINT);

  private static SmallDirectory original;
  private static List<Path> segments;
  private static long end;

  private enum Type {
    FLIP_BIT,
    OVERWRITE,
    ZERO,
    TRUNCATE,
    APPEND,
    DELETE_FILE,
    DELETE_SEGMENT,
    CRASH
  }

  /** One fault; {@code at} is reduced to a position in the file, or to a recovery point. */
  private record Damage(Type type, Path file, int at) {
    static Damage random(RandomGenerator random) {
      Type type = Type.values()[random.nextInt(Type.values().length)];
      List<Path> files =
          type == Type.DELETE_SEGMENT || random.nextBoolean()
              ? segments
              : List.copyOf(original.files().keySet());
      return new Damage(type, files.get(random.nextInt(files.size())), random.nextInt(10_000));
    }
  }

  @BeforeAll
  static void make() throws IOException {
    original = SmallDirectory.make(12);
    segments =
        original.files().keySet().stream()
            .filter(file -> file.startsWith(PARTITION) && file.toString().endsWith(".log"))
            .toList();
    end = original.entries().get(original.entries().size() - 1).offset() + 1;
  }

  private static Path checkpoint(Kind kind) {
    return SmallDirectory.DATA.resolve(kind.fileName());
  }

  @Test
  void the_plan_equals_the_repair_and_names_exactly_the_lost_records() {
    int[] lossy = {0};
    Property.<Damage>named("the plan equals the repair")
        .runs(150)
        .operations(5, Damage::random)
        .holds(damage -> lossy[0] += check(damage) ? 1 : 0);
    assertThat(lossy[0]).as("cases in which lost records were compared").isPositive();
  }

  @Test
  void a_missing_first_segment_is_named_although_the_start_checkpoint_is_corrupt()
      throws IOException {
    Damage segment = new Damage(Type.DELETE_SEGMENT, segments.get(0), 0);
    assertThat(check(List.of(segment, new Damage(Type.ZERO, checkpoint(Kind.LOG_START), 10))))
        .isTrue();
  }

  @Test
  void a_corrupt_transaction_index_does_not_stop_the_repair_of_another_segment()
      throws IOException {
    Damage index =
        new Damage(Type.APPEND, SegmentFiles.path(PARTITION, 0, SegmentFiles.TXN_INDEX), 8);
    assertThat(check(List.of(index, new Damage(Type.OVERWRITE, segments.get(1), 241)))).isTrue();
  }

  @Test
  void a_corrupt_batch_length_does_not_stop_the_repair() throws IOException {
    check(List.of(new Damage(Type.OVERWRITE, segments.get(2), 6999)));
  }

  @Test
  void a_wrong_base_offset_before_a_torn_batch_is_corrected() throws IOException {
    Damage torn = new Damage(Type.TRUNCATE, segments.get(1), 165);
    assertThat(check(List.of(torn, new Damage(Type.FLIP_BIT, segments.get(1), 7)))).isTrue();
  }

  /** Returns whether records were lost and compared with the plan. */
  private static boolean check(List<Damage> damage) throws IOException {
    Map<Path, byte[]> files = new HashMap<>(original.files());
    long syncedTo = end;
    for (Damage each : damage) {
      if (each.type == Type.CRASH) {
        syncedTo = each.at % (end + 1);
        crash(files, syncedTo);
      }
    }
    byte[] recoveryPoints = files.get(RECOVERY_POINTS);
    damage.forEach(each -> inflict(each, files));
    try (SimDisk disk = new SimDisk(1, new SimClock())) {
      original.writeTo(disk, files);
      Map<Path, String> before = contents(disk, SmallDirectory.DATA);
      Repair.Plan plan = SmallDirectory.repair(disk).plan();
      assertThat(contents(disk, SmallDirectory.DATA)).isEqualTo(before);

      List<RepairStep> run = new ArrayList<>();
      Repair.Plan left = SmallDirectory.repair(disk).apply(SmallDirectory.QUARANTINE, run::add);

      assertThat(describe(plan.steps())).isEqualTo(describe(run));
      assertThat(plan.beyond()).isEqualTo(left.beyond());
      assertThat(left.steps()).as("after %s", describe(run)).isEmpty();
      boolean isEndRecorded = Arrays.equals(files.get(RECOVERY_POINTS), recoveryPoints);
      return left.isSound() && compareLosses(disk, plan, isEndRecorded ? syncedTo : 0);
    }
  }

  /**
   * @param syncedTo past this offset no file says where the log ended, so no plan can name records
   *     that are missing from its end
   */
  private static boolean compareLosses(SimDisk disk, Repair.Plan plan, long syncedTo)
      throws IOException {
    List<OffsetRange> lost = plan.lostOffsets().getOrDefault(PARTITION, List.of());
    try (Lab lab =
        Lab.open(disk, SmallDirectory.DATA, new SimClock(), SmallDirectory.SETTINGS).harmed()) {
      List<Lab.Entry> readable = Lab.entries(lab.orders(), 4096);
      long unknownFrom = Math.max(syncedTo, lab.orders().view().end());
      List<Long> unreadable = new ArrayList<>();
      List<Long> planned = new ArrayList<>();
      for (Lab.Entry entry : original.entries()) {
        long offset = entry.offset();
        boolean isPlanned = lost.stream().anyMatch(r -> r.start() <= offset && offset < r.end());
        if (isPlanned) {
          planned.add(offset);
        }
        if (!readable.contains(entry) && (isPlanned || offset < unknownFrom)) {
          unreadable.add(offset);
        }
      }
      assertThat(planned).as("%s", describe(plan.steps())).isEqualTo(unreadable);
      return !planned.isEmpty();
    }
  }

  private static void crash(Map<Path, byte[]> files, long recoveryPoint) {
    files.put(SmallDirectory.DATA.resolve(CleanShutdownMarker.FILE_NAME), null);
    byte[] offsets =
        "0\n2\norders 0 %d\norders 1 0\n"
            .formatted(recoveryPoint)
            .getBytes(StandardCharsets.US_ASCII);
    files.put(RECOVERY_POINTS, offsets);
    files.put(checkpoint(Kind.HIGH_WATERMARK), offsets);
  }

  private static void inflict(Damage damage, Map<Path, byte[]> files) {
    byte[] old = files.get(damage.file);
    if (old == null || old.length == 0) {
      return;
    }
    byte[] bytes = old.clone();
    int at = damage.at % bytes.length;
    byte[] noise = new byte[1 + damage.at % 23];
    new SplittableRandom(damage.at).nextBytes(noise);
    switch (damage.type) {
      case FLIP_BIT -> bytes[at] ^= (byte) (1 << (damage.at % 8));
      case OVERWRITE ->
          System.arraycopy(noise, 0, bytes, at, Math.min(noise.length, bytes.length - at));
      case ZERO -> Arrays.fill(bytes, at, bytes.length, (byte) 0);
      case TRUNCATE -> bytes = Arrays.copyOf(bytes, at);
      case APPEND -> {
        bytes = Arrays.copyOf(bytes, old.length + noise.length);
        System.arraycopy(noise, 0, bytes, old.length, noise.length);
      }
      case DELETE_FILE -> bytes = null;
      case DELETE_SEGMENT -> {
        bytes = null;
        for (String suffix : SegmentFiles.DATA_SUFFIXES) {
          files.put(Path.of(damage.file.toString().replace(SegmentFiles.LOG, suffix)), null);
        }
      }
      case CRASH -> {}
    }
    files.put(damage.file, bytes);
  }

  private static List<String> describe(List<RepairStep> steps) {
    return steps.stream()
        .map(step -> "%n%s %s %s %s".formatted(step.kind(), step.file(), step.lost(), step.does()))
        .toList();
  }

  private static Map<Path, String> contents(SimDisk disk, Path directory) throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    for (String name : disk.list(directory)) {
      Path path = directory.resolve(name);
      if (disk.isDirectory(path)) {
        contents.putAll(contents(disk, path));
      } else {
        contents.put(path, HexFormat.of().formatHex(SmallDirectory.bytes(disk, path)));
      }
    }
    return contents;
  }

  @Test
  void a_plan_without_memory_for_indexes_lists_the_same_steps() throws IOException {
    Map<Path, byte[]> files = new HashMap<>(original.files());
    inflict(new Damage(Type.OVERWRITE, segments.get(3), 140), files);
    inflict(new Damage(Type.DELETE_SEGMENT, segments.get(4), 0), files);
    try (SimDisk disk = new SimDisk(1, new SimClock())) {
      original.writeTo(disk, files);
      Repair repair = SmallDirectory.repair(disk);

      Repair.Plan plan = repair.dryRun(new DryRunDisk(disk), 0);

      assertThat(plan.steps()).anyMatch(step -> step.kind() == RepairStep.Kind.REBUILD_INDEXES);
      assertThat(describe(plan.steps())).isEqualTo(describe(repair.plan().steps()));
      assertThat(plan.beyond()).isEmpty();
    }
  }

  @Test
  void the_repair_records_when_it_gave_offsets_up() throws IOException {
    Instant now = Instant.parse("2026-03-01T12:00:00Z");
    try (SimDisk disk = original.diskWith(segments.get(3), new byte[0])) {
      long lost = original.batchesOf(segments.get(3)).get(0).baseOffset();

      SmallDirectory.repair(disk)
          .withClock(InstantSource.fixed(now))
          .apply(SmallDirectory.QUARANTINE, step -> {});

      assertThat(new LossTimes(disk, PARTITION).timeOf(lost)).contains(now);
      assertThat(new LossTimes(disk, PARTITION).timeOf(lost - 1)).isEmpty();
    }
  }
}
