package io.tidelog.coordinator.txn;

import io.tidelog.coordinator.ProducerClaim;
import java.util.Optional;

/**
 * An InitProducerId request of a transactional producer.
 *
 * @param transactionalId not null
 * @param timeoutMs the producer's transaction.timeout.ms
 * @param known the producer's current id and epoch, if it has them
 */
public record StartingProducer(
    String transactionalId, int timeoutMs, Optional<ProducerClaim> known) {}
