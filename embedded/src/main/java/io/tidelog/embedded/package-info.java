/**
 * Job: the public API of a broker for tests, and the class loader that isolates that broker. No
 * class here refers to Kafka or to the broker.
 *
 * <p>Start reading at: {@link io.tidelog.embedded.EmbeddedTidelog}.
 *
 * <p>Uses: embedded.bridge.
 *
 * <p>Threads: any thread may call a broker and its faults. A builder belongs to one thread.
 */
package io.tidelog.embedded;
