package io.tidelog.storage.segment;

import io.tidelog.storage.scan.LogPart;

/**
 * The part of a segment that a reader may see.
 *
 * @param bytes the visible size of its {@code .log}
 * @param endOffset the offset after the last one that those bytes can hold, {@link LogPart#OPEN} if
 *     unknown
 */
public record Extent(int bytes, long endOffset) {}
