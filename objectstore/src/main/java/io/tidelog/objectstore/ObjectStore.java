package io.tidelog.objectstore;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;

/**
 * Objects by key. A key is relative to the store's location, and "/" separates its parts. All calls
 * block. A call that fails may still have taken effect. Thread-safe.
 */
public interface ObjectStore extends Closeable {
  /** The limit for a full listing, because a directory is read whole for each page. */
  int LARGEST_PAGE = Integer.MAX_VALUE;

  /** Such as {@code s3://bucket/prefix}, without a final slash. It holds no secret. */
  String location();

  /** Creates or replaces an object, atomically and durably. */
  void put(String key, Content content) throws IOException;

  /**
   * Like {@link #put}, but returns false if the object exists. It may be the caller's own, from an
   * attempt whose response was lost.
   */
  boolean putIfAbsent(String key, Content content) throws IOException;

  /**
   * Opens a range of an object. The stream is shorter if the object ends earlier.
   *
   * @throws MissingObjectException if the store works, but has no such object
   */
  InputStream get(String key, long position, long maxBytes) throws IOException;

  /**
   * Lists up to {@code limit} objects whose keys start with the prefix, in the order of their keys.
   * Only an empty result marks the end.
   *
   * @param afterKey the last key of the previous page, or ""
   */
  List<StoredObject> list(String prefix, String afterKey, int limit) throws IOException;

  /** All objects whose keys start with the prefix. */
  default List<StoredObject> listAll(String prefix) throws IOException {
    List<StoredObject> all = new ArrayList<>();
    for (List<StoredObject> page = list(prefix, "", LARGEST_PAGE);
        !page.isEmpty();
        page = list(prefix, page.get(page.size() - 1).key(), LARGEST_PAGE)) {
      all.addAll(page);
    }
    return all;
  }

  /** Deletes an object if it exists, and whatever an interrupted put of it left. */
  void delete(String key) throws IOException;

  /** Deletes what interrupted puts left in a directory, for the names that sort before one. */
  default void deleteUnfinished(String directory, String beforeName) throws IOException {}

  /**
   * Closes the objects that are put from now on to the users of this machine who cannot read their
   * source. It does no I/O, and has no effect on a store that has a login.
   *
   * @param sources directories; if there are none, the source is unknown and counts as private
   */
  default void restrictLike(Collection<Path> sources) {}

  /** Makes one cheap request. A failure has the store's own message. */
  void check() throws IOException;

  @Override
  default void close() throws IOException {}
}
