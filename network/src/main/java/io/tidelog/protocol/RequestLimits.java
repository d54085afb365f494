package io.tidelog.protocol;

import io.tidelog.storage.limit.Limit;

/**
 * What decoded requests may take of the heap.
 *
 * @param elements the array elements and tagged fields of one request
 * @param memoryBytes the estimated heap of one request
 */
public record RequestLimits(Limit elements, Limit memoryBytes) {}
