package io.tidelog.metrics;

/**
 * What clients have produced and fetched since startup. As in Kafka, a request counts once for each
 * of its partitions.
 *
 * @param bytesIn of the appended batches, as the producers sent them
 * @param bytesOut of the batches in fetch responses
 * @param messagesIn records appended; a duplicate batch adds none
 * @param produceRequests including the failed ones
 * @param fetchRequests including the failed ones
 * @param bytesRejected of the batches of failed produce requests
 */
public record Traffic(
    long bytesIn,
    long bytesOut,
    long messagesIn,
    long produceRequests,
    long fetchRequests,
    long failedProduceRequests,
    long failedFetchRequests,
    long bytesRejected) {}
