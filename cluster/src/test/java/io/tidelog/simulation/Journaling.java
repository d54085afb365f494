package io.tidelog.simulation;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.journal.JournalCounts;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;

/**
 * The journals of one machine. Their files are so small and their periods so short that they start
 * at the first flushes, lap every few rounds, and end in a pause of the producers.
 */
final class Journaling {
  private final Machine machine;
  private final Events events;

  /** The data directories that had a journal after the last event of this process. */
  private final Set<Path> inUse = new HashSet<>();

  Journaling(Machine machine, Events events) {
    this.machine = machine;
    this.events = events;
  }

  private static SplittableRandom streamOf(long seed) {
    return new SplittableRandom(Long.rotateLeft(seed, 17) + 1);
  }

  static boolean isDrawnBy(long seed) {
    return streamOf(seed).nextInt(8) > 0;
  }

  static Map<String, String> settings(long seed) {
    SplittableRandom random = streamOf(seed).split();
    return Map.of(
        "tidelog.journal.file.bytes",
        random.nextInt(3) > 0 ? "65536" : "262144",
        "log.flush.offset.checkpoint.interval.ms",
        List.of("250", "1000", "4000").get(random.nextInt(3)));
  }

  // ---- What the seeds go through

  void told(String sentence) {
    if (sentence.contains("has restored the last records")) {
      events.count("journal: replay that restored records");
    } else if (sentence.startsWith("The journal") && sentence.contains("has failed")) {
      events.count("journal: failure");
    }
  }

  void afterEvent() {
    for (Path directory : NodeDisks.DATA) {
      if (JournalOnDisk.existsIn(machine.disks, directory)) {
        inUse.add(directory);
      } else if (inUse.remove(directory) && machine.isServing()) {
        events.count("journal: end under a running broker");
      }
    }
  }

  /** Call it once for each process, at its end or at that of the seed. */
  void countProcess() {
    inUse.clear();
    if (machine.components != null) {
      for (JournalCounts counts : machine.components.store().journals().counts().values()) {
        events.count("journal: round", counts.rounds());
        events.count("journal: lap", counts.laps());
        events.count("journal: fallback", counts.fallbacks());
      }
    }
  }

  /** While the broker is down. */
  void countVoidings() {
    for (Path directory : NodeDisks.DATA) {
      events.count("journal: voiding before a crash", read(directory).voided.size());
    }
  }

  private JournalOnDisk read(Path directory) {
    try {
      return new JournalOnDisk(machine.disks, directory);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  // ---- Damage

  /**
   * Deletes a file of a journal, or flips a bit in a round that a later one needs. Returns whether
   * there was a journal with such a round.
   */
  boolean damage() {
    JournalOnDisk journal = read(events.oneOf(NodeDisks.DATA));
    if (journal.rounds.size() < 2) {
      return false;
    }
    JournalOnDisk.Round round =
        events.oneOf(List.copyOf(journal.rounds.headMap(journal.rounds.lastKey()).values()));
    events.count("journal: damage");
    try {
      if (events.percent(40)) {
        machine.note("FAULT: loses " + round.file());
        machine.disks.delete(round.file());
      } else {
        int position = round.position() + events.random.nextInt(44 + round.entries().limit());
        machine.note("FAULT: has a flipped bit at byte " + position + " of " + round.file());
        try (DiskFile file = machine.disks.open(round.file())) {
          ByteBuffer one = ByteBuffer.allocate(1);
          file.read(one, position);
          file.write(ByteBuffer.wrap(new byte[] {(byte) (one.get(0) ^ 1)}), position);
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    machine.disks = machine.disks.next(disk -> disk.restart(events.random.nextLong()));
    return true;
  }
}
