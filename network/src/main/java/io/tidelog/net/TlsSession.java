package io.tidelog.net;

import io.tidelog.protocol.OneLine;
import io.tidelog.protocol.Peer;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSession;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.apache.kafka.common.network.SslTransportLayer;

/**
 * Kafka's {@link SslTransportLayer} between buffers. It gets one record at a time, so that records
 * without data can be limited and its own buffers never need compacting. One thread at a time may
 * use this: a worker during the handshake, then the loop.
 */
final class TlsSession {
  /** Content type (1 byte), version (2) and length (2). */
  private static final int HEADER_BYTES = 5;

  /** The JDK's packet size. It accepts records of twice that, with larger buffers. */
  private static final int MAX_USUAL_RECORD_BYTES = 16_709;

  private static final int LENGTH_AT = 3;
  private static final byte HANDSHAKE_RECORD = 0x16;

  private static final int MAX_RECORD_DATA_BYTES = 16 << 10;

  private static final int FREE_EMPTY_RECORDS = 32;

  private final SSLEngine engine;
  private final MemoryChannel channel;
  private final SslTransportLayer layer;

  /** What the layer has not yet got of the current record; 0 between records. */
  private int recordBytesLeft;

  /**
   * Each record with data, in either direction, allows one without. At a key's limit, the JDK asks
   * for an update after every record that it reads, until the first reply arrives. So there can be
   * as many updates in a row as there were records in flight.
   */
  private long emptyRecordsLeft = FREE_EMPTY_RECORDS;

  private boolean isEstablished;
  private boolean hasPlaintext;
  private boolean hadOversizedRecord;

  TlsSession(SSLEngine engine, Peer peer) throws IOException {
    this.engine = engine;
    this.channel = new MemoryChannel(peer);
    this.layer =
        SslTransportLayer.create(
            peer.connectionId(), channel.key(), engine, MemoryChannel.NO_REGISTRY);
  }

  boolean isEstablished() {
    return isEstablished;
  }

  boolean hadOversizedRecord() {
    return hadOversizedRecord;
  }

  SSLSession session() {
    return layer.sslSession();
  }

  /** Whether these bytes are enough to make progress with. */
  boolean accepts(ByteBuffer records) {
    return records.remaining() >= (recordBytesLeft > 0 ? 1 : HEADER_BYTES);
  }

  /** Whether the layer may hold plaintext for which the last target had no space. */
  boolean hasPlaintext() {
    return hasPlaintext;
  }

  /**
   * Continues the handshake until it is complete or needs more than these bytes.
   *
   * @return the records to send
   * @throws EOFException if the client has closed the session
   */
  ByteBuffer handshake(ByteBuffer records) throws IOException {
    try {
      while (!layer.ready()) {
        if (engine.getHandshakeStatus() != HandshakeStatus.NEED_UNWRAP) {
          layer.handshake();
        } else if (accepts(records)) {
          int limit = records.limit();
          int start = offer(records);
          try {
            layer.handshake();
          } finally {
            withdraw(records, start, limit);
          }
        } else {
          break;
        }
      }
    } catch (EOFException e) {
      throw e;
    } catch (IOException | RuntimeException e) {
      throw failure(e);
    }
    isEstablished = layer.ready();
    return channel.takeOutput();
  }

  /** Moves the plaintext that the layer holds to the target. */
  void drainTo(ByteBuffer target) throws IOException {
    read(target);
  }

