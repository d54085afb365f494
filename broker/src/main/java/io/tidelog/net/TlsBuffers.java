package io.tidelog.net;

import java.nio.ByteBuffer;

/**
 * The buffers that all TLS connections of one loop share. Their contents last for one call.
 *
 * @param plaintext what is encrypted next; direct, so that a file is read straight into it
 * @param ciphertext records from or for the socket. The JDK encrypts and decrypts in this buffer,
 *     and is so much faster on the heap that it pays for the copy to the socket.
 * @param spare holds one record: a handshake message, or plaintext that its reader has no space for
 */
record TlsBuffers(ByteBuffer plaintext, ByteBuffer ciphertext, ByteBuffer spare) {
  /** Eight full records: few system calls, and all copies stay in the processor's cache. */
  static final int CHUNK_BYTES = 128 << 10;

  /** More than the largest record that the JDK accepts. */
  private static final int SPARE_BYTES = 40 << 10;

  static TlsBuffers allocate() {
    return new TlsBuffers(
        ByteBuffer.allocateDirect(CHUNK_BYTES),
        ByteBuffer.allocate(CHUNK_BYTES + SPARE_BYTES),
        ByteBuffer.allocate(SPARE_BYTES));
  }
}
