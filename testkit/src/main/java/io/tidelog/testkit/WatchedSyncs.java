package io.tidelog.testkit;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Consumer;

/** Shows a test each sync before it begins, on the calling thread. The test may hold it there. */
public final class WatchedSyncs extends ForwardingDisk {
  private final Consumer<Path> beforeSync;

  public WatchedSyncs(Disk disk, Consumer<Path> beforeSync) {
    super(disk);
    this.beforeSync = beforeSync;
  }

  @Override
  public void syncDirectory(Path directory) throws IOException {
    beforeSync.accept(directory);
    super.syncDirectory(directory);
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return watch(super.create(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return watch(super.open(file));
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return watch(super.openReadOnly(file));
  }

  private DiskFile watch(DiskFile file) {
    return new ForwardingFile(file) {
      @Override
      public void sync() throws IOException {
        beforeSync.accept(path());
        super.sync();
      }
    };
  }
}
