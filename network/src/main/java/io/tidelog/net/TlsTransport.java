package io.tidelog.net;

import io.tidelog.net.PartQueue.Progress;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * Moves records between a socket and a {@link TlsSession}, many per system call. It works in the
 * loop's {@link TlsBuffers} and keeps only leftovers. The handshake runs on a worker thread, during
 * which the loop leaves the session alone.
 */
final class TlsTransport implements Transport {
  /** A full record with its header, padding and tag. */
  private static final int RECORD_BYTES = 17 << 10;

  /** Bounds the time that a client can take with records that hold little data. */
  private static final int SOCKET_READS_PER_CALL = 8;

  private static final int CHUNKS_PER_TURN = 16;

  /** The most that an unfinished handshake holds, of which 50 KiB are Kafka's buffers. */
  static final int HANDSHAKE_BYTES = 110 << 10;

  /** Kafka's buffers grow by this much, for good, when a client announces an oversized record. */
  private static final int OVERSIZED_BYTES = 50 << 10;

  /** A chunk of a response, and over 10,000 key updates behind it. */
  private static final int MAX_UNSENT_BYTES = 512 << 10;

  private final SocketChannel socket;
  private final TlsBuffers buffers;
  private final Login login;

  /** Null until a worker has seen the start of the handshake. */
  private TlsSession session;

  // Leftover records; each is null if there is none.
  private ByteBuffer unread;
  private ByteBuffer unsent;

  /** The size of the records that a worker has or will get. */
  private int handshakeBytes;

  private boolean isPaused;
  private boolean hasEnded;

  /** The result of a worker: either records to send or a failure. */
  private record HandshakeStep(TlsSession session, ByteBuffer reply, IOException failure) {}

  TlsTransport(SocketChannel socket, TlsBuffers buffers, Login login) {
    this.socket = socket;
    this.buffers = buffers;
    this.login = login;
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    int start = target.position();
    if (watchesForEnd()) {
      ByteBuffer records = prepareRead(null, 0);
      hasEnded = socket.read(records) < 0;
      unread = records.flip().hasRemaining() ? TlsBuffers.copyOf(records) : null;
    } else if (!isPaused && !hasEnded) {
      try {
        receive(target);
      } catch (EOFException closeNotify) {
        hasEnded = true;
      }
    }
    int read = target.position() - start;
    return read == 0 && hasEnded ? -1 : read;
  }

  @Override
  public Progress send(PartQueue parts) throws IOException {
    if (unsent != null) {
      parts.countSent(socket.write(unsent));
      if (!unsent.hasRemaining()) {
        dropUnsent();
      }
    }
    for (int chunks = 0; unsent == null && !parts.isEmpty(); chunks++) {
      if (chunks == CHUNKS_PER_TURN) {
        return Progress.TURN_OVER;
      }
      ByteBuffer plaintext = buffers.plaintext();
      parts.drainTo(plaintext);
      ByteBuffer records = session.encrypt(plaintext.flip(), buffers.ciphertext().clear());
      parts.countSent(socket.write(records));
      unsent = records.hasRemaining() ? buffers.keep(records) : null;
    }
    return unsent == null ? Progress.DONE : Progress.BLOCKED;
  }

  @Override
  public boolean hasUnsent() {
    return unsent != null;
  }

  @Override
  public boolean hasUnread() {
    return hasEnded || (!isPaused && (hasPlaintext() || isEnough(unread)));
  }

  @Override
  public long heapBytes() {
    long bytes = (long) handshakeBytes + heapOf(unread) + heapOf(unsent);
    if (session == null) {
      return bytes;
    }
    if (!login.hasLoggedIn()) {
      return bytes + HANDSHAKE_BYTES;
    }
    return bytes + (session.hadOversizedRecord() ? OVERSIZED_BYTES : 0);
  }

  private static int heapOf(ByteBuffer records) {
    return records == null || records.isDirect() ? 0 : records.capacity();
  }

  @Override
  public boolean isPaused() {
    return isPaused && !watchesForEnd();
  }

  /**
   * A client may give up while its first message waits for a worker. Closing then cancels the work.
   * Later steps are not watched, because a last request may be among their records.
   */
  private boolean watchesForEnd() {
    return isPaused && session == null && unread == null;
  }

  @Override
  public boolean isOpen() {
    return socket.isOpen();
  }

