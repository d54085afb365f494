package io.tidelog.cli.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.CommandRun;
import io.tidelog.cli.RunningCommand;
import java.io.IOException;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TemporaryDataTest {
  @Test
  void the_broker_and_its_directory_end_with_standard_input() throws IOException {
    PipedOutputStream parent = new PipedOutputStream();
    try (RunningCommand serve =
        RunningCommand.start(
            new PipedInputStream(parent),
            "serve --temporary --listen 127.0.0.1:0 --test-api 127.0.0.1:0".split(" ", -1))) {
      Path data = Path.of(serve.nextLine().replaceFirst(".*, data in ", ""));
      String url = serve.nextLine().replaceFirst("The test API is at ", "");
      assertThat(CommandRun.of("test", "reset", "--url", url).exitCode()).isZero();
      assertThat(data.resolve("meta.properties")).exists();

      parent.close();

      assertThat(serve.exitCode()).as(serve.err()).isZero();
      assertThat(data).doesNotExist();
    }
  }

  @Test
  void a_directory_of_the_user_is_never_deleted(@TempDir Path data) throws IOException {
    Path file = Files.createFile(data.resolve("notes.txt"));

    assertThat(CommandRun.of("serve", "--temporary", "--data", data.toString()).err())
        .contains("cannot have --data");
    String setting = "log.dirs=" + data;
    assertThat(
            CommandRun.of("serve", "--temporary", "--listen", "127.0.0.1:0", "--set", setting)
                .err())
        .contains("cannot have --data or --set log.dirs");

    assertThat(file).exists();
  }
}
