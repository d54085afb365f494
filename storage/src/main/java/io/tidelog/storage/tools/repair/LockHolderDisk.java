package io.tidelog.storage.tools.repair;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskLock;
import io.tidelog.disk.ForwardingDisk;
import java.io.IOException;
import java.nio.file.Path;

/**
 * A disk on which the lock that the caller holds appears free. Verification then treats the
 * directory as unused, while no broker can start on it.
 */
final class LockHolderDisk extends ForwardingDisk {
  private final Path held;

  /**
   * @param held the file whose lock the caller holds
   */
  LockHolderDisk(Disk disk, Path held) {
    super(disk);
    this.held = held;
  }

  @Override
  public DiskLock lock(Path file) throws IOException {
    return file.equals(held) ? () -> {} : super.lock(file);
  }
}
