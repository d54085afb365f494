/**
 * Job: the public API for running a broker. The package {@code broker.node} does the work. A member
 * that names a type of another package of Tidelog is internal.
 *
 * <p>Start reading at: {@link io.tidelog.broker.Broker}.
 *
 * <p>Uses: broker.node, disk, metrics, storage.runtime, storage.store, slf4j.
 *
 * <p>Threads: one thread calls start and close; any thread may call the getters. No thread is left
 * after close.
 */
package io.tidelog.broker;
