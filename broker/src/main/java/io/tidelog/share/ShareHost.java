package io.tidelog.share;

import io.tidelog.coordinator.share.ShareServices;
import io.tidelog.metrics.ShareProbe;
import io.tidelog.storage.limit.Limit;
import io.tidelog.storage.store.Surroundings;

/** What all share partitions of a broker use. */
record ShareHost(
    ShareServices services, Surroundings around, ShareProbe.Counters counters, Limit ranges) {
  long nowMs() {
    return around.elapsedMs();
  }
}
