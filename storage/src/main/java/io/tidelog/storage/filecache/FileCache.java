package io.tidelog.storage.filecache;

import io.tidelog.disk.DiskFile;
import io.tidelog.disk.FileMap;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReferenceArray;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.IntSupplier;

/**
 * The bounded caches that all segments of a store share: descriptors, pages of index files on the
 * heap, and maps of index files. An index gets only descriptors that no {@code .log} file needs.
 * Thread-safe.
 */
public final class FileCache {
  /** Leaves most of the usual {@code ulimit -n} of 1,024 to the application. */
  public static final int DEFAULT_OPEN_SEGMENTS = 256;

  public static final long DEFAULT_INDEX_BYTES = 16 << 20;

  /** A tool works on one segment at a time, but may have many such caches. */
  private static final int TOOL_OPEN_SEGMENTS = 16;

  private static final long TOOL_INDEX_BYTES = 1 << 20;

  private static final int RELIEF_DESCRIPTORS = 8;

  /** The first keys of pages get this part of the heap: 1 MiB for 512 MiB of indexes. */
  private static final int FIRST_KEYS_DIVISOR = 4;

  /** Closing a map stops every thread briefly, so it takes so many times the reads to evict one. */
  private static final int EVICTION_FACTOR = 128;

  /** There is a spare page, outside the heap, for so many bytes of the cache: from 4 to 64. */
  private static final int BYTES_PER_SPARE_PAGE = 32 << 10;

  /** Where a search found its page of an index. */
  public enum Source {
    MAP,
    CACHE,
    READ
  }

  private final ClockCache descriptors;
  private final ClockCache indexDescriptors;
  private final ClockCache pages;
  private final ClockCache firstKeys;
  private final ClockCache maps;
  private final AtomicReferenceArray<SparePage> sparePages;
  private final int readsBeforeMap;
  private final AtomicBoolean mayMap;
  private final IntSupplier logs;
  private final Consumer<String> failures;
  private final AtomicInteger retained = new AtomicInteger();
  private final LongAdder pageReads = new LongAdder();
  private final LongAdder[] lookups = {new LongAdder(), new LongAdder(), new LongAdder()};

  public FileCache(int maxOpenSegments, long maxIndexBytes) {
    this(maxOpenSegments, maxIndexBytes, MapLimits.DEFAULTS, () -> 1, failure -> {});
  }

  /**
   * @param logs how many logs share the cache
   * @param failures receives a message if a file cannot be mapped
   */
  public FileCache(
      int maxOpenSegments,
      long maxIndexBytes,
      MapLimits mapLimits,
      IntSupplier logs,
      Consumer<String> failures) {
    this.logs = logs;
    this.failures = failures;
    this.descriptors = new ClockCache(maxOpenSegments);
    this.indexDescriptors = new ClockCache(maxOpenSegments);
    this.firstKeys = new ClockCache(maxIndexBytes / FIRST_KEYS_DIVISOR);
    this.pages = new ClockCache(maxIndexBytes - firstKeys.capacity());
    this.sparePages =
        new AtomicReferenceArray<>(
            (int) Math.max(4, Math.min(64, maxIndexBytes / BYTES_PER_SPARE_PAGE)));
    this.maps = new ClockCache(mapLimits.maxMaps());
    this.readsBeforeMap = mapLimits.readsBeforeMap();
    this.mayMap = new AtomicBoolean(mapLimits.maxMaps() > 0);
  }

  /** A small cache for files that are opened outside a store. */
  public static FileCache forTool() {
    return new FileCache(TOOL_OPEN_SEGMENTS, TOOL_INDEX_BYTES);
  }

  public ClockCache descriptors() {
    return descriptors;
  }

  ClockCache indexDescriptors() {
    return indexDescriptors;
  }

  public void addLogDescriptor(Descriptor opened) {
    freeOneDescriptor();
    descriptors.add(opened);
  }

