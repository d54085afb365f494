package io.tidelog.bench.machine;

import java.util.Locale;

/** A kind of machine. Its disk is imitated by {@code slowdisk.c}, which makes no real sync. */
enum Machine {
  CLOUD(Volume.CLOUD),
  SLOW(Volume.SLOW),
  /** A container with a quota of half a processor. Its cgroup needs root. */
  HALF_CORE(Volume.CLOUD),
  /** The JVM sees eight processors, and sizes its collector and the broker's threads for them. */
  LARGE(Volume.CLOUD);

  final Volume volume;

  enum Volume {
    CLOUD(2_000, 64, 3_000, 125),
    SLOW(20_000, 4, 400, 60);

    final long syncMicros;
    final long concurrentSyncs;
    final long operationsPerSecond;
    final long megabytesPerSecond;

    Volume(long syncMicros, long concurrentSyncs, long operations, long megabytes) {
      this.syncMicros = syncMicros;
      this.concurrentSyncs = concurrentSyncs;
      this.operationsPerSecond = operations;
      this.megabytesPerSecond = megabytes;
    }
  }

  Machine(Volume volume) {
    this.volume = volume;
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
