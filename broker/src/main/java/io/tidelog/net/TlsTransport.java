package io.tidelog.net;

import io.tidelog.net.PartQueue.Progress;
import io.tidelog.protocol.OneLine;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;

/**
 * Moves bytes between a socket and an {@link SSLEngine}, many records per system call. It works in
 * the loop's {@link TlsBuffers} and keeps only leftovers, so an idle connection holds no buffer.
 * The engine's handshake computations run on a worker thread, during which the loop leaves it
 * alone.
 */
final class TlsTransport implements Transport {
  /** A full record with its header, padding and tag. */
  private static final int RECORD_BYTES = 17 << 10;

  /** Bounds the time that a client can take with records that hold no data. */
  private static final int SOCKET_READS_PER_CALL = 8;

  private static final int CHUNKS_PER_TURN = 16;

  /** Only a client that requests key updates and never reads can exceed this. */
  private static final int MAX_UNSENT_BYTES = 2 * TlsBuffers.CHUNK_BYTES;

  /** A key update costs the loop far more than its sender, so data has to pay for it. */
  private static final int CREDIT_PER_EMPTY_RECORD = 1 << 10;

  private static final int MAX_CREDIT = 32 * CREDIT_PER_EMPTY_RECORD;

  private final SocketChannel socket;
  private final TlsBuffers buffers;
  private final Login login;

  /** Null until the client has sent the start of a handshake. */
  private SSLEngine engine;

  // Leftovers; each is null if there is none.
  private ByteBuffer unreadCiphertext;
  private ByteBuffer unreadPlaintext;
  private ByteBuffer unsent;

  private int credit = MAX_CREDIT;
  private boolean needsBytes = true;
  private boolean isPaused;
  private boolean isEstablished;
  private boolean hasEnded;

  TlsTransport(SocketChannel socket, TlsBuffers buffers, Login login) {
    this.socket = socket;
    this.buffers = buffers;
    this.login = login;
  }

  @Override
  public int read(ByteBuffer target) throws IOException {
    int start = target.position();
    if (unreadPlaintext != null) {
      Part.copy(unreadPlaintext, target);
      unreadPlaintext = unreadPlaintext.hasRemaining() ? unreadPlaintext : null;
    }
    if (canDecryptInto(target)) {
      ByteBuffer records = buffers.ciphertext().clear();
      if (unreadCiphertext != null) {
        records.put(unreadCiphertext);
      }
      receive(records.flip(), target);
      unreadCiphertext = join(null, records);
    }
    int read = target.position() - start;
    return read == 0 && hasEnded ? -1 : read;
  }

  @Override
  public Progress send(PartQueue parts) throws IOException {
    if (unsent != null) {
      parts.countSent(socket.write(unsent));
      unsent = unsent.hasRemaining() ? unsent : null;
    }
    for (int chunks = 0; unsent == null && !parts.isEmpty(); chunks++) {
      if (chunks == CHUNKS_PER_TURN) {
        return Progress.TURN_OVER;
      }
      ByteBuffer plaintext = buffers.plaintext().clear();
      parts.drainTo(plaintext);
      plaintext.flip();
      while (plaintext.hasRemaining()) {
        ByteBuffer records = encrypt(plaintext);
        if (unsent == null) {
          parts.countSent(socket.write(records));
        }
        unsent = join(unsent, records);
      }
    }
    return unsent == null ? Progress.DONE : Progress.BLOCKED;
  }

  @Override
  public boolean hasUnsent() {
    return unsent != null;
  }

  @Override
  public boolean hasUnread() {
    return unreadPlaintext != null || (unreadCiphertext != null && !needsBytes) || hasEnded;
  }

  @Override
  public boolean isPaused() {
    return isPaused;
  }

  @Override
  public boolean isOpen() {
    return socket.isOpen();
  }

  /** Sends close_notify, or the alert of a failed handshake, if the socket takes it at once. */
  @Override
  public void close() throws IOException {
    try (socket) {
      if (engine != null && !isPaused) {
        engine.closeOutbound();
        wrapControlRecord();
        if (unsent != null) {
          socket.write(unsent);
        }
        engine.closeInbound(); // A native engine frees its memory here.
      }
    } catch (RuntimeException e) {
      throw failure(e);
    }
  }

  private boolean canDecryptInto(ByteBuffer target) {
    return target.hasRemaining() && !isPaused && !hasEnded;
  }

  private void receive(ByteBuffer records, ByteBuffer target) throws IOException {
    int readsLeft = SOCKET_READS_PER_CALL;
    while (canDecryptInto(target)) {
      if (records.hasRemaining() && !needsBytes) {
        if (engine == null) {
          begin(records);
        } else {
          decrypt(records, target);
        }
      } else if (readsLeft == 0) {
        return;
      } else {
        readsLeft = readSocket(records, target.remaining()) ? readsLeft - 1 : 0;
      }
    }
  }

  /** Reads little more than is wanted, to keep leftovers small. Returns whether more may wait. */
  private boolean readSocket(ByteBuffer records, int wantedBytes) throws IOException {
    records.compact();
    long end = (long) records.position() + wantedBytes + RECORD_BYTES;
    int read = socket.read(records.limit((int) Math.min(end, records.capacity())));
    boolean isFull = !records.hasRemaining();
    records.flip();
    hasEnded = read < 0;
    needsBytes = read <= 0;
    return isFull;
  }

