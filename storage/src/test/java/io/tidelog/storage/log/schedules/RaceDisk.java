package io.tidelog.storage.log.schedules;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A disk that can plant a race in a correct log. Steps that do not overlap never notice it. */
public final class RaceDisk extends ForwardingDisk {
  public enum Race {
    NONE,
    /** A batch reaches its file only at the end of the step, after its view is published. */
    PUBLISHED_BEFORE_WRITTEN,
    /** Renaming a segment closes it, even if a reader has pinned it. */
    CLOSED_UNDER_READER
  }

  private record Write(DiskFile file, ByteBuffer bytes, long position, Thread writer) {}

  private final List<DiskFile> segments = new ArrayList<>();
  private final List<Write> delayed = new ArrayList<>();
  private Race race = Race.NONE;

  public RaceDisk(Disk disk) {
    super(disk);
  }

  public void plant(Race planted) {
    race = planted;
  }

  @Override
  public DiskFile create(Path path) throws IOException {
    DiskFile file = super.create(path);
    if (!path.toString().endsWith(".log")) {
      return file;
    }
    segments.add(file);
    return new SegmentFile(file);
  }

  @Override
  public void rename(Path from, Path to) throws IOException {
    super.rename(from, to);
    for (DiskFile segment : segments) {
      if (race == Race.CLOSED_UNDER_READER && segment.path().equals(from)) {
        segment.close();
      }
    }
  }

  public void endStep() throws IOException {
    while (!delayed.isEmpty() && delayed.get(0).writer == Thread.currentThread()) {
      Write write = delayed.remove(0);
      write.file.write(write.bytes, write.position);
    }
  }

  private final class SegmentFile extends ForwardingFile {
    private final DiskFile file;

    SegmentFile(DiskFile file) {
      super(file);
      this.file = file;
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      if (race == Race.PUBLISHED_BEFORE_WRITTEN) {
        ByteBuffer copy = ByteBuffer.allocate(source.remaining()).put(source).flip();
        delayed.add(new Write(file, copy, position, Thread.currentThread()));
      } else {
        file.write(source, position);
      }
    }
  }
}
