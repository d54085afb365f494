package io.tidelog.storage.compaction;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.security.SecureRandom;

/**
 * SipHash-2-4 with 128 bits of output. Compaction takes two keys with one hash for the same key,
 * and deletes a record. So the hash has a secret, without which nobody can make keys collide. For
 * one thread.
 */
final class KeyHash {
  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final long secret0;
  private final long secret1;
  private long v0;
  private long v1;
  private long v2;
  private long v3;
  private long first;

  KeyHash(long secret0, long secret1) {
    this.secret0 = secret0;
    this.secret1 = secret1;
  }

  static KeyHash withRandomSecret() {
    SecureRandom random = new SecureRandom();
    return new KeyHash(random.nextLong(), random.nextLong());
  }

  void compute(byte[] key, int keyBytes) {
    v0 = secret0 ^ 0x736f6d6570736575L;
    v1 = secret1 ^ 0x646f72616e646f6dL ^ 0xee;
    v2 = secret0 ^ 0x6c7967656e657261L;
    v3 = secret1 ^ 0x7465646279746573L;
    int at = 0;
    for (; at <= keyBytes - Long.BYTES; at += Long.BYTES) {
      mix((long) WORDS.get(key, at), 2);
    }
    long last = (long) keyBytes << 56;
    for (int shift = 0; at < keyBytes; at++, shift += Byte.SIZE) {
      last |= (key[at] & 0xffL) << shift;
    }
    mix(last, 2);
    v2 ^= 0xee;
    mix(0, 4);
    first = v0 ^ v1 ^ v2 ^ v3;
    v1 ^= 0xdd;
    mix(0, 4);
  }

  /** The first half of the last hash. */
  long first() {
    return first;
  }

  long second() {
    return v0 ^ v1 ^ v2 ^ v3;
  }

  private void mix(long word, int rounds) {
    long a = v0;
    long b = v1;
    long c = v2;
    long d = v3 ^ word;
    for (int i = 0; i < rounds; i++) {
      a += b;
      c += d;
      b = Long.rotateLeft(b, 13) ^ a;
      d = Long.rotateLeft(d, 16) ^ c;
      a = Long.rotateLeft(a, 32) + d;
      c += b;
      b = Long.rotateLeft(b, 17) ^ c;
      d = Long.rotateLeft(d, 21) ^ a;
      c = Long.rotateLeft(c, 32);
    }
    v0 = a ^ word;
    v1 = b;
    v2 = c;
    v3 = d;
  }
}
