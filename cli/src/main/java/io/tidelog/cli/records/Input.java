package io.tidelog.cli.records;

import java.util.List;
import org.apache.kafka.common.header.Header;

/**
 * A record to send. Every component but the headers may be null.
 *
 * @param partition null to leave it to the partitioner
 * @param timestamp null for the current time
 */
@SuppressWarnings("ArrayRecordComponent") // never compared
record Input(byte[] key, byte[] value, List<Header> headers, Integer partition, Long timestamp) {}
