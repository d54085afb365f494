package io.tidelog.disk;

import java.lang.reflect.Method;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * Asks Linux what its page cache holds: maps a range without touching it, and lets the JDK call
 * {@code mincore}. Only the API of Java 22 can unmap at once. It is reached by reflection, because
 * the build is for Java 17.
 */
final class PageCache {
  private static final int FIRST_JAVA = 22;

  /** Null if this JVM or system cannot tell. */
  private static final Api API = find();

  private record Api(Method newArena, Method map, Method isLoaded) {}

  private PageCache() {}

  private static Api find() {
    if (Runtime.version().feature() < FIRST_JAVA
        || !"Linux".equals(System.getProperty("os.name"))) {
      return null;
    }
    try {
      Class<?> arena = Class.forName("java.lang.foreign.Arena");
      Method map =
          FileChannel.class.getMethod(
              "map", FileChannel.MapMode.class, long.class, long.class, arena);
      return new Api(arena.getMethod("ofConfined"), map, map.getReturnType().getMethod("isLoaded"));
    } catch (ReflectiveOperationException e) {
      return null;
    }
  }

  static boolean holds(Path path, long position, long sizeBytes) {
    if (API == null) {
      return false;
    }
    // The channel must be read-only: mapping a writable one extends a file that was just truncated.
    try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ);
        AutoCloseable arena = (AutoCloseable) API.newArena.invoke(null)) {
      return (Boolean)
          API.isLoaded.invoke(
              API.map.invoke(file, FileChannel.MapMode.READ_ONLY, position, sizeBytes, arena));
    } catch (Exception unknown) {
      return false;
    }
  }
}
