package io.tidelog.disk;

import java.io.IOException;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.Array;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A few functions of Linux's C library. The foreign function API of Java 22 is reached by
 * reflection, because the build is for Java 17. A function that cannot be linked throws an {@link
 * IOException}.
 */
final class Libc {
  private static final int FIRST_JAVA = 22;
  private static final int O_RDONLY_CLOEXEC = 0x80000;

  private Libc() {}

  /** Whether this JVM has the API and allows its use without a warning. */
  static boolean isAllowed() {
    try {
      return Runtime.version().feature() >= FIRST_JAVA
          && (Boolean)
              Module.class.getMethod("isNativeAccessEnabled").invoke(Libc.class.getModule());
    } catch (ReflectiveOperationException e) {
      return false;
    }
  }

  /** Returns the descriptor. */
  static int openReadOnly(Path path) throws IOException {
    byte[] name = path.toString().getBytes(Charset.forName(System.getProperty("native.encoding")));
    ByteBuffer terminated = ByteBuffer.allocateDirect(name.length + 1).put(0, name);
    int descriptor;
    try {
      Object address =
          type("MemorySegment")
              .getMethod("ofBuffer", java.nio.Buffer.class)
              .invoke(null, terminated);
      descriptor = (int) link("open", "ADDRESS", "JAVA_INT").invoke(address, O_RDONLY_CLOEXEC);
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
      return (int) link(function, "JAVA_INT").invokeExact(argument);
    } catch (Throwable e) {
      throw new IOException("Cannot call " + function, e);
    }
  }

  /**
   * Links a function that returns an int. The JDK caches the code for each signature.
   *
   * @param parameters names of constants in {@code ValueLayout}
   */
  private static MethodHandle link(String function, String... parameters)
      throws ReflectiveOperationException {
    Object layouts = Array.newInstance(type("MemoryLayout"), parameters.length);
    for (int i = 0; i < parameters.length; i++) {
      Array.set(layouts, i, layout(parameters[i]));
    }
    Object signature =
        type("FunctionDescriptor")
            .getMethod("of", type("MemoryLayout"), layouts.getClass())
            .invoke(null, layout("JAVA_INT"), layouts);
    Object linker = type("Linker").getMethod("nativeLinker").invoke(null);
    Object library = type("Linker").getMethod("defaultLookup").invoke(linker);
    Optional<?> address =
        (Optional<?>)
            type("SymbolLookup").getMethod("find", String.class).invoke(library, function);
    Object noOptions = Array.newInstance(type("Linker$Option"), 0);
    return (MethodHandle)
        type("Linker")
            .getMethod(
                "downcallHandle",
                type("MemorySegment"),
                type("FunctionDescriptor"),
                noOptions.getClass())
            .invoke(linker, address.orElseThrow(), signature, noOptions);
  }

  private static Object layout(String name) throws ReflectiveOperationException {
    return type("ValueLayout").getField(name).get(null);
  }

  private static Class<?> type(String name) throws ClassNotFoundException {
    return Class.forName("java.lang.foreign.".concat(name));
  }
}
