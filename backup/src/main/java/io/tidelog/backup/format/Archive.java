package io.tidelog.backup.format;

import io.tidelog.config.BackupSettings;
import io.tidelog.disk.Disk;
import io.tidelog.objectstore.Content;
import io.tidelog.objectstore.MissingObjectException;
import io.tidelog.objectstore.ObjectStore;
import io.tidelog.objectstore.StoreSettings;
import io.tidelog.objectstore.StoredObject;
import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;

/**
 * The backup in a store. A point is written after its packs, and only if its number is free, so two
 * writers cannot both continue from one point. Thread-safe.
 */
public final class Archive implements Closeable {
  private static final String POINTS = "_tidelog/backup/points/";
  private static final String PACKS = "_tidelog/backup/packs/";
  private static final String PROGRESS = "_tidelog/backup/progress";
  static final Pattern NAME = Pattern.compile("00[0-9]{18}(-[0-9a-f]+-[0-9]+)?");
  private static final int DIGITS = 20;
  private static final int MAX_PACK_BYTES = 1 << 30;

  private final ObjectStore store;
  private final AtomicLong requests = new AtomicLong();
  private final AtomicLong uploadedBytes = new AtomicLong();
  private volatile boolean isClosed;

  /**
   * The newest readable point, and the points that are listed.
   *
   * @param lastNumber above the point's number if later points are corrupt
   */
  public record Head(Point point, long lastNumber, List<Point.Entry> listed) {}

  public Archive(ObjectStore store) {
    this.store = store;
  }

  /**
   * Does no I/O.
   *
   * @throws IllegalArgumentException if a setting is invalid
   */
  public static Archive of(Map<String, String> settings, Disk disk) {
    return new Archive(StoreSettings.from(settings, BackupSettings.PREFIX).open(disk));
  }

  public String location() {
    return store.location();
  }

  /**
   * Rejects a directory store inside a data directory, which would be lost with it.
   *
   * @throws IllegalArgumentException if it is there
   */
  public void requireOutside(List<Path> dataDirectories) {
    for (Path directory : dataDirectories) {
      if (location().startsWith("file://")
          && Path.of(location().substring("file://".length()))
              .startsWith(directory.toAbsolutePath().normalize())) {
        throw new IllegalArgumentException(
            location() + " is inside the data directory. Back up to another disk.");
      }
    }
  }

  /** See {@link ObjectStore#restrictLike}. */
  public void restrictLike(Collection<Path> sources) {
    store.restrictLike(sources);
  }

  public long requests() {
    return requests.get();
  }

  public long uploadedBytes() {
    return uploadedBytes.get();
  }

  private ObjectStore request() throws IOException {
    if (isClosed) {
      throw new IOException("The backup is closed");
    }
    requests.incrementAndGet();
    return store;
  }

  private static String digits(long number) {
    String text = Long.toString(number);
    return "0".repeat(DIGITS - text.length()) + text;
  }

  /** The name of a pack that no point below this number uses. */
  public static String packName(long point, String process, long count) {
    return digits(point) + "-" + process + "-" + count;
  }

  /** The number in the name of a pack or a point. */
  public static long numberOf(String name) {
    return Long.parseLong(name.substring(0, DIGITS));
  }

  /** Empty if the store has no point. */
  public Optional<Head> head() throws IOException {
    NavigableSet<Long> numbers = pointsFrom(1);
    BadObjectException corrupt = null;
    for (long number : numbers.descendingSet()) {
      try {
        Point point = point(number);
        return Optional.of(
            new Head(point, numbers.last(), listed(point, numbers, corrupt == null)));
      } catch (BadObjectException e) {
        corrupt = e;
      }
    }
    if (corrupt != null) {
      throw corrupt;
    }
    return Optional.empty();
  }

  /** An owner's oldest points expire without a new point that would unlist them. */
  private static List<Point.Entry> listed(Point point, Set<Long> stored, boolean isLast) {
    List<Point.Entry> listed = new ArrayList<>();
    boolean mayHaveExpired = true;
    for (Point.Entry one : point.listed()) {
      boolean isOwn = one.number() >= point.firstOwn();
      if (stored.contains(one.number())) {
        listed.add(one);
        mayHaveExpired &= !isOwn || one.precedesLoss();
      } else if (isLast && !(isOwn && mayHaveExpired)) {
        listed.add(one);
      }
    }
    return List.copyOf(listed);
  }

  public boolean hasPoints() throws IOException {
    return !request().list(POINTS, "", 1).isEmpty();
  }

  /** With one request. It may miss a later point, so a writer must use {@link #pointsFrom}. */
  public boolean seemsNewest(long number) throws IOException {
    List<StoredObject> page = request().list(POINTS, POINTS + digits(number - 1), 2);
    return page.size() == 1 && page.get(0).key().equals(POINTS + digits(number));
  }

