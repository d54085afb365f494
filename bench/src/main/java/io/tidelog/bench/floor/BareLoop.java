package io.tidelog.bench.floor;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;

/**
 * The child process. {@code receive FILE PIECE_BYTES}: what comes over one connection goes to the
 * file, all whole pieces of a read in one write, and each is acknowledged with one byte. {@code
 * send FILE PIECE_BYTES}: each byte that comes is answered with the next piece of the file, by
 * sendfile. {@code copy} does that by a read into a direct buffer and a write. The port is printed
 * first; it ends with the connection.
 */
public final class BareLoop {
  /** One read takes so much, or one piece. */
  private static final int READ_BYTES = 256 << 10;

  private BareLoop() {}

  /** Runs one of the three. */
  public static void main(String[] args) throws IOException {
    try (ServerSocketChannel server = ServerSocketChannel.open();
        FileChannel file = open(args[0], Path.of(args[1]))) {
      server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      System.out.println(server.socket().getLocalPort());
      try (SocketChannel peer = server.accept()) {
        peer.socket().setTcpNoDelay(true);
        int pieceBytes = Integer.parseInt(args[2]);
        if (args[0].equals("receive")) {
          receive(peer, file, pieceBytes);
        } else {
          send(peer, file, pieceBytes, args[0].equals("copy"));
        }
      }
    }
  }

  private static FileChannel open(String loop, Path file) throws IOException {
    return loop.equals("receive")
        ? FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.APPEND)
        : FileChannel.open(file, StandardOpenOption.READ);
  }

  private static void receive(SocketChannel peer, FileChannel file, int pieceBytes)
      throws IOException {
    int pieces = Math.max(1, READ_BYTES / pieceBytes);
    ByteBuffer bytes = ByteBuffer.allocateDirect(pieces * pieceBytes);
    ByteBuffer acknowledgements = ByteBuffer.allocateDirect(pieces);
    int written = 0;
    while (peer.read(bytes) >= 0) {
      int whole = bytes.position() / pieceBytes;
      ByteBuffer fresh = bytes.slice(written * pieceBytes, (whole - written) * pieceBytes);
      while (fresh.hasRemaining()) {
        file.write(fresh);
      }
      peer.write(acknowledgements.clear().limit(whole - written));
      written = whole % pieces;
      if (whole == pieces) {
        bytes.clear();
      }
    }
  }

  private static void send(SocketChannel peer, FileChannel file, int pieceBytes, boolean copies)
      throws IOException {
    ByteBuffer piece = ByteBuffer.allocateDirect(pieceBytes);
    ByteBuffer requests = ByteBuffer.allocateDirect(READ_BYTES);
    long last = file.size() - pieceBytes;
    long at = 0;
    while (peer.read(requests.clear()) >= 0) {
      for (int i = 0; i < requests.position(); i++) {
        long end = at + pieceBytes;
        while (at < end) {
          if (copies) {
            file.read(piece.clear().limit((int) (end - at)), at);
            at += peer.write(piece.flip());
          } else {
            at += file.transferTo(at, end - at, peer);
          }
        }
        at = end <= last ? end : 0;
      }
    }
  }
}
