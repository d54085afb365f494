package io.tidelog.cli.terminal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.cli.Tidelog;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

class ResultStreamTest {
  private final ByteArrayOutputStream err = new ByteArrayOutputStream();

  /** Has no space for its third byte, and then has space again. */
  private static final class BrieflyFull extends OutputStream {
    int attempts;

    @Override
    public void write(int one) throws IOException {
      if (++attempts == 3) {
        throw new IOException("No space left on device");
      }
    }
  }

  private int printHelpTo(OutputStream out) {
    Streams streams =
        new Streams(
            InputStream.nullInputStream(),
            new ResultStream(out),
            new PrintStream(err, true, UTF_8),
            Streams.ErrorOutput.REDIRECTED);
    return Tidelog.run(streams, _ -> {}, "consume", "--help");
  }

  @Test
  void a_full_disk_fails_a_command_and_nothing_is_written_after_the_gap() {
    BrieflyFull disk = new BrieflyFull();

    assertThat(printHelpTo(disk)).isEqualTo(ExitCode.FAILED);

    assertThat(err.toString(UTF_8).lines())
        .containsExactly("tidelog: the output is incomplete: No space left on device");
    assertThat(disk.attempts).isEqualTo(3);
  }

  @Test
  @EnabledOnOs({OS.LINUX, OS.MAC}) // On Windows, Java's pipe is a socket.
  void a_closed_pipe_is_no_failure() throws IOException {
    Pipe pipe = Pipe.open();
    pipe.source().close();
    try (OutputStream out = Channels.newOutputStream(pipe.sink())) {
      assertThat(printHelpTo(out)).isZero();
    }
    assertThat(err.toString(UTF_8)).isEmpty();
  }
}
