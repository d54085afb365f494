package io.tidelog.testkit;

import io.tidelog.disk.Disk;
import io.tidelog.disk.DiskFile;
import io.tidelog.disk.ForwardingDisk;
import io.tidelog.disk.ForwardingFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Counts the bytes that are read from and written to another disk. Thread-safe. */
public final class CountingDisk extends ForwardingDisk {
  private static final int FIRST_SAMPLE_BYTES = 4096;

  private volatile Predicate<Path> counts = file -> true;
  private long readBytes;
  private long writtenBytes;
  private long nextSampleBytes = FIRST_SAMPLE_BYTES;
  private Throwable sample = new Throwable("no file");

  /**
   * What an operation has cost.
   *
   * @param sample has the file and the stack of a read in the second half of the bytes
   */
  public record Cost(long readBytes, long writtenBytes, Throwable sample) {
    String reader() {
      return Arrays.stream(sample.getStackTrace())
          .filter(at -> at.getClassName().matches("io\\.tidelog\\.(?!testkit|disk).*"))
          .filter(at -> !at.getMethodName().startsWith("lambda"))
          .map(at -> at.getClassName().replaceAll(".*\\.", "") + "." + at.getMethodName())
          .distinct()
          .collect(Collectors.joining(" < ", sample.getMessage() + ": ", ""));
    }
  }

  public CountingDisk(Disk disk) {
    super(disk);
  }

  /** Ignores the calls that fail this test, which runs on the calling thread. */
  public void countOnly(Predicate<Path> test) {
    counts = test;
  }

  /** Returns the cost since the last call. */
  public synchronized Cost take() {
    Cost cost = new Cost(readBytes, writtenBytes, sample);
    readBytes = 0;
    writtenBytes = 0;
    nextSampleBytes = 1;
    return cost;
  }

  private void count(Path file, long read, long written) {
    if (counts.test(file)) {
      synchronized (this) {
        readBytes += Math.max(0, read);
        writtenBytes += written;
        if (readBytes >= nextSampleBytes) {
          sample = new Throwable(file.toString());
          nextSampleBytes = Math.max(FIRST_SAMPLE_BYTES, 2 * readBytes);
        }
      }
    }
  }

  @Override
  public DiskFile create(Path file) throws IOException {
    return new CountingFile(super.create(file));
  }

  @Override
  public DiskFile open(Path file) throws IOException {
    return new CountingFile(super.open(file));
  }

  @Override
  public DiskFile openReadOnly(Path file) throws IOException {
    return new CountingFile(super.openReadOnly(file));
  }

  @Override
  public DiskFile openUncached(Path file) throws IOException {
    return new CountingFile(super.openUncached(file));
  }

  @Override
  public ByteBuffer readFirst(Path file, int maxBytes) throws IOException {
    ByteBuffer bytes = super.readFirst(file, maxBytes);
    count(file, bytes.remaining(), 0);
    return bytes;
  }

  private final class CountingFile extends ForwardingFile {
    CountingFile(DiskFile file) {
      super(file);
    }

    @Override
    public int read(ByteBuffer target, long position) throws IOException {
      int read = super.read(target, position);
      count(path(), read, 0);
      return read;
    }

    @Override
    public long transferTo(long position, long count, WritableByteChannel target)
        throws IOException {
      // A client that has received these bytes must find them counted.
      synchronized (CountingDisk.this) {
        long sent = super.transferTo(position, count, target);
        count(path(), sent, 0);
        return sent;
      }
    }

    @Override
    public ByteBuffer map(long position, long sizeBytes) throws IOException {
      count(path(), sizeBytes, 0);
      return super.map(position, sizeBytes);
    }

    @Override
    public void write(ByteBuffer source, long position) throws IOException {
      count(path(), 0, source.remaining());
      super.write(source, position);
    }

    @Override
    public void write(ByteBuffer[] sources, long position) throws IOException {
      count(path(), 0, Arrays.stream(sources).mapToLong(ByteBuffer::remaining).sum());
      super.write(sources, position);
    }
  }
}
