package io.tidelog.library;

/**
 * How the records of one append are compressed. {@code GZIP} comes with Java, and each of the
 * others needs its own jar.
 */
public enum Codec {
  GZIP,
  SNAPPY,
  LZ4,
  ZSTD
}