  /** Sends close_notify, or the alert of a failed handshake, if the socket takes it at once. */
  @Override
  public void close() throws IOException {
    try (socket) {
      if (session != null && !isPaused) {
        queue(session.close());
        if (unsent != null) {
          socket.write(unsent);
        }
      }
    } finally {
      dropUnsent();
    }
  }

  private void receive(ByteBuffer target) throws IOException {
    if (hasPlaintext()) {
      session.drainTo(target);
    }
    ByteBuffer records = unread;
    unread = null;
    int readsLeft = SOCKET_READS_PER_CALL;
    while (target.hasRemaining()) {
      if (!isEnough(records)) {
        if (readsLeft == 0) {
          break;
        }
        records = prepareRead(records, target.remaining());
        hasEnded = socket.read(records) < 0;
        readsLeft = records.hasRemaining() ? 0 : readsLeft - 1;
        records.flip();
      } else if (session != null && session.isEstablished()) {
        if (session.decrypt(records, target)) {
          queueKeyUpdates();
          break; // An update costs far more than its few bytes, so the turn's time is checked.
        }
      } else {
        handshake(TlsBuffers.copyOf(records));
        return;
      }
    }
    if (records != null && records.hasRemaining()) {
      unread = records.isDirect() ? TlsBuffers.copyOf(records) : records;
    }
  }

  private void queueKeyUpdates() throws IOException {
    queue(session.takeKeyUpdates());
    if (unsent != null && unsent.remaining() > MAX_UNSENT_BYTES) {
      throw new IOException("TLS failed: the client causes key updates but does not read them");
    }
  }

  private boolean hasPlaintext() {
    return session != null && session.hasPlaintext();
  }

  /** Four bytes tell TLS from other protocols. */
  private boolean isEnough(ByteBuffer records) {
    return records != null
        && (session == null ? records.remaining() >= Integer.BYTES : session.accepts(records));
  }

  /** Leaves space for little more than is wanted, to keep leftovers small. */
  private ByteBuffer prepareRead(ByteBuffer partOfHeader, int wantedBytes) {
    ByteBuffer records = buffers.ciphertext();
    if (partOfHeader == null) {
      records.clear();
    } else if (partOfHeader.isDirect()) {
      records.compact();
    } else {
      records.clear().put(partOfHeader);
    }
    long end = (long) records.position() + wantedBytes + RECORD_BYTES;
    return records.limit((int) Math.min(end, records.capacity()));
  }

  private void handshake(ByteBuffer records) throws IOException {
    TlsSession current = session;
    if (current == null && !ForeignProtocol.isTls(records.getInt(0))) {
      String guess = ForeignProtocol.guess(records.getInt(0));
      throw new IOException(
          "received %s, but this listener expects a TLS handshake (%s)"
              .formatted(guess == null ? "plaintext" : guess, login.protocol()));
    }
    isPaused = true;
    handshakeBytes = records.capacity();
    login.runHandshake(
        current == null,
        () -> stepOnWorker(current == null ? login.newTlsSession() : current, records),
        step -> resume(step, records));
  }

  private static HandshakeStep stepOnWorker(TlsSession session, ByteBuffer records) {
    try {
      return new HandshakeStep(session, session.handshake(records), null);
    } catch (IOException e) {
      return new HandshakeStep(session, null, e);
    }
  }

  private void resume(HandshakeStep step, ByteBuffer records) throws IOException {
    isPaused = false;
    handshakeBytes = 0;
    session = step.session();
    if (step.failure() instanceof EOFException) {
      hasEnded = true;
      return;
    }
    if (step.failure() != null) {
      throw step.failure();
    }
    unread = join(records, unread);
    queue(step.reply());
    if (session.isEstablished()) {
      login.begin(session.session());
    }
  }

  /** Adds handshake messages, key updates or an alert to what the next {@link #send} writes. */
  private void queue(ByteBuffer records) {
    if (records.hasRemaining()) {
      ByteBuffer both = join(unsent, records);
      dropUnsent();
      unsent = both;
    }
  }

  /** Either may be null, and the first may be empty. */
  private static ByteBuffer join(ByteBuffer first, ByteBuffer second) {
    if (first == null || !first.hasRemaining()) {
      return second;
    }
    return second == null
        ? first
        : ByteBuffer.allocate(first.remaining() + second.remaining()).put(first).put(second).flip();
  }

  private void dropUnsent() {
    if (unsent != null) {
      buffers.release(unsent);
      unsent = null;
    }
  }
}
