package io.tidelog.library;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.tidelog.disk.DiskLockedException;
import io.tidelog.disk.NioDisk;
import io.tidelog.storage.checkpoint.CleanShutdownMarker;
import io.tidelog.storage.config.Durability;
import io.tidelog.storage.store.ManualScheduler;
import io.tidelog.storage.store.StoreEvents;
import io.tidelog.storage.store.Surroundings;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.SimClock;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.logging.Handler;
import java.util.logging.Logger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The program around the library has its own files, backups and logging. */
class HostProgramTest {
  private static final List<String> OWN =
      List.of("state.new", "users.deleted", "upload.tmp", "00000000000000001200.tmp");

  @TempDir Path data;

  @Test
  void opening_deletes_only_the_files_of_a_log() throws IOException {
    try (LogDirectory directory = LogDirectory.open(data)) {
      directory.log("wal").append("k", "v");
    }
    List<String> others = List.of("snapshot-0", "snapshot-1200", "snapshot-1.to-delete");
    for (String name : OWN) {
      Files.createFile(data.resolve("wal-0").resolve(name));
      for (String other : others) {
        Files.createFile(Files.createDirectories(data.resolve(other)).resolve(name));
      }
    }
    Path leftover = Files.createFile(data.resolve("wal-0/log-options.tmp"));
    for (int i = 0; i < 2; i++) {
      try (LogDirectory directory = LogDirectory.open(data)) {
        assertThat(directory.logs()).extracting(Log::name).containsExactly("wal");
        assertThatThrownBy(() -> directory.log("snapshot")).hasMessageContaining("snapshot-0");
      }
    }
    for (String other : others) {
      assertThat(data.resolve(other).toFile().list()).hasSameElementsAs(OWN);
    }
    assertThat(data.resolve("wal-0").toFile().list()).containsAll(OWN);
    assertThat(leftover).doesNotExist();
  }

  /** Opens a directory, reads its lock file as a backup would, and obeys its standard input. */
  static final class Owner {
    private Owner() {}

    public static void main(String[] arguments) throws IOException {
      Path path = Path.of(arguments[0]);
      SimClock clock = new SimClock();
      ManualScheduler scheduler = new ManualScheduler(clock);
      var around =
          new Surroundings(
              new NioDisk(), clock, new SplittableRandom(1), scheduler, StoreEvents.SILENT);
      LogDirectory directory = LogDirectory.open(path, Durability.FSYNC, around);
      Log log = directory.log("audit");
      log.append("k", "first");
      Files.copy(path.resolve(".lock"), Path.of(arguments[1], ".lock"));
      System.out.println("copied");
      for (int order = System.in.read(); order >= 0; order = System.in.read()) {
        try {
          switch (order) {
            case 'a' -> log.append("k", "later");
            case 'n' -> directory.log("new");
            case 'c' -> directory.close();
            default -> scheduler.advanceMs(100);
          }
          System.out.println("done");
        } catch (IOException e) {
          System.out.println(e.getMessage());
        }
      }
    }
  }

  private static String responseTo(Process owner, char order) throws IOException {
    owner.getOutputStream().write(order);
    owner.getOutputStream().flush();
    return owner.inputReader(StandardCharsets.UTF_8).readLine();
  }

  private static void order(Process owner, char order) throws IOException {
    assertThat(responseTo(owner, order)).isEqualTo("done");
  }

  private Process startOwner(Path copy) throws IOException {
    assumeFalse(OS.WINDOWS.isCurrentOs(), "Windows cannot read a locked file");
    return ChildJvm.startLogged(
        ChildJvm.command(Owner.class.getName(), data.toString(), copy.toString()));
  }

  /** The intruder locks as Kafka and release 0.6 do, without a look at the file's contents. */
  @ParameterizedTest
  @CsvSource({"true, tanc", "false, tanc", "true, c"})
  void an_owner_whose_directory_was_entered_writes_no_more_and_says_so(
      boolean isStillThere, String orders, @TempDir Path copy) throws Exception {
    Process owner = startOwner(copy);
    try {
      assertThat(owner.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("copied");
      try (FileChannel kafka = FileChannel.open(data.resolve(".lock"), StandardOpenOption.WRITE)) {
        FileLock lock = kafka.tryLock();
        assertThat(lock).isNotNull();
        if (!isStillThere) {
          new CleanShutdownMarker(new NioDisk(), data).write(-1);
          lock.release();
        }
        Map<Path, String> before = contents();
        for (char order : orders.toCharArray()) {
          assertThat(responseTo(owner, order))
              .contains(order == 't' ? "done" : "another process opened it");
        }
        assertThat(contents()).isEqualTo(before);
      }
    } finally {
      owner.destroyForcibly().waitFor();
    }
  }

  private Map<Path, String> contents() throws IOException {
    Map<Path, String> contents = new TreeMap<>();
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        if (!file.endsWith(".lock")) {
          contents.put(file, Files.readString(file, StandardCharsets.ISO_8859_1));
        }
      }
    }
    return contents;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void a_copied_directory_stays_locked_until_its_owner_ends(boolean isKilled, @TempDir Path copy)
      throws Exception {
    Process owner = startOwner(copy);
    try {
      assertThat(owner.inputReader(StandardCharsets.UTF_8).readLine()).isEqualTo("copied");
      assertThatThrownBy(() -> LogDirectory.open(data).close())
          .isInstanceOf(DiskLockedException.class);
      LogDirectory.open(copy).close();
      order(owner, 't');
      try (FileChannel kafka = FileChannel.open(data.resolve(".lock"), StandardOpenOption.WRITE)) {
        assertThat(kafka.tryLock()).isNull();
      }
      order(owner, 'a');
      if (isKilled) {
        owner.destroyForcibly().waitFor();
      } else {
        order(owner, 'c');
      }
      LogDirectory.open(data).close();
    } finally {
      owner.destroyForcibly().waitFor();
    }
  }

  @Test
  void the_logger_never_runs_on_a_thread_that_is_inside_the_library() throws Exception {
    CompletableFuture<Thread> caller = new CompletableFuture<>();
    Logger logger = Logger.getLogger(LogDirectory.class.getName());
    Handler handler =
        new Handler() {
          @Override
          public void publish(java.util.logging.LogRecord message) {
            caller.complete(Thread.currentThread());
          }

          @Override
          public void flush() {}

          @Override
          public void close() {}
        };
    try (LogDirectory directory = LogDirectory.open(data)) {
      Log log = directory.log("messages");
      Cursor cursor = log.cursor("overtaken");
      log.appendAll(Collections.nCopies(2, NewRecord.of("k", "v")));
      log.deleteBefore(1);
      logger.addHandler(handler);
      assertThat(cursor.poll(1, Duration.ZERO)).hasSize(1);
      assertThat(caller.get().getName()).isEqualTo("tidelog-logger");
    } finally {
      logger.removeHandler(handler);
    }
  }
}
