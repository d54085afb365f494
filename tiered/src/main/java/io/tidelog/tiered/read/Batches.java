package io.tidelog.tiered.read;

import java.nio.ByteBuffer;

/**
 * The result of a remote read.
 *
 * @param bytes whole, valid batches on the heap; possibly none
 * @param nextOffset where the next read continues
 */
public record Batches(ByteBuffer bytes, long nextOffset) {}
