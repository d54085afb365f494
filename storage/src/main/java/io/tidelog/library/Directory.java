package io.tidelog.library;

import io.tidelog.storage.ids.TopicPartition;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;

/** What {@link LogDirectory} does differently if it is read-only. */
@NullMarked
sealed interface Directory extends Closeable permits WritableDirectory, ReadOnlyDirectory {
  String INTERNAL_PREFIX = "__";

  Optional<Log> find(String name, int partition);

  List<Log> logs();

  Log create(TopicPartition name) throws IOException;

  /** Throws {@link IllegalStateException} if it is read-only. */
  WritableDirectory writable();
}
