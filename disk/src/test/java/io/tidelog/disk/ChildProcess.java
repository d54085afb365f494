package io.tidelog.disk;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Map;

/** Makes one disk call in another process, which has its own locks and locale. */
final class ChildProcess {
  private ChildProcess() {}

  /** Returns "ok", or the simple name of the exception and the message of its cause. */
  static String run(String call, Path file, Map<String, String> environment) throws IOException {
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            ChildProcess.class.getName(),
            call,
            file.toString());
    builder.environment().putAll(environment);
    return new String(builder.start().getInputStream().readAllBytes(), UTF_8);
  }

  public static void main(String[] arguments) {
    Disk disk = new NioDisk();
    Path file = Path.of(arguments[1]);
    try {
      if (arguments[0].equals("lock")) {
        disk.lock(file).close();
      } else {
        disk.open(file).write(ByteBuffer.allocate(1), 0);
      }
      System.out.print("ok");
    } catch (IOException e) {
      Throwable cause = e.getCause() == null ? e : e.getCause();
      System.out.print(e.getClass().getSimpleName() + ": " + cause.getMessage());
    }
  }
}
