package io.tidelog.coordinator;

/**
 * The identity that a producer states in a request.
 *
 * @param transactionalId its transactional.id; null or empty is rejected
 * @param producerId its producer id
 * @param producerEpoch its producer epoch
 * @param client whom new state is charged to; null if the request does not say, as a broker's
 */
public record ProducerClaim(
    String transactionalId, long producerId, short producerEpoch, String client) {

  public ProducerClaim(String transactionalId, long producerId, short producerEpoch) {
    this(transactionalId, producerId, producerEpoch, null);
  }

  /** Whether it has a transactional id. */
  public boolean isNamed() {
    return transactionalId != null && !transactionalId.isEmpty();
  }
}
