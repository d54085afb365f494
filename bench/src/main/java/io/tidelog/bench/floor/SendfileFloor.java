package io.tidelog.bench.floor;

import io.tidelog.bench.result.Figure;
import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.Plan;
import io.tidelog.bench.run.Subject;
import io.tidelog.bench.wire.Payload;
import java.io.EOFException;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** What it costs to send pieces of a file that is in the page cache, by sendfile. */
public final class SendfileFloor implements Subject {
  private static final int DEPTH = 16;

  private final LoopProcess loop;
  private final Plan plan;
  private final Figure figure;
  private final Path file;

  private SendfileFloor(LoopProcess loop, Plan plan, Figure figure, Path file) {
    this.loop = loop;
    this.plan = plan;
    this.figure = figure;
    this.file = file;
  }

  /** Starts it; a sample holds the figure, in processor seconds for each GiB. */
  public static SendfileFloor start(Path directory, Plan plan, Figure figure, int pieceBytes)
      throws IOException {
    Path file = directory.resolve("sent");
    // Written as the brokers' logs are: the size of a write decides that of the page cache's
    // pieces.
    byte[] batch = new byte[Payload.KIB_16.batch().sizeInBytes()];
    try (OutputStream out = Files.newOutputStream(file)) {
      for (long left = plan.sizes().mostBytes(); left > 0; left -= batch.length) {
        out.write(batch, 0, (int) Math.min(left, batch.length));
      }
    }
    return new SendfileFloor(new LoopProcess("send", file, pieceBytes), plan, figure, file);
  }

  /** Starts a loop that sends the same file through a buffer. Closing either deletes the file. */
  public SendfileFloor startCopying() throws IOException {
    return new SendfileFloor(new LoopProcess("copy", file, loop.pieceBytes()), plan, figure, file);
  }

  @Override
  public void warmUp() throws IOException {
    sample();
  }

  @Override
  public Sample sample() throws IOException {
    return run(plan.span().dividedBy(2));
  }

  private Sample run(Duration span) throws IOException {
    SocketChannel channel = loop.channel();
    ByteBuffer request = ByteBuffer.allocateDirect(1);
    ByteBuffer bytes = ByteBuffer.allocateDirect(2 << 20);
    long end = System.nanoTime() + span.toNanos();
    double before = loop.cpuSeconds();
    long asked = 0;
    long received = 0;
    boolean isOver = false;
    while (!isOver || received < asked * loop.pieceBytes()) {
      isOver = System.nanoTime() >= end;
      if (isOver && received == asked * loop.pieceBytes()) {
        break;
      }
      if (!isOver && asked * loop.pieceBytes() - received < (long) DEPTH * loop.pieceBytes()) {
        channel.write(request.clear());
        asked++;
      } else {
        int read = channel.read(bytes.clear());
        if (read < 0) {
          throw new EOFException("the bare loop has ended");
        }
        received += read;
      }
    }
    double gibibytes = (double) received / (1 << 30);
    return new Sample().with(figure, (loop.cpuSeconds() - before) / gibibytes);
  }

  @Override
  public void close() throws IOException {
    loop.close();
    Files.deleteIfExists(file);
  }
}
