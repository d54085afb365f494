package io.tidelog.metrics.snapshot;

/**
 * The use of one budget or limit.
 *
 * @param name a stable name in snake case, which ends in the unit if that is bytes
 * @param used 0 for a limit that applies to each request
 * @param rejections how often the limit has rejected or paused a client
 */
public record BudgetUse(String name, long used, long limit, long rejections) {}
