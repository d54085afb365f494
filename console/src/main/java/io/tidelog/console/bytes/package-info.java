/**
 * Job: the API behind the playground, the byte view and the log of a partition. The broker's own
 * classes make every decision: the validator, the index search, retention, the compaction plan and
 * verify. This package bounds the work of a request and shapes the results. It writes no file.
 *
 * <p>Start reading at: {@link io.tidelog.console.bytes.BytesRoutes}, then {@link
 * io.tidelog.console.bytes.ByteView} and {@link io.tidelog.console.bytes.StoredBatches}.
 *
 * <p>Uses: broker.node, console.backend, console.records, disk, handler.common, http, metrics,
 * record, record.compress, replica, schemas, schemas.format, security.acl, storage.checkpoint,
 * storage.compaction, storage.config, storage.heal, storage.ids, storage.log, storage.producer,
 * storage.readonly, storage.scan, storage.segment, storage.store, storage.tools.explain,
 * storage.tools.verify, storage.view, Kafka's error codes and compression streams, slf4j.
 *
 * <p>Threads: a request runs on a console thread and opens segment files for itself. At most one
 * verification and one replay of producer state run, each on a thread of its own.
 */
package io.tidelog.console.bytes;
