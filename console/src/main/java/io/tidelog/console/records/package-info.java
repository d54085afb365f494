/**
 * Job: pages through, decodes and searches the records of a topic, and finds the schemas that
 * encode new records. One request does a bounded amount of work and returns a cursor, so a long
 * search needs no state, and a client cancels it by not continuing.
 *
 * <p>Start reading at: {@link io.tidelog.console.records.RecordsApi}, then {@link
 * io.tidelog.console.records.TopicScan}.
 *
 * <p>Uses: config, console.backend, http, inspect, record, record.compress, schemas,
 * schemas.format, schemas.source, security.acl, storage.runtime.
 *
 * <p>Threads: the console's request threads; at most two read records at a time.
 */
package io.tidelog.console.records;
