/**
 * Job: counts what clients can grow against its limit, divides it among clients, and words and logs
 * the rejections.
 *
 * <p>Start reading at: {@link io.tidelog.storage.limit.Limit}.
 *
 * <p>Uses: storage.pace.
 *
 * <p>Threads: any thread may use a limit. Only the shares of clients take a lock.
 */
package io.tidelog.storage.limit;
