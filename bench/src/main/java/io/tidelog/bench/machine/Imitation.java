package io.tidelog.bench.machine;

import io.tidelog.bench.server.ChangedCommand;
import io.tidelog.bench.server.Server;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Starts servers as on another machine. It needs Linux and gcc. Close the servers first. */
final class Imitation implements AutoCloseable {
  private static final Path CGROUPS = Path.of("/sys/fs/cgroup");

  private final Machine machine;
  private final Path library;
  private final Path control;
  private final List<Path> cgroups = new ArrayList<>();

  /**
   * @param directory an empty one
   */
  Imitation(Machine machine, Path directory) throws IOException, InterruptedException {
    this.machine = machine;
    this.library = directory.resolve("slowdisk.so");
    this.control = directory.resolve("control");
    if (machine.volume.isPresent()) {
      buildLibrary(machine.volume.get());
    }
  }

  private void buildLibrary(Machine.Volume volume) throws IOException, InterruptedException {
    Path source = library.resolveSibling("slowdisk.c");
    try (InputStream text = Imitation.class.getResourceAsStream("slowdisk.c")) {
      Files.copy(text, source);
    }
    List<String> gcc =
        List.of(
            "gcc", "-O2", "-w", "-shared", "-fPIC", "-o", library.toString(), source.toString());
    if (new ProcessBuilder(gcc).inheritIO().start().waitFor() != 0) {
      throw new IOException(String.join(" ", gcc) + " failed");
    }
    ByteBuffer fields = ByteBuffer.allocate(5 * Long.BYTES).order(ByteOrder.nativeOrder());
    fields.putLong(volume.syncMicros).putLong(volume.concurrentSyncs);
    fields.putLong(volume.operationsPerSecond).putLong(volume.megabytesPerSecond);
    Files.write(control, fields.array());
  }

  /** Each process of the result has a volume and a quota of its own. */
  Server of(Server server) {
    return machine.volume.isEmpty() ? server : new ChangedCommand(server, this::imitate);
  }

  private void imitate(ProcessBuilder command, Path directory) {
    Map<String, String> environment = command.environment();
    environment.put("LD_PRELOAD", library.toString());
    environment.put("SLOW_DIR", directory.resolve("data").toString());
    environment.put("SLOW_CONTROL", control.toString());
    environment.put("SLOW_LOG", "/dev/null");
    if (machine == Machine.LARGE) {
      environment.put("JAVA_TOOL_OPTIONS", "-XX:ActiveProcessorCount=8");
    }
    if (machine == Machine.HALF_CORE) {
      try {
        List<String> words = new ArrayList<>(List.of("sh", "-c", "echo $$ >\"$0\" && exec \"$@\""));
        words.add(newHalfCore().toString());
        words.addAll(command.command());
        command.command(words);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
  }

  /** Returns the file that takes the ids of its processes. */
  private Path newHalfCore() throws IOException {
    boolean isVersion1 = Files.isDirectory(CGROUPS.resolve("cpu"));
    Path parent = isVersion1 ? CGROUPS.resolve("cpu") : CGROUPS;
    Path cgroup =
        parent.resolve("tidelog-bench-" + ProcessHandle.current().pid() + "-" + cgroups.size());
    if (!Files.isWritable(parent)) {
      throw new IOException("half-core needs permission to create " + cgroup + "; run it as root");
    }
    cgroups.add(Files.createDirectory(cgroup));
    // The period is 100 ms.
    Files.writeString(cgroup.resolve(isVersion1 ? "cpu.cfs_quota_us" : "cpu.max"), "50000");
    return cgroup.resolve("cgroup.procs");
  }

  @Override
  public void close() throws IOException {
    for (Path cgroup : cgroups) {
      Files.delete(cgroup);
    }
  }
}
