package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.cli.client.Profiles;
import io.tidelog.testkit.ChildJvm;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The system calls of a command show that a power cut cannot take what a restart needs. */
class SettingsAreSyncedIT {
  private static final Pattern CALL = Pattern.compile("\\d+ +(\\w+)\\((.*)\\) += .*");
  private static final Pattern NAME = Pattern.compile("\"([^\"]*)\"");
  private static final Pattern DESCRIPTOR = Pattern.compile("\\d+<([^>]*)>");

  @TempDir Path root;
  @TempDir Path scratch;

  private final Set<Path> syncedContents = new HashSet<>();
  private final Set<Path> syncedNames = new HashSet<>();
  private final Set<Path> names = new HashSet<>();

  @ParameterizedTest
  @Tag("long")
  @ValueSource(
      strings = {
        "init --secure --host localhost ROOT/new/node",
        "init --secure --nodes 127.0.0.1,127.0.0.2,127.0.0.3 ROOT/new/cluster",
        "users add admin --password admin-secret --data ROOT/new/data",
        "profiles set prod --bootstrap-server 127.0.0.1:1"
      })
  void a_command_syncs_the_files_and_directories_that_it_creates(String command) throws Exception {
    assertThat(trace(command).waitFor()).isZero();

    assertSynced();
  }

  @Test
  @Tag("long")
  void cluster_grow_syncs_the_settings_of_all_nodes() throws Exception {
    Path data = scratch.resolve("data");
    Broker.start(BrokerSettings.embedded(data)).close();

    assertThat(
            trace(
                    "cluster grow --listen 127.0.0.1:9092 --controller 127.0.0.1:9093"
                        + " --add-nodes 127.0.0.2,127.0.0.3 --out ROOT/new/cluster --execute --data "
                        + data)
                .waitFor())
        .isZero();

    assertSynced();
  }

  @Test
  void cluster_up_has_synced_its_settings_when_it_is_ready() throws Exception {
    Process strace =
        trace("cluster up --nodes 1 --data ROOT/new/cluster --port " + Ports.firstOfFree(2));
    try {
      assertThat(strace.inputReader(UTF_8).readLine()).contains("is ready");
    } finally {
      strace.descendants().forEach(ProcessHandle::destroyForcibly);
      strace.waitFor();
    }

    assertSynced();
  }

  @Test
  void a_call_counts_when_strace_has_broken_its_line() throws IOException {
    Files.createFile(Files.createDirectory(root.resolve("new")).resolve("file"));
    String creation =
        """
        7  mkdir("ROOT/new", 0777) = 0
        7  fsync(3<ROOT>) = 0
        7  openat(AT_FDCWD</>, "ROOT/new/file", O_RDWR|O_CREAT|O_EXCL, 0666 <unfinished ...>
        )                                       = 3<ROOT/new/file>
        8  +++ exited with 0 +++
        """;

    writeTrace(creation);
    assertThatThrownBy(this::assertSynced).hasMessageContaining("directory is not synced");

    writeTrace(creation + "7  fsync(3<ROOT/new>) = 0\n");
    assertSynced();
  }

  private void writeTrace(String calls) throws IOException {
    Files.writeString(scratch.resolve("calls"), calls.replace("ROOT", root.toString()));
  }

  private Process trace(String arguments) throws IOException {
    Prerequisite.STRACE.require();
    List<String> command =
        new ArrayList<>(
            List.of(
                "strace",
                "-fyz",
                "--seccomp-bpf",
                "-o",
                scratch.resolve("calls").toString(),
                "-e",
                "trace=/^(mkdir|rename|open|fsync|fdatasync|write|pwrite)"));
    command.addAll(
        ChildJvm.command(
            "-D" + Profiles.DIRECTORY_PROPERTY + "=" + root.resolve("new/profiles"),
            "io.tidelog.cli.Tidelog"));
    command.addAll(List.of(arguments.replace("ROOT", root.toString()).split(" ", -1)));
    return ChildJvm.startLogged(command);
  }

  private void assertSynced() throws IOException {
    // strace breaks the line of a call during which another thread ends or gets a signal.
    String calls = Files.readString(scratch.resolve("calls")).replace(" <unfinished ...>\n", "");
    for (String line : calls.lines().filter(one -> one.contains(root.toString())).toList()) {
      Matcher call = CALL.matcher(line);
      assertThat(call.matches()).as("a whole call: %s", line).isTrue();
      replay(call.group(1), call.group(2));
    }
    try (Stream<Path> all = Files.walk(root.resolve("new"))) {
      List<Path> needed = all.filter(SettingsAreSyncedIT::isNeeded).toList();
      assertThat(needed).anyMatch(Files::isRegularFile);
      assertThat(
              needed.stream()
                  .filter(Files::isRegularFile)
                  .filter(file -> file.toFile().length() > 0 && !syncedContents.contains(file)))
          .as("files whose contents are not synced")
          .isEmpty();
      assertThat(needed.stream().filter(path -> !syncedNames.contains(path)))
          .as("names whose directory is not synced")
          .isEmpty();
    }
  }

  /** The crash tests cover the logs and their checkpoints, which a running node keeps changing. */
  private static boolean isNeeded(Path path) {
    return !path.getParent().endsWith("__cluster_metadata-0")
        && !path.toString().matches(".*(\\.lock|\\.tmp|-offset-checkpoint)");
  }

  private void replay(String call, String arguments) {
    Matcher descriptor = DESCRIPTOR.matcher(arguments);
    if (call.contains("write") && descriptor.lookingAt()) {
      syncedContents.remove(Path.of(descriptor.group(1)));
    } else if (call.endsWith("sync") && descriptor.lookingAt()) {
      Path synced = Path.of(descriptor.group(1));
      syncedContents.add(synced);
      names.stream().filter(name -> synced.equals(name.getParent())).forEach(syncedNames::add);
    } else {
      List<Path> paths =
          NAME.matcher(arguments).results().map(name -> Path.of(name.group(1))).toList();
      if (call.startsWith("rename")) {
        for (Set<Path> known : List.of(names, syncedNames, syncedContents)) {
          rename(known, paths.get(0), paths.get(1));
        }
        syncedNames.remove(paths.get(1));
      } else {
        names.addAll(paths);
      }
    }
  }

  private static void rename(Set<Path> known, Path from, Path to) {
    known.remove(to);
    for (Path path : List.copyOf(known)) {
      if (path.startsWith(from)) {
        known.remove(path);
        known.add(to.resolve(from.relativize(path)));
      }
    }
  }
}
