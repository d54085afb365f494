/**
 * Job: the only types that both the user's class loader and the isolated one see.
 *
 * <p>Start reading at: {@link io.tidelog.embedded.bridge.Node}.
 *
 * <p>Uses: only the JDK.
 *
 * <p>Threads: a node is thread-safe, and the records are immutable.
 */
package io.tidelog.embedded.bridge;
