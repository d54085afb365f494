package io.tidelog.protocol;

import java.util.function.ObjIntConsumer;

/** The part of quota enforcement that only a handler can do. */
public interface RequestQuota {
  /** Whether this fetch must get an empty response, because its client is over a quota. */
  boolean rejectsFetch();

  /**
   * Whether this fetch found its byte quota used up, so that {@link #admitsFetched} may reject it.
   */
  boolean isOverByteRate();

  /**
   * Whether a fetch may return what it has found. Otherwise it must get an empty response.
   *
   * @param sizeBytes about the size of the response
   * @param hasMore whether it leaves records to the next fetch
   */
  boolean admitsFetched(long sizeBytes, boolean hasMore);

  /**
   * Counts partitions that the request is about to create or delete. A topic counts only once per
   * request. Any thread may call this.
   *
   * @throws org.apache.kafka.common.errors.ThrottlingQuotaExceededException if the change must not
   *     be made
   */
  void recordMutations(String topic, int partitions);

  /** Counts time that a worker spent on the request. Any thread may call this. */
  void recordWorkerTime(long nanos);

  /** {@link #recordMutations} of the request's quota; does nothing if it has none. */
  static ObjIntConsumer<String> mutationsOf(Request request) {
    return request.quota() == null ? (topic, partitions) -> {} : request.quota()::recordMutations;
  }
}
