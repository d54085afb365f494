package io.tidelog.bench.machine;

import io.tidelog.testkit.device.SlowDevice;
import java.util.Locale;
import java.util.Optional;

/**
 * A kind of machine. A {@link SlowDevice} serves one request at a time, so {@code slowdisk.c}
 * imitates the volumes that serve many syncs at once. It makes no real sync.
 */
enum Machine {
  CLOUD(Volume.CLOUD),
  SLOW(Volume.SLOW),
  /** Real ext4 on a slow device. It needs root. */
  DEVICE,
  /** A container with a quota of half a processor. Its cgroup needs root. */
  HALF_CORE(Volume.CLOUD),
  /** The JVM sees eight processors, and sizes its collector and the broker's threads for them. */
  LARGE(Volume.CLOUD);

  /** Empty for a real device. */
  final Optional<Volume> volume;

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
    this.volume = Optional.of(volume);
  }

  Machine() {
    this.volume = Optional.empty();
  }

  String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