  /**
   * Consumes at most one record. The layer must hold no plaintext, and the target must have space.
   *
   * @return whether the record had no data or caused a key update. Call {@link #takeKeyUpdates}
   *     then.
   * @throws EOFException if the client has closed the session
   */
  boolean decrypt(ByteBuffer records, ByteBuffer target) throws IOException {
    // Kafka's layer rejects this too, but logs an error of its own. TLS 1.3 encrypts the type.
    if (recordBytesLeft == 0 && records.get(records.position()) == HANDSHAKE_RECORD) {
      throw failure(new SSLException("renegotiation is not supported"));
    }
    int limit = records.limit();
    int start = offer(records);
    int dataBytes;
    try {
      dataBytes = read(target);
    } finally {
      withdraw(records, start, limit);
    }
    if (recordBytesLeft > 0) {
      return false;
    }
    emptyRecordsLeft += dataBytes > 0 ? 1 : -1;
    if (emptyRecordsLeft < 0) {
      throw failure(
          new SSLException("the client sent too many records without data, such as key updates"));
    }
    HandshakeStatus status = engine.getHandshakeStatus();
    if (status == HandshakeStatus.NEED_TASK) {
      // Kafka's layer runs no task after the handshake, and would spin on the next record.
      throw failure(new SSLException("authentication after the handshake is not supported"));
    }
    return dataBytes == 0 || status == HandshakeStatus.NEED_WRAP;
  }

  /**
   * Returns the key updates that the engine wants to send. Kafka's layer leaves them on the heap
   * until the next response, which a producer with acks=0 never gets.
   */
  ByteBuffer takeKeyUpdates() throws IOException {
    try {
      while (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
        ByteBuffer record = ByteBuffer.allocate(engine.getSession().getPacketBufferSize());
        if (engine.wrap(ByteBuffer.allocate(0), record).bytesProduced() == 0) {
          break;
        }
        channel.write(record.flip());
      }
    } catch (SSLException e) {
      throw failure(e);
    }
    return channel.takeOutput();
  }

  /**
   * Encrypts all of the plaintext.
   *
   * @param space where the records go if they fit
   * @return the records
   */
  ByteBuffer encrypt(ByteBuffer plaintext, ByteBuffer space) throws IOException {
    emptyRecordsLeft += 1 + plaintext.remaining() / MAX_RECORD_DATA_BYTES;
    channel.writeTo(space);
    try {
      layer.write(plaintext);
    } catch (EOFException closed) {
      // The plaintext remains.
    } catch (IOException | RuntimeException e) {
      channel.takeOutput();
      throw failure(e);
    }
    ByteBuffer records = channel.takeOutput();
    if (plaintext.hasRemaining()) {
      throw new IOException("Broken pipe: the TLS session is closed");
    }
    return records;
  }

  /** Returns close_notify, or the alert of a failed handshake. */
  ByteBuffer close() throws IOException {
    try {
      layer.close();
    } catch (RuntimeException e) {
      throw failure(e);
    }
    return channel.takeOutput();
  }

  private int read(ByteBuffer target) throws IOException {
    int read;
    try {
      read = layer.read(target);
    } catch (SSLException | RuntimeException e) {
      throw failure(e);
    }
    hasPlaintext = !target.hasRemaining() && layer.hasBytesBuffered();
    return read;
  }

  /** Lets the layer read to the end of the current record. Returns the position. */
  private int offer(ByteBuffer records) {
    int start = records.position();
    if (recordBytesLeft == 0) {
      recordBytesLeft = HEADER_BYTES + Short.toUnsignedInt(records.getShort(start + LENGTH_AT));
      hadOversizedRecord |= recordBytesLeft > MAX_USUAL_RECORD_BYTES;
    }
    channel.readFrom(records.limit(Math.min(records.limit(), start + recordBytesLeft)));
    return start;
  }

  private void withdraw(ByteBuffer records, int start, int limit) {
    channel.endInput();
    recordBytesLeft -= records.position() - start;
    records.limit(limit);
  }

  private IOException failure(Exception thrown) {
    Throwable cause =
        thrown instanceof SslAuthenticationException && thrown.getCause() != null
            ? thrown.getCause()
            : thrown;
    String what = isEstablished ? "TLS failed: " : "the TLS handshake failed: ";
    return new IOException(what + OneLine.of(String.valueOf(cause.getMessage())), cause);
  }
}
