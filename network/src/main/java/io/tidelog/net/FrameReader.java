package io.tidelog.net;

import io.tidelog.protocol.FrameBuffer;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ReadableByteChannel;
import java.util.function.LongSupplier;
import org.apache.kafka.common.security.auth.SecurityProtocol;

/**
 * Cuts what one connection sends into frames (a length of four bytes, then that many bytes), in
 * place, in pooled buffers.
 *
 * <p>A length reserves nothing: the buffer is at most twice what has come of the frame, or as large
 * as this connection has lately sent at once (at most {@value #MAX_USUAL_BYTES}), so that a steady
 * stream is received without a copy. During a login the buffers are on the heap instead, so that
 * clients who have not logged in take none of the pool.
 */
final class FrameReader {
  private static final int LENGTH_BYTES = Integer.BYTES;
  private static final int MAX_USUAL_BYTES = 4 << 20;
  private static final int LOGIN_BUFFER_BYTES = 1 << 10;

  /** So much is read of a frame that may have to wait: its API key, or all of a small request. */
  private static final int PEEK_BYTES = 1 << 10;

  /**
   * Up to here a buffer that a read has filled makes the next one larger, for peers that send many
   * small frames.
   */
  private static final int MANY_FRAMES_BYTES = 256 << 10;

  /** And up to so many frames, since other connections wait while those of one read are served. */
  private static final int MANY_FRAMES = 64;

  /**
   * From here on a frame is read to its end and no further, so that the next one starts in a buffer
   * of its own; until its length has come it is taken to be as long as the last one.
   */
  private static final int LONG_FRAME_BYTES = 96 << 10;

  private final BufferPool pool;
  private final int maxRequestBytes;
  private final SecurityProtocol protocol;
  private final LongSupplier clientBytes;
  private boolean isInLogin;
  private int maxFrameBytes;
  private ReceiveBuffer buffer;
  private int frameStart;
  private int usualBytes = BufferPool.SMALLEST_BYTES;
  private int lastFrameBytes;
  private boolean filled;

  FrameReader(BufferPool pool, int maxFrameBytes) {
    this(pool, maxFrameBytes, SecurityProtocol.PLAINTEXT, () -> 0);
  }

  /**
   * @param protocol the listener's, for messages
   * @param clientBytes the pooled bytes that all connections of this client hold
   */
  FrameReader(
      BufferPool pool, int maxFrameBytes, SecurityProtocol protocol, LongSupplier clientBytes) {
    this.clientBytes = clientBytes;
    this.pool = pool;
    this.maxRequestBytes = maxFrameBytes;
    this.maxFrameBytes = maxFrameBytes;
    this.protocol = protocol;
  }

  /** Allows only small frames, and also empty ones, since a SASL token may be empty. */
  void beginLogin(int maxBytes) {
    isInLogin = true;
    maxFrameBytes = Math.min(maxBytes, maxRequestBytes);
  }

  void endLogin() {
    isInLogin = false;
    maxFrameBytes = maxRequestBytes;
  }

  /**
   * Makes sure that there is room for more of the frame that is arriving; none must be whole.
   *
   * @return false if the pool is spent
   */
  boolean makeRoom() throws NoMemoryException {
    if (buffer != null && unread() == 0) {
      recycle();
    }
    if (buffer == null) {
      return begin();
    }
    ByteBuffer bytes = buffer.bytes();
    // A huge frame fills its buffer first. Otherwise it would outgrow one buffer after another.
    boolean isFilling =
        bytes.capacity() >= MAX_USUAL_BYTES
            && frameBytes() > bytes.capacity()
            && bytes.position() < bytes.capacity();
    return frameStart + frameBytes() <= bytes.capacity() || isFilling || move();
  }

  /**
   * Reads once into the room that {@link #makeRoom} has made.
   *
   * @param readsAhead if false, it only peeks at frames whose API key has not come
   * @return bytes read, -1 at the end of the stream
   */
  int read(ReadableByteChannel channel, boolean readsAhead) throws IOException {
    ByteBuffer bytes = buffer.bytes();
    long expectedBytes = unread() < LENGTH_BYTES ? lastFrameBytes : frameBytes();
    boolean isLong = expectedBytes >= LONG_FRAME_BYTES;
    long end = isLong ? frameStart + expectedBytes : Long.MAX_VALUE;
    if (!readsAhead) {
      end = Math.min(end, frameStart + (hasApiKey() ? frameBytes() : 0) + PEEK_BYTES);
    }
    bytes.limit((int) Math.min(end, bytes.capacity()));
    int read = channel.read(bytes);
    filled = !bytes.hasRemaining();
    if (filled && !isLong && readsAhead) {
      long manyBytes = Math.min(MANY_FRAMES_BYTES, (long) MANY_FRAMES * lastFrameBytes);
      expect((int) Math.min(manyBytes, 2L * usualBytes));
    } else if (read < usualBytes / 2) {
      expect(usualBytes - usualBytes / 8);
    }
    return read;
  }

  /** Whether the last read took all that it had room for, so that more may be waiting. */
  boolean filledItsRoom() {
    return filled;
  }

  /**
   * Whether {@link #next} has something to say: a whole frame has come, or a length that cannot be
   * one.
   */
  boolean hasNext() {
    return unread() >= LENGTH_BYTES && (!isAllowed(length()) || unread() >= frameBytes());
  }

  /** Whether enough of the next frame has come for {@link #nextApiKey}. */
  boolean hasApiKey() {
    return unread() >= LENGTH_BYTES + Short.BYTES || hasNext();
  }

  /** The API key of the next frame, -1 if it holds none. */
  short nextApiKey() {
    boolean holdsOne = isAllowed(length()) && length() >= Short.BYTES;
    return holdsOne ? buffer.bytes().getShort(frameStart + LENGTH_BYTES) : -1;
  }