  private void begin(ByteBuffer records) throws IOException {
    if (records.remaining() < Integer.BYTES) {
      needsBytes = true;
      return;
    }
    int firstBytes = records.getInt(records.position());
    if (!ForeignProtocol.isTls(firstBytes)) {
      String guess = ForeignProtocol.guess(firstBytes);
      throw new IOException(
          "received %s, but this listener expects a TLS handshake (%s)"
              .formatted(guess == null ? "plaintext" : guess, login.protocol()));
    }
    isPaused = true;
    login.newEngine(
        created -> {
          engine = created;
          resume();
        });
  }

  private void decrypt(ByteBuffer records, ByteBuffer target) throws IOException {
    try {
      ByteBuffer overflow = buffers.spare().clear();
      SSLEngineResult result = engine.unwrap(records, new ByteBuffer[] {target, overflow});
      unreadPlaintext = join(null, overflow.flip());
      switch (result.getStatus()) {
        case OK -> {
          countRecord(result.bytesProduced());
          advance(result.getHandshakeStatus());
        }
        case BUFFER_UNDERFLOW -> needsBytes = true;
        case CLOSED -> hasEnded = true;
        case BUFFER_OVERFLOW -> throw new SSLException("a record is too large");
      }
    } catch (SSLException | RuntimeException e) {
      throw failure(e);
    }
  }

  private void countRecord(int dataBytes) throws SSLException {
    if (isEstablished) {
      credit =
          Math.min(MAX_CREDIT, credit + (dataBytes > 0 ? dataBytes : -CREDIT_PER_EMPTY_RECORD));
      if (credit < 0) {
        throw new SSLException(
            "the client sent too many records without data, such as key updates");
      }
    }
  }

  /** Returns records for as much of the plaintext as fits into the loop's buffer. */
  private ByteBuffer encrypt(ByteBuffer plaintext) throws IOException {
    ByteBuffer records = buffers.ciphertext().clear();
    while (plaintext.hasRemaining()) {
      SSLEngineResult result = engine.wrap(plaintext, records);
      if (result.getStatus() == Status.BUFFER_OVERFLOW && records.position() > 0) {
        break;
      }
      if (result.getStatus() != Status.OK || result.bytesProduced() == 0) {
        throw new IOException("Broken pipe: the TLS session is closed");
      }
    }
    return records.flip();
  }

  private void resume() throws IOException {
    isPaused = false;
    try {
      advance(engine.getHandshakeStatus());
    } catch (SSLException | RuntimeException e) {
      throw failure(e);
    }
  }

  /** Does what the engine asks for, until it needs more input. */
  private void advance(HandshakeStatus first) throws SSLException {
    if (isEstablished
        && (first == HandshakeStatus.NOT_HANDSHAKING || first == HandshakeStatus.FINISHED)) {
      return;
    }
    // TLS 1.3 has no renegotiation, but its key updates need a reply.
    if (isEstablished && !engine.getSession().getProtocol().equals("TLSv1.3")) {
      throw new SSLException("renegotiation is not supported");
    }
    HandshakeStatus status = first;
    while (status == HandshakeStatus.NEED_WRAP) {
      SSLEngineResult result = wrapControlRecord();
      if (result.getStatus() != Status.OK) {
        throw new SSLException("the session was closed");
      }
      status = result.getHandshakeStatus();
    }
    if (status == HandshakeStatus.NEED_TASK) {
      if (isEstablished) {
        // The loop must be able to encrypt responses at any time.
        throw new SSLException("authentication after the handshake is not supported");
      }
      isPaused = true;
      login.runHandshakeTasks(engine, done -> resume());
    } else if (!isEstablished && status == HandshakeStatus.FINISHED) {
      isEstablished = true;
      login.begin(engine.getSession());
    } else if (!isEstablished && status == HandshakeStatus.NOT_HANDSHAKING) {
      throw new SSLException("it ended without finishing");
    }
  }

  /** Queues a handshake message or an alert. The next {@link #send} writes it. */
  private SSLEngineResult wrapControlRecord() throws SSLException {
    if (unsent != null && unsent.remaining() > MAX_UNSENT_BYTES) {
      throw new SSLException("the client requests key updates but does not read them");
    }
    ByteBuffer record = buffers.spare().clear();
    SSLEngineResult result = engine.wrap(ByteBuffer.allocate(0), record);
    unsent = join(unsent, record.flip());
    return result;
  }

  private IOException failure(Exception cause) {
    String what = isEstablished ? "TLS failed: " : "the TLS handshake failed: ";
    return new IOException(what + OneLine.of(String.valueOf(cause.getMessage())), cause);
  }

  /** Moves bytes out of a shared buffer, to the end of a leftover. */
  private static ByteBuffer join(ByteBuffer leftover, ByteBuffer more) {
    if (!more.hasRemaining()) {
      return leftover;
    }
    return leftover == null
        ? ByteBuffer.allocate(more.remaining()).put(more).flip()
        : ByteBuffer.allocate(leftover.remaining() + more.remaining())
            .put(leftover)
            .put(more)
            .flip();
  }
}
