/**
 * Job: an example of Tidelog's library API that forwards records to Kafka.
 *
 * <p>Start reading at: {@link com.example.outbox.Outbox}.
 *
 * <p>Uses: Tidelog's package library, Kafka's producer.
 *
 * <p>Threads: the main thread appends, and one other forwards.
 */
package com.example.outbox;