  /** The numbers of the stored points, also of those that are not listed. */
  public NavigableSet<Long> pointsFrom(long first) throws IOException {
    NavigableSet<Long> numbers = new TreeSet<>();
    list(POINTS, POINTS + digits(first - 1)).keySet().forEach(name -> numbers.add(numberOf(name)));
    return numbers;
  }

  /** The sizes of all packs, by name. */
  public Map<String, Long> packs() throws IOException {
    return list(PACKS, "");
  }

  private Map<String, Long> list(String prefix, String after) throws IOException {
    Map<String, Long> sizes = new TreeMap<>();
    for (List<StoredObject> page = request().list(prefix, after, ObjectStore.LARGEST_PAGE);
        !page.isEmpty();
        page = request().list(prefix, page.get(page.size() - 1).key(), ObjectStore.LARGEST_PAGE)) {
      for (StoredObject object : page) {
        String name = object.key().substring(prefix.length());
        if (NAME.matcher(name).matches()) {
          sizes.put(name, object.sizeBytes());
        }
      }
    }
    return sizes;
  }

  public Point point(long number) throws IOException {
    String key = POINTS + digits(number);
    Point point = pointAt(key);
    if (point.number() != number) {
      throw bad(key, "holds restore point " + point.number());
    }
    return point;
  }

  /** What a writer had copied for a point that it did not finish. It is never restored. */
  public Optional<Point> progress() throws IOException {
    try {
      return Optional.of(pointAt(PROGRESS));
    } catch (BadObjectException copiedAgain) {
      return Optional.empty();
    }
  }

  public void putProgress(Point unfinished) throws IOException {
    request().put(PROGRESS, Content.of(PointFormat.encode(unfinished)));
  }

  public void deleteProgress() throws IOException {
    request().delete(PROGRESS);
  }

  private Point pointAt(String key) throws IOException {
    byte[] bytes;
    try (InputStream in = get(key, 0, PointFormat.MAX_BYTES)) {
      bytes = in.readAllBytes();
    }
    Point point;
    try {
      point = PointFormat.decode(bytes);
    } catch (IOException | RuntimeException e) {
      throw bad(key, "is corrupt: " + Objects.toString(e.getMessage(), "it ends early"));
    }
    if (point == null) {
      throw new IOException(location() + "/" + key + " was written by a later version of Tidelog");
    }
    return point;
  }

  /** Downloads a run and checks it. */
  public ByteBuffer read(Run run) throws IOException {
    return checked(run, read(run.pack(), run.position(), ByteBuffer.allocate(run.sizeBytes())));
  }

  /** Returns the bytes if they are the run's. */
  public ByteBuffer checked(Run run, ByteBuffer bytes) throws BadObjectException {
    if (!run.matches(bytes)) {
      throw bad(
          PACKS + run.pack(),
          "is corrupt in the %d bytes from position %d".formatted(run.sizeBytes(), run.position()));
    }
    return bytes;
  }

  /**
   * Fills a whole heap buffer from a pack, unchecked. The result is shorter if the pack ends
   * earlier.
   */
  public ByteBuffer read(String pack, int position, ByteBuffer target) throws IOException {
    int sizeBytes = target.capacity();
    try (InputStream in = get(PACKS + pack, position, sizeBytes)) {
      int size = 0;
      // The JDK reads a file through a direct buffer as large as the request.
      for (int count = 1; count > 0; size += count) {
        count =
            in.readNBytes(
                target.array(), target.arrayOffset() + size, Math.min(256 << 10, sizeBytes - size));
      }
      return target.limit(size);
    }
  }

  /** A whole pack, unchecked. */
  public byte[] pack(String name) throws IOException {
    try (InputStream in = get(PACKS + name, 0, MAX_PACK_BYTES)) {
      return in.readAllBytes();
    }
  }

  private InputStream get(String key, long position, long maxBytes) throws IOException {
    try {
      return request().get(key, position, maxBytes);
    } catch (MissingObjectException e) {
      throw bad(key, BadObjectException.MISSING);
    }
  }

  private BadObjectException bad(String key, String problem) {
    return new BadObjectException(location() + "/" + key, problem);
  }

  public void putPack(String name, byte[] bytes, int sizeBytes) throws IOException {
    request().put(PACKS + name, Content.of(bytes, sizeBytes));
    uploadedBytes.addAndGet(sizeBytes);
  }

  /** Returns false if its number is taken. */
  public boolean putPoint(Point point) throws IOException {
    byte[] bytes = PointFormat.encode(point);
    boolean isNew = request().putIfAbsent(POINTS + digits(point.number()), Content.of(bytes));
    uploadedBytes.addAndGet(bytes.length);
    return isNew;
  }

  public void deletePoint(long number) throws IOException {
    request().delete(POINTS + digits(number));
  }

  public void deletePack(String name) throws IOException {
    request().delete(PACKS + name);
  }

  /** Deletes what a crash has left of packs for the points below a number. */
  public void deleteUnfinishedPacks(long number) throws IOException {
    store.deleteUnfinished(PACKS, digits(number));
  }

  @Override
  public void close() throws IOException {
    isClosed = true;
    store.close();
  }
}