  boolean tryAddIndexDescriptor(Descriptor opened) {
    if (!freeOneDescriptor()) {
      return false;
    }
    indexDescriptors.add(opened);
    return true;
  }

  /** Closes indexes until one descriptor is unused, and returns whether it is. */
  private boolean freeOneDescriptor() {
    long open = descriptors.weight() + indexDescriptors.weight();
    if (open >= descriptors.capacity() && indexDescriptors.weight() > 0) {
      indexDescriptors.shrinkBy(open + 1 - descriptors.capacity());
    }
    return descriptors.hasRoomFor(indexDescriptors.weight() + 1);
  }

  /** Whether the write buffers of both indexes of every log may have this size. */
  boolean allowsIndexBuffer(int bytes) {
    return 2L * bytes * logs.getAsInt() <= pages.capacity() + firstKeys.capacity();
  }

  ClockCache pages() {
    return pages;
  }

  ClockCache firstKeys() {
    return firstKeys;
  }

  /** The spare page for a number that identifies a page. Other pages share it. */
  SparePage sparePage(long page) {
    int slot =
        (int)
            ((page * 0x9E3779B97F4A7C15L >>> Integer.SIZE) * sparePages.length() >>> Integer.SIZE);
    if (sparePages.get(slot) == null) {
      sparePages.compareAndSet(slot, null, new SparePage());
    }
    return sparePages.get(slot);
  }

  public ClockCache maps() {
    return maps;
  }

  /** Whether an index deserves a map after this many of its searches had to read. */
  boolean isMapDue(int reads) {
    return reads >= readsBeforeMap
        && mayMap.get()
        && (maps.hasRoomFor(1) || reads >= readsBeforeMap * EVICTION_FACTOR);
  }

  /**
   * The first failure ends all attempts: a JVM that is out of maps runs a full GC for each. A file
   * that was just truncated does not count.
   */
  Optional<FileMap> tryMap(DiskFile file, int sizeBytes) throws IOException {
    try {
      Optional<FileMap> map = file.mapUntilClosed(sizeBytes);
      if (map.isEmpty()) {
        mayMap.set(false);
      }
      return map;
    } catch (IOException e) {
      if (file.sizeBytes() >= sizeBytes && mayMap.getAndSet(false)) {
        failures.accept(
            "%s cannot be memory-mapped: %s. Further indexes are read through the cache, which is slower. Check vm.max_map_count, and that the file system supports mmap"
                .formatted(file.path(), e.getMessage()));
      }
      return Optional.empty();
    }
  }

  void countLookup(Source source) {
    lookups[source.ordinal()].increment();
  }

  void countPageRead() {
    pageReads.increment();
  }

  /**
   * Counts a descriptor that stays open for the readers of a deleted or replaced segment. They get
   * half of the capacity at most, so that stalled clients cannot exhaust the descriptors.
   */
  public boolean tryRetain() {
    if (retained.incrementAndGet() <= Math.max(1, descriptors.capacity() / 2)) {
      return true;
    }
    endRetain();
    return false;
  }

  public void endRetain() {
    retained.decrementAndGet();
  }

  /** Frees a few descriptors for a process that has none left, and returns whether it could. */
  public boolean closeIdleSegments() {
    return indexDescriptors.shrinkBy(RELIEF_DESCRIPTORS)
        || descriptors.shrinkBy(RELIEF_DESCRIPTORS);
  }

  public int openSegments() {
    return (int) descriptors.weight();
  }

  public long segmentOpens() {
    return descriptors.additions();
  }

  public long segmentEvictions() {
    return descriptors.evictions();
  }

  public long indexBytes() {
    return pages.weight() + firstKeys.weight();
  }

  public long indexPageReads() {
    return pageReads.sum();
  }

  public int indexMaps() {
    return (int) maps.weight();
  }

  /** How many searches of an index got their page from this source. */
  public long indexLookups(Source source) {
    return lookups[source.ordinal()].sum();
  }
}
