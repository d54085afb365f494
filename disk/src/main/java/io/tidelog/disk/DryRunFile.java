package io.tidelog.disk;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * An open file of a {@link DryRunDisk}. Its contents are extents that point into real files or hold
 * written bytes, so splitting a segment of a gigabyte costs no memory.
 */
public final class DryRunFile implements DiskFile {
  private final DryRunDisk disk;
  private final Disk real;
  private final Path path;
  private final Contents contents;
  private final Map<Path, DiskFile> sources = new HashMap<>();

  /**
   * The bytes from {@code start} to {@code end} of a file.
   *
   * @param source the real file that holds them, or null
   * @param written the buffer that holds them, or null; zeros if both are null
   * @param at where they begin in the real file or the buffer
   */
  private record Extent(long start, long end, Path source, ByteBuffer written, long at) {
    Extent clip(long from, long to) {
      long first = Math.max(start, from);
      return new Extent(first, Math.min(end, to), source, written, at + first - start);
    }

    Extent shift(long bytes) {
      return new Extent(start + bytes, end + bytes, source, written, at);
    }
  }

  /** What all open handles of one file share. The extents cover it without gaps. */
  static final class Contents implements DryRunDisk.Entry {
    private final TreeMap<Long, Extent> extents = new TreeMap<>();
    private long modifiedMs;

    static Contents of(Path realFile, long sizeBytes, long modifiedMs) {
      Contents contents = new Contents();
      contents.put(new Extent(0, sizeBytes, realFile, null, 0));
      contents.setModifiedMs(modifiedMs);
      return contents;
    }

    synchronized long sizeBytes() {
      return extents.isEmpty() ? 0 : extents.lastEntry().getValue().end;
    }

    synchronized long modifiedMs() {
      return modifiedMs;
    }

    synchronized void setModifiedMs(long timeMs) {
      modifiedMs = timeMs;
    }

    private synchronized List<Extent> between(long from, long to) {
      List<Extent> parts = new ArrayList<>();
      if (from < Math.min(to, sizeBytes())) {
        extents
            .subMap(extents.floorKey(from), to)
            .values()
            .forEach(extent -> parts.add(extent.clip(from, to)));
      }
      return parts;
    }

    private synchronized void put(Extent extent) {
      if (extent.start == extent.end) {
        return;
      }
      long size = sizeBytes();
      if (size < extent.start) {
        extents.put(size, new Extent(size, extent.start, null, null, 0));
      }
      remove(extent.start, extent.end);
      extents.put(extent.start, extent);
    }

    private synchronized void remove(long from, long to) {
      splitAt(from);
      splitAt(to);
      extents.subMap(from, to).clear();
    }

    private void splitAt(long position) {
      Map.Entry<Long, Extent> before = extents.lowerEntry(position);
      if (before != null && before.getValue().end > position) {
        Extent whole = before.getValue();
        extents.put(whole.start, whole.clip(whole.start, position));
        extents.put(position, whole.clip(position, whole.end));
      }
    }
  }

  DryRunFile(DryRunDisk disk, Disk real, Path path, Contents contents) {
    this.disk = disk;
    this.real = real;
    this.path = path;
    this.contents = contents;
  }

  /** Copies a range of another file to the start of this one, by reference. */
  public void copyFrom(DryRunFile other, long from, long to) {
    other.contents.between(from, to).forEach(extent -> contents.put(extent.shift(-from)));
  }

  @Override
  public Path path() {
    return path;
  }

  @Override
  public long sizeBytes() {
    return contents.sizeBytes();
  }

  @Override
  public int read(ByteBuffer target, long position) throws IOException {
    if (position < 0) {
      throw new IllegalArgumentException("Negative position " + position + " in " + path);
    }
    int first = target.position();
    for (Extent extent : contents.between(position, position + target.remaining())) {
      int length = (int) (extent.end - extent.start);
      ByteBuffer part = target.slice(target.position(), length);
      if (extent.written != null) {
        part.put(extent.written.slice((int) extent.at, length));
      } else if (extent.source == null) {
        part.put(new byte[length]);
      } else if (source(extent.source).read(part, extent.at) < length) {
        throw new EOFException(extent.source + " was truncated while it was being read");
      }
      target.position(target.position() + length);
    }
    return target.position() - first;
  }

  private synchronized DiskFile source(Path file) throws IOException {
    DiskFile source = sources.get(file);
    if (source == null) {
      source = real.openReadOnly(file);
      sources.put(file, source);
    }
    return source;
  }

  @Override
  public void write(ByteBuffer source, long position) throws IOException {
    ByteBuffer copy = ByteBuffer.allocate(source.remaining()).put(source).flip();
    // The replay of a journal writes hundreds of MiB that the files already have.
    if (position + copy.limit() <= sizeBytes() && map(position, copy.limit()).equals(copy)) {
      return;
    }
    disk.countWritten(copy.limit());
    contents.put(new Extent(position, position + copy.limit(), null, copy, 0));
  }

  @Override
  public void write(ByteBuffer[] buffers, long position) throws IOException {
    long at = position;
    for (ByteBuffer buffer : buffers) {
      int length = buffer.remaining();
      write(buffer, at);
      at += length;
    }
  }

  @Override
  public long transferTo(long position, long count, WritableByteChannel target) throws IOException {
    return target.write(map(position, count));
  }

  /** A copy: a repair maps only index entries that are already written. */
  @Override
  public ByteBuffer map(long position, long sizeBytes) throws IOException {
    ByteBuffer copy = ByteBuffer.allocate(Math.toIntExact(sizeBytes));
    read(copy, position);
    return copy.flip();
  }

  @Override
  public void truncate(long sizeBytes) {
    contents.remove(sizeBytes, Long.MAX_VALUE);
  }

  @Override
  public void sync() {}

  @Override
  public synchronized void close() throws IOException {
    for (DiskFile source : sources.values()) {
      source.close();
    }
    sources.clear();
  }
}
