package io.tidelog.storage.filecache;

import io.tidelog.disk.DiskFile;
import io.tidelog.disk.FileMap;
import io.tidelog.storage.scan.CorruptLogException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.file.NoSuchFileException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * The descriptor and the memory map of one index file. Both belong to the {@link FileCache}, which
 * may close them at any time. Thread-safe. The invariants:
 *
 * <ol>
 *   <li>Nothing is open beyond what {@link #keep} allows. The owner passes {@link Keep#NOTHING}
 *       before it truncates, renames or deletes the file, and when it closes. A handle that was
 *       being opened meanwhile is not kept, because the name may belong to another file.
 *   <li>A map is read-only, and covers only entries that were written.
 *   <li>No map is closed under a reader; the last reader closes it instead. The JVM would protect
 *       the reader, but Java 25 also interrupts its thread.
 *   <li>No value from a map is used before {@link FileMap#throwPendingFault} has returned.
 * </ol>
 */
@NullMarked
public final class IndexHandles {
  /** What may stay open between two searches. */
  public enum Keep {
    NOTHING,
    DESCRIPTOR,
    DESCRIPTOR_OR_MAP
  }

  private final FileLocation location;
  private volatile Keep keep = Keep.NOTHING;
  private volatile @Nullable Descriptor descriptor;
  private volatile @Nullable Mapped mapped;

  /** The searches that had to read since the last map. A lost update only delays the next map. */
  private int reads;

  IndexHandles(FileLocation location) {
    this.location = location;
  }

  /** Closes what is no longer allowed. */
  synchronized void keep(Keep allowed) {
    keep = allowed;
    Mapped last = mapped;
    if (allowed != Keep.DESCRIPTOR_OR_MAP && last != null && cache().maps().remove(last)) {
      last.free();
    }
    if (allowed == Keep.NOTHING) {
      closeDescriptor();
    }
  }

  private synchronized void closeDescriptor() {
    Descriptor last = descriptor;
    descriptor = null;
    try {
      if (last != null && cache().indexDescriptors().remove(last)) {
        last.release();
      }
    } catch (IOException nothingWasWritten) {
      // The descriptor is free all the same.
    }
  }

  /**
   * Fills a buffer with a page. With a kept descriptor, that is one system call.
   *
   * @param fileBytes how much of the file was written
   * @throws CorruptLogException if the file was truncated or removed
   */
  void read(ByteBuffer page, int position, int fileBytes) throws IOException {
    Descriptor open = descriptor;
    if (open == null || !open.tryAcquire()) {
      readByName(page, position, fileBytes);
      return;
    }
    try {
      read(open.file(), page, position, fileBytes);
    } catch (ClosedChannelException interruptedAfterARename) {
      closeDescriptor();
      readByName(page.position(0), position, fileBytes);
    } finally {
      open.release();
    }
  }

  private void readByName(ByteBuffer page, int position, int fileBytes) throws IOException {
    DiskFile file = open(fileBytes);
    Descriptor opened = new Descriptor(file, nothingWasWritten -> {});
    try {
      if (!offer(opened)) {
        opened.release(); // the cache's reference
      }
      read(file, page, position, fileBytes);
    } finally {
      opened.release();
    }
  }

  private synchronized boolean offer(Descriptor opened) {
    Descriptor known = descriptor;
    boolean isWanted = keep != Keep.NOTHING && (known == null || !known.isOpen());
    if (isWanted && cache().tryAddIndexDescriptor(opened)) {
      descriptor = opened;
      return true;
    }
    return false;
  }

  private void read(DiskFile file, ByteBuffer page, int position, int fileBytes)
      throws IOException {
    file.read(page, position);
    if (page.hasRemaining()) {
      throw truncated(location, Math.min(file.sizeBytes(), position + page.position()), fileBytes);
    }
  }

  private DiskFile open(int fileBytes) throws IOException {
    DiskFile file;
    try {
      file = location.disk().openReadOnly(location.path());
    } catch (NoSuchFileException gone) {
      throw missing(location);
    }
    try {
      requireWritten(location, file, fileBytes);
      return file;
    } catch (IOException e) {
      file.close();
      throw e;
    }
  }

  static void requireWritten(FileLocation location, DiskFile file, long writtenBytes)
      throws IOException {
    long sizeBytes = file.sizeBytes();
    if (sizeBytes < writtenBytes) {
      throw truncated(location, sizeBytes, writtenBytes);
    }
  }

  private static CorruptLogException truncated(FileLocation location, long at, long writtenBytes) {
    return new CorruptLogException(
        location.path(),
        at,
        "the file ends here, but %d bytes were written".formatted(writtenBytes));
  }

  static CorruptLogException missing(FileLocation location) {
    return new CorruptLogException(location.path(), 0, "the file is missing");
  }

  /** The map, which the caller must release. Null unless there is one with this many bytes. */
  @Nullable Mapped acquireMap(int leastBytes) {
    Mapped now = mapped;
    return now != null && now.sizeBytes >= leastBytes && now.tryAcquire() ? now : null;
  }

  boolean isMapped() {
    return mapped != null;
  }

  void countSearchThatRead() {
    reads++;
  }

  /**
   * Maps the file if that is allowed, and if its searches have read enough to pay for it.
   *
   * @throws CorruptLogException if the file was truncated or removed
   */
  void mapIfDue(int fileBytes) throws IOException {
    if (mapped != null || keep != Keep.DESCRIPTOR_OR_MAP || !cache().isMapDue(reads)) {
      return;
    }
    reads = 0;
    try (DiskFile file = open(fileBytes)) {
      Optional<FileMap> map = cache().tryMap(file, fileBytes);
      if (map.isPresent() && !offer(new Mapped(map.get(), fileBytes))) {
        map.get().close();
      }
    }
  }

  private synchronized boolean offer(Mapped fresh) {
    if (keep != Keep.DESCRIPTOR_OR_MAP || mapped != null) {
      return false;
    }
    mapped = fresh; // First, because an eviction clears the field.
    cache().maps().add(fresh);
    closeDescriptor();
    return true;
  }

  private FileCache cache() {
    return location.cache();
  }

  /** The cache has one reference, and each read in progress has another. */
  final class Mapped extends ClockCache.Entry {
    final FileMap map;
    private final AtomicInteger references = new AtomicInteger(1);
    private final int sizeBytes;

    Mapped(FileMap map, int sizeBytes) {
      this.map = map;
      this.sizeBytes = sizeBytes;
    }

    private boolean tryAcquire() {
      for (int now = references.get(); now > 0; now = references.get()) {
        if (references.compareAndSet(now, now + 1)) {
          touch();
          return true;
        }
      }
      return false;
    }

    void release() {
      if (references.decrementAndGet() == 0) {
        map.close();
      }
    }

    @Override
    int weight() {
      return 1;
    }

    @Override
    boolean tryEvict() {
      return true;
    }

    /** It takes no lock, because the thread that evicts holds that of another index. */
    @Override
    void free() {
      mapped = null;
      release();
    }
  }
}