  /**
   * Takes the next frame, without its length. Its bytes stay while the {@link #claim} on them is
   * held.
   */
  ByteBuffer next() throws BadFrameException {
    int length = length();
    if (!isAllowed(length)) {
      throw badLength(length);
    }
    int start = frameStart + LENGTH_BYTES;
    frameStart = start + length;
    lastFrameBytes = LENGTH_BYTES + length;
    expect(usualBytes);
    return buffer.bytes().slice(start, length);
  }

  /** A claim on the buffer in which the frame taken last lies. */
  FrameBuffer claim() {
    return buffer.claim();
  }

  /** Whether a part of a frame has come. */
  boolean isInsideFrame() {
    return unread() > 0;
  }

  /** How much of the frame has come: "10 of 500 bytes". */
  String progress() {
    return unread() + " of " + frameBytes() + " bytes";
  }

  /** The size of its buffer if that is pooled; otherwise 0. */
  int pooledBytes() {
    return buffer != null && buffer.isPooled() ? buffer.bytes().capacity() : 0;
  }

  /** The size of its buffer if that is not pooled; otherwise 0. */
  int heapBytes() {
    return buffer != null && !buffer.isPooled() ? buffer.bytes().capacity() : 0;
  }

  /** Gives the buffer back unless a part of a frame is in it. */
  void rest() {
    if (unread() == 0) {
      close();
    }
  }

  /** The next frame has to wait. Moves what a peek has read to the heap, and frees the buffer. */
  void setAside() {
    int have = unread();
    if (pooledBytes() > 0 && have <= PEEK_BYTES) {
      ByteBuffer kept = ByteBuffer.allocate(have).put(0, buffer.bytes(), frameStart, have);
      close();
      buffer = new ReceiveBuffer(kept.position(have), null);
      frameStart = 0;
    }
  }

  /** Gives the buffer up; what has come of a frame is lost. */
  void close() {
    if (buffer != null) {
      buffer.release();
      buffer = null;
    }
  }

  /** The next buffer is to have about this size, and room for a frame like the last one. */
  private void expect(int sizeBytes) {
    int leastBytes = Math.max(BufferPool.SMALLEST_BYTES, lastFrameBytes);
    usualBytes = Math.min(MAX_USUAL_BYTES, Math.max(leastBytes, sizeBytes));
  }

  private int unread() {
    return buffer == null ? 0 : buffer.bytes().position() - frameStart;
  }

  private int length() {
    return buffer.bytes().getInt(frameStart);
  }

  private boolean isAllowed(int length) {
    return length >= (isInLogin ? 0 : 1) && length <= maxFrameBytes;
  }

  /**
   * Length of the frame that is arriving, with its length field; of that field alone until it has
   * come.
   */
  long frameBytes() {
    return unread() < LENGTH_BYTES ? LENGTH_BYTES : LENGTH_BYTES + (long) length();
  }

  private boolean begin() throws NoMemoryException {
    if (isInLogin) {
      return use(ByteBuffer.allocate(LOGIN_BUFFER_BYTES));
    }
    ByteBuffer bytes = pool.acquire(usualBytes, clientBytes.getAsLong());
    if (bytes == null) {
      bytes = pool.acquire(BufferPool.SMALLEST_BYTES, clientBytes.getAsLong());
    }
    return bytes != null && use(bytes);
  }

  /**
   * Starts again at the front of an empty buffer, or lets it go if requests refer to most of it.
   */
  private void recycle() {
    ByteBuffer bytes = buffer.bytes();
    if (!buffer.isPooled() && !isInLogin) {
      close();
    } else if (buffer.isUnshared()) {
      bytes.position(0);
      frameStart = 0;
    } else if (bytes.capacity() - frameStart < bytes.capacity() / 2) {
      close();
    }
  }

  /** Moves the part of a frame that has come to where there is room for more of it. */
  private boolean move() throws NoMemoryException {
    int have = unread();
    int wanted = (int) Math.min(frameBytes(), Math.max(2L * have, usualBytes));
    ByteBuffer old = buffer.bytes();
    old.limit(old.position()).position(frameStart);
    if (wanted <= old.capacity() && buffer.isUnshared()) {
      old.compact();
      frameStart = 0;
      return true;
    }
    ByteBuffer larger = isInLogin ? ByteBuffer.allocate(wanted) : acquireToFinish(wanted);
    if (larger == null) {
      old.limit(old.capacity()).position(frameStart + have);
      return false;
    }
    larger.put(old);
    buffer.release();
    return use(larger);
  }

  private ByteBuffer acquireToFinish(int sizeBytes) throws NoMemoryException {
    long held = clientBytes.getAsLong();
    ByteBuffer usual = usualBytes > sizeBytes ? pool.acquire(usualBytes, held) : null;
    return usual != null ? usual : pool.acquireToFinish(sizeBytes, held, this);
  }

  private boolean use(ByteBuffer bytes) {
    buffer = new ReceiveBuffer(bytes, isInLogin ? null : pool);
    frameStart = 0;
    return true;
  }

  private BadFrameException badLength(int length) {
    String guess = ForeignProtocol.guess(length);
    if (guess != null) {
      return new BadFrameException(
          "received "
              + guess
              + ", but this listener expects the Kafka protocol ("
              + protocol
              + ")");
    }
    return new BadFrameException(
        "the request size is "
            + length
            + " bytes, but it must be 1 to "
            + maxFrameBytes
            + (maxFrameBytes < maxRequestBytes
                ? " before authentication (sasl.server.max.receive.size)"
                : " (socket.request.max.bytes)"));
  }
}
