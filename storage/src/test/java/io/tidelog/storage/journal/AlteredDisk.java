package io.tidelog.storage.journal;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;

/** A disk whose subclass replaces the reads, writes or syncs of its files. */
class AlteredDisk extends ForwardingDisk {
  AlteredDisk(Disk disk) {
    super(disk);
  }

  static boolean isJournal(Path file) {
    return JournalFiles.NAMES.contains(file.getFileName().toString());
  }

  static boolean isSegment(Path file) {
    return file.toString().endsWith(".log");
  }

  int read(DiskFile file, ByteBuffer target, long position) throws IOException {
    return file.read(target, position);
  }

  void write(DiskFile file, ByteBuffer source, long position) throws IOException {
    file.write(source, position);
  }

  void sync(DiskFile file) throws IOException {
    file.sync();
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return altered(super.create(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return altered(super.open(file));
  }

  private DiskFile altered(DiskFile file) {
    return new ForwardingFile(file) {
      @Override
      public int read(ByteBuffer target, long position) throws IOException {
        return AlteredDisk.this.read(file, target, position);
      }

      @Override
      public void write(ByteBuffer source, long position) throws IOException {
        AlteredDisk.this.write(file, source, position);
      }

      @Override
      public void sync() throws IOException {
        AlteredDisk.this.sync(file);
      }
    };
  }
}
