package io.tidelog.library;

import io.tidelog.storage.config.Durability;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.store.ManualScheduler;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.SimClock;
import io.tidelog.testkit.SimDisk;
import io.tidelog.testkit.WatchedSyncs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/** A directory on a simulated disk. Its background work runs when the test says so. */
final class SimLibrary implements AutoCloseable {
  static final Path DATA = Path.of("/data");

  final SimClock clock = new SimClock();
  final List<String> warnings = new CopyOnWriteArrayList<>();
  final List<Path> syncs = new CopyOnWriteArrayList<>();
  volatile Consumer<Path> beforeSync = file -> {};
  SimDisk disk;
  ManualScheduler background;
  LogDirectory directory;

  /** An append that waits for a background sync would block the test's only thread. */
  boolean syncsAtOnce = true;

  SimLibrary(SimDisk disk) {
    this.disk = disk;
  }

  static SimLibrary opened() throws IOException {
    SimLibrary library = new SimLibrary(new SimDisk(1));
    library.open();
    return library;
  }

  LogDirectory open() throws IOException {
    return open(DATA);
  }

  LogDirectory open(Path path) throws IOException {
    background = new ManualScheduler(clock);
    StoreEvents events =
        (kind, message) -> {
          if (kind != StoreEvents.Kind.DELETED) {
            warnings.add(message);
          }
        };
    Surroundings around =
        new Surroundings(
            new WatchedSyncs(
                disk,
                file -> {
                  syncs.add(file);
                  beforeSync.accept(file);
                }),
            clock,
            new SplittableRandom(disk.changes()),
            new Lanes(background),
            events);
    directory = LogDirectory.open(path, Durability.FSYNC, around);
    return directory;
  }

  LogDirectory reopen() throws IOException {
    directory.close();
    return open();
  }

  LogDirectory cutPower(long seed) throws IOException {
    disk = disk.crash(seed);
    return open();
  }

  /** Flips the lowest bit of a byte. */
  void corrupt(String file, long position) throws IOException {
    try (var opened = disk.open(DATA.resolve(file))) {
      ByteBuffer one = ByteBuffer.allocate(1);
      opened.read(one, position);
      opened.write(one.put(0, (byte) (one.get(0) ^ 1)).flip(), position);
    }
  }

  /** The size of the files of a log. */
  long usedBytes(String name) throws IOException {
    Path folder = DATA.resolve(name + "-0");
    long sum = 0;
    for (String file : disk.list(folder)) {
      sum += disk.sizeBytes(folder.resolve(file));
    }
    return sum;
  }

  static List<Long> offsets(Iterable<LogRecord> records) {
    List<Long> offsets = new ArrayList<>();
    records.forEach(record -> offsets.add(record.offset()));
    return offsets;
  }

  @Override
  public void close() throws IOException {
    directory.close();
  }

  private class Lanes implements Scheduler.Driven {
    private final ManualScheduler manual;

    Lanes(ManualScheduler manual) {
      this.manual = manual;
    }

    @Override
    public Scheduler lane(Lane lane) {
      return new Lanes(manual) {
        @Override
        public void execute(Runnable work) {
          if (syncsAtOnce && lane != Lane.CLEANER) {
            work.run();
          } else {
            super.execute(work);
          }
        }
      };
    }

    @Override
    public void execute(Runnable work) {
      manual.execute(work);
    }

    @Override
    public void after(long delayMs, Runnable work) {
      manual.after(delayMs, work);
    }

    @Override
    public void every(long periodMs, Runnable work) {
      manual.every(periodMs, work);
    }

    @Override
    public void close() {
      manual.close();
    }
  }
}
