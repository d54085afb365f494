package io.tidelog.disk;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.nio.charset.Charset;
import java.nio.file.Path;

/**
 * A few functions of Linux's C library. A function that cannot be linked throws an {@link
 * IOException}.
 */
final class Libc {
  private static final int O_RDONLY_CLOEXEC = 0x80000;

  private Libc() {}

  /** Whether this JVM allows native calls without a warning. */
  static boolean isAllowed() {
    return Libc.class.getModule().isNativeAccessEnabled();
  }

  /** Returns the descriptor. */
  static int openReadOnly(Path path) throws IOException {
    byte[] name = path.toString().getBytes(Charset.forName(System.getProperty("native.encoding")));
    int descriptor;
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment terminated =
          arena.allocate(name.length + 1L).copyFrom(MemorySegment.ofArray(name));
      descriptor = (int) link("open", ADDRESS, JAVA_INT).invokeExact(terminated, O_RDONLY_CLOEXEC);
    } catch (Throwable e) {
      throw new IOException("Cannot call open", e);
    }
    if (descriptor < 0) {
      throw new IOException("Cannot open " + path);
    }
    return descriptor;
  }

  static int syncfs(int descriptor) throws IOException {
    return call("syncfs", descriptor);
  }

  static int fsync(int descriptor) throws IOException {
    return call("fsync", descriptor);
  }

  static void close(int descriptor) throws IOException {
    call("close", descriptor);
  }

  private static int call(String function, int argument) throws IOException {
    try {
      return (int) link(function, JAVA_INT).invokeExact(argument);
    } catch (Throwable e) {
      throw new IOException("Cannot call " + function, e);
    }
  }

  /** Links a function that returns an int. The JDK caches the code for each signature. */
  @SuppressWarnings("restricted") // Callers ask isAllowed first.
  private static MethodHandle link(String function, MemoryLayout... parameters) {
    Linker linker = Linker.nativeLinker();
    return linker.downcallHandle(
        linker.defaultLookup().findOrThrow(function), FunctionDescriptor.of(JAVA_INT, parameters));
  }
}
