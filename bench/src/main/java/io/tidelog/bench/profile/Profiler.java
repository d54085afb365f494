package io.tidelog.bench.profile;

import com.sun.tools.attach.VirtualMachine;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;

/** Samples the stacks of another JVM on Linux, once in a millisecond of its processor time. */
public final class Profiler {
  private static final String LIBRARY = "libasyncProfiler.so";

  private final long pid;
  private final Path library;

  private Profiler(long pid, Path library) {
    this.pid = pid;
    this.library = library;
  }

  /** One for a process; its library is put into a folder. */
  public static Profiler create(long pid, Path folder) throws IOException {
    String platform = System.getProperty("os.arch").equals("aarch64") ? "arm64" : "x64";
    try (InputStream packed =
        Profiler.class.getResourceAsStream("/linux-" + platform + "/" + LIBRARY)) {
      Files.copy(packed, folder.resolve(LIBRARY));
    }
    return new Profiler(pid, folder.resolve(LIBRARY));
  }

  /** Begins anew. */
  public void start() throws Exception {
    tell("start,event=cpu,interval=1ms");
  }

  /** Begins anew, with the thread's name as the first frame of each stack. */
  public void startByThread() throws Exception {
    tell("start,event=cpu,interval=1ms,threads");
  }

  /** Begins anew, and records every wait for a monitor or a {@code java.util.concurrent} lock. */
  public void startLocks() throws Exception {
    tell("start,lock=0");
  }

  /** Ends, and writes the collapsed stacks to a file. */
  public void stop(Path stacks) throws Exception {
    tell("stop,collapsed,file=" + stacks.toAbsolutePath());
  }

  private void tell(String command) throws Exception {
    VirtualMachine machine = VirtualMachine.attach(Long.toString(pid));
    try {
      machine.loadAgentPath(library.toAbsolutePath().toString(), command);
    } finally {
      machine.detach();
    }
  }
}
