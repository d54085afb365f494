package io.tidelog.bench.machine;

import io.tidelog.testkit.device.SlowDevice;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;

/** A {@link SlowDevice} for the data directory of each node. Close the nodes first. */
@NullMarked
public final class Devices implements Closeable {
  private final List<SlowDevice> all = new ArrayList<>();

  /** Mounts them where {@link Brokers#start} puts the data of this many nodes. */
  public Devices(Path directory, int nodes, SlowDevice.Speed speed) throws IOException {
    try {
      for (int id = 1; id <= nodes; id++) {
        Path node = nodes == 1 ? directory : directory.resolve("node-" + id);
        all.add(new SlowDevice(node.resolve("data"), speed));
      }
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  SlowDevice of(int node) {
    return all.get(node - 1);
  }

  long writtenBytes() {
    return all.stream().mapToLong(SlowDevice::writtenBytes).sum();
  }

  @Override
  public void close() throws IOException {
    for (SlowDevice device : all) {
      device.close();
    }
  }
}
