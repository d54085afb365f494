package io.tidelog.record.compress;

/** A codec that holds memory outside of the Java heap. */
interface NativeState {

  /** Frees the native memory. The codec must not be used afterwards. */
  void free();
}
