/**
 * Job: the control side of share groups: their stored state, their settings and the topics of their
 * dead letters.
 *
 * <p>This package is internal and may change in any release.
 *
 * <p>Start reading at: {@link io.tidelog.coordinator.share.ShareServices}.
 *
 * <p>Uses: Kafka's share coordinator.
 *
 * <p>Threads: none.
 */
@Internal
package io.tidelog.coordinator.share;

import io.tidelog.disk.Internal;
