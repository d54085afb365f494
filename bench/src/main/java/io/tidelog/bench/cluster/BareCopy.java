package io.tidelog.bench.cluster;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.DELETE_ON_CLOSE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.tidelog.bench.result.Sample;
import io.tidelog.bench.run.PageCache;
import io.tidelog.bench.run.Subject;
import java.io.EOFException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.util.concurrent.FutureTask;

/** The floor of {@link ReplicaCopy}: one thread sends a file to a socket, and one stores it. */
final class BareCopy implements Subject {
  private static final int PIECE_BYTES = 1 << 20;

  private final Path source;
  private final long bytes;
  private final ByteBuffer buffer = ByteBuffer.allocateDirect(PIECE_BYTES);

  BareCopy(Path directory, long bytes) throws IOException {
    this.source = directory.resolve("source");
    this.bytes = bytes;
    PageCache.fill(source, bytes);
  }

  @Override
  public Sample sample() throws Exception {
    ReplicaCopy.syncFileSystemOf(source);
    InetSocketAddress loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
    try (ServerSocketChannel server = ServerSocketChannel.open().bind(loopback);
        SocketChannel in = SocketChannel.open(server.getLocalAddress());
        FileChannel copy =
            FileChannel.open(source.resolveSibling("copy"), CREATE_NEW, WRITE, DELETE_ON_CLOSE)) {
      long begun = System.nanoTime();
      FutureTask<Long> sender = new FutureTask<>(() -> send(server));
      new Thread(sender, "bare-copy").start();
      while (in.read(buffer) >= 0) {
        if (!buffer.hasRemaining()) {
          store(copy);
        }
      }
      store(copy);
      if (copy.size() != sender.get()) {
        throw new EOFException("The copy has only " + copy.size() + " bytes");
      }
      return new Sample().with(ReplicaCopy.TIME, (System.nanoTime() - begun) / 1e9);
    }
  }

  private long send(ServerSocketChannel server) throws IOException {
    try (SocketChannel out = server.accept();
        FileChannel file = FileChannel.open(source)) {
      long sent = 0;
      while (sent < bytes) {
        sent += file.transferTo(sent, bytes - sent, out);
      }
      return sent;
    }
  }

  private void store(FileChannel copy) throws IOException {
    buffer.flip();
    while (buffer.hasRemaining()) {
      copy.write(buffer);
    }
    buffer.clear();
  }
}
