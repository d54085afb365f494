/**
 * Job: replace one class of Kafka in the {@code tidelog} program, whose jar precedes Kafka's on the
 * class path. No published library has this package.
 *
 * <p>Start reading at: {@link AppInfoParser}.
 *
 * <p>Uses: nothing of Tidelog.
 *
 * <p>Threads: any.
 */
package org.apache.kafka.common.utils.internals;
