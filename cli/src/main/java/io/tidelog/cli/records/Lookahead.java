package io.tidelog.cli.records;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Enumeration;

/** What has already arrived on a pipe, so that it can be checked before any of it is sent. */
final class Lookahead {
  private static final int MAX_BYTES = 16 << 20;
  private static final int CHUNK_BYTES = 64 * 1024;

  /** A slow writer that buffers its output writes no more than this at a time. */
  private static final int STDIO_BUFFER_BYTES = 8 * 1024;

  private final InputStream in;

  /** In chunks, so that the memory of each is free once it is sent. */
  private final Deque<byte[]> arrived = new ArrayDeque<>();

  private boolean isComplete;

  /** Waits for the first bytes, while the writer fills the pipe, and once for the end of a line. */
  Lookahead(InputStream in) throws IOException {
    this.in = in;
    int size = 0;
    byte[] chunk = new byte[CHUNK_BYTES];
    boolean expectsMore = true;
    boolean wasFast = true;
    while (size < MAX_BYTES) {
      boolean isWaiting = !hasMore(in);
      if (isWaiting && !expectsMore) {
        break;
      }
      int count = in.read(chunk);
      if (count < 0) {
        isComplete = true;
        break;
      }
      arrived.add(Arrays.copyOf(chunk, count));
      size += count;
      boolean isFast = !isWaiting || count > STDIO_BUFFER_BYTES;
      expectsMore = count == CHUNK_BYTES || (chunk[count - 1] != '\n' && (isFast || wasFast));
      wasFast = isFast;
    }
  }

  private static boolean hasMore(InputStream in) {
    try {
      return in.available() > 0;
    } catch (IOException cannotSeek) {
      return false; // The stream of a channel cannot tell for a named pipe.
    }
  }

  /** What has arrived. Reading further throws {@link EndException}, unless the input has ended. */
  InputStream start() {
    return followedBy(
        new ArrayDeque<>(arrived),
        new InputStream() {
          @Override
          public int read() throws IOException {
            throw new EndException();
          }

          @Override
          public int read(byte[] target, int offset, int length) throws IOException {
            throw new EndException();
          }
        });
  }

  /** The whole input. It can be read once. */
  InputStream all() {
    return followedBy(arrived, in);
  }

  @SuppressWarnings("JdkObsolete") // SequenceInputStream takes nothing else
  private InputStream followedBy(Deque<byte[]> chunks, InputStream rest) {
    InputStream start =
        new SequenceInputStream(
            new Enumeration<InputStream>() {
              @Override
              public boolean hasMoreElements() {
                return !chunks.isEmpty();
              }

              @Override
              public InputStream nextElement() {
                return new ByteArrayInputStream(chunks.remove());
              }
            });
    return isComplete ? start : new SequenceInputStream(start, rest);
  }

  /** The rest of the input has not arrived yet. */
  static final class EndException extends IOException {
    private static final long serialVersionUID = 1L;
  }
}
