/**
 * Job: gzip, snappy, lz4 and zstd as Kafka frames them, behind {@link io.tidelog.record.Codecs},
 * with memory use that does not depend on sizes declared in the compressed data.
 *
 * <p>Start reading at: {@link io.tidelog.record.compress.KafkaCodecs}.
 *
 * <p>Uses: record, and the native code of zstd-jni, lz4-java and snappy-java.
 *
 * <p>Threads: one {@code KafkaCodecs} per thread; nothing is shared.
 *
 * <p>The frames are those of record batch version 2, as Kafka 4.4.0 writes and reads them. The lz4
 * header checksum of older versions is not supported.
 */
package io.tidelog.record.compress;
