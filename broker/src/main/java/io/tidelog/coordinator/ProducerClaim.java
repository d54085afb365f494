package io.tidelog.coordinator;

/**
 * The identity that a producer states in a request.
 *
 * @param transactionalId its transactional.id; null or empty is rejected
 * @param producerId its producer id
 * @param producerEpoch its producer epoch
 */
public record ProducerClaim(String transactionalId, long producerId, short producerEpoch) {

  /** Whether it has a transactional id. */
  public boolean isNamed() {
    return transactionalId != null && !transactionalId.isEmpty();
  }
}
