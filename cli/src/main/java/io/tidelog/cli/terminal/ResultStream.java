package io.tidelog.cli.terminal;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** A buffered standard output that knows why a write failed, which a PrintStream forgets. */
@NullMarked
public final class ResultStream extends PrintStream {
  private static final int BUFFER_BYTES = 64 * 1024;

  private final Target target;

  /** Writes nothing after a failure, so that the output has no gap if space becomes free. */
  private static final class Target extends OutputStream {
    private final OutputStream out;
    private volatile @Nullable IOException failure;

    Target(OutputStream out) {
      this.out = out;
    }

    @Override
    public void write(int one) throws IOException {
      write(new byte[] {(byte) one}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
      IOException earlier = failure;
      if (earlier != null) {
        throw earlier;
      }
      try {
        out.write(bytes, offset, length);
      } catch (IOException e) {
        failure = e;
        throw e;
      }
    }
  }

  /** Writes UTF-8 to a stream that has no buffer of its own. */
  public ResultStream(OutputStream out) {
    this(new Target(out));
  }

  private ResultStream(Target target) {
    super(new BufferedOutputStream(target, BUFFER_BYTES), false, StandardCharsets.UTF_8);
    this.target = target;
  }

  /** Flushes, and returns why output was lost. A reader that has closed its pipe lacks nothing. */
  static Optional<String> lossOf(PrintStream out) {
    if (!out.checkError()) {
      return Optional.empty();
    }
    IOException failure = out instanceof ResultStream stream ? stream.target.failure : null;
    String reason =
        Objects.requireNonNullElse(failure == null ? null : failure.getMessage(), "a write failed");
    return isClosedPipe(reason) ? Optional.empty() : Optional.of(reason);
  }

  /** Java gives no error number, and the system translates the text. So this provokes a sample. */
  private static boolean isClosedPipe(String reason) {
    if (reason.contains("pipe")) {
      return true;
    }
    try {
      Pipe pipe = Pipe.open();
      pipe.source().close();
      try (Pipe.SinkChannel sink = pipe.sink()) {
        sink.write(ByteBuffer.allocate(1));
      }
      return false;
    } catch (IOException sample) {
      return reason.equals(sample.getMessage());
    }
  }
}
