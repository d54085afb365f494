package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.ControllerChannel;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.raft.RaftNode;
import io.tidelog.replica.TopicsListener;
import java.io.Closeable;
import org.apache.kafka.common.Endpoint;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ControllerRegistrationRequestData;
import org.apache.kafka.common.requests.ControllerRegistrationRequest;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.metadata.ControllerRegistration;
import org.apache.kafka.server.common.MetadataVersion;

/**
 * Keeps this controller's listeners and features in the metadata. Clients find controllers there,
 * and the active controller raises a feature only if all controllers support the new level.
 */
final class ControllerRegistrar implements TopicsListener, Closeable {
  private static final long TIMEOUT_MS = 5000;
  private static final long RETRY_MS = 1000;

  private final NodeContext context;
  private final ControllerChannel channel;
  private final Uuid incarnationId = Uuid.randomUuid();

  /** Guarded by this, like the next two. */
  private boolean isMissing;

  private boolean isSending;
  private boolean isClosed;

  ControllerRegistrar(NodeContext context, RaftNode raft) {
    this.context = context;
    this.channel = new ControllerChannel(context, "registration", raft::leader);
  }

  @Override
  public synchronized void changed(MetadataDelta delta, MetadataImage image) {
    ControllerRegistration stored = image.cluster().controllers().get(context.nodeId());
    isMissing =
        image
                .features()
                .metadataVersion()
                .filter(MetadataVersion::isControllerRegistrationSupported)
                .isPresent()
            && (stored == null || !stored.incarnationId().equals(incarnationId));
    if (!isSending) {
      sendIfMissing();
    }
  }

  /** Only the image proves success, so every attempt is followed by another look at it. */
  private synchronized void sendIfMissing() {
    isSending = isMissing && !isClosed;
    if (isSending) {
      channel
          .send(new ControllerRegistrationRequest.Builder(request()), TIMEOUT_MS)
          .whenComplete((response, failure) -> context.after(RETRY_MS, this::sendIfMissing));
    }
  }

  private ControllerRegistrationRequestData request() {
    ControllerRegistrationRequestData request =
        new ControllerRegistrationRequestData()
            .setControllerId(context.nodeId())
            .setIncarnationId(incarnationId);
    for (Endpoint endpoint : context.cluster().controllerEndpoints()) {
      request
          .listeners()
          .add(
              new ControllerRegistrationRequestData.Listener()
                  .setName(endpoint.listener())
                  .setHost(endpoint.host())
                  .setPort(endpoint.port())
                  .setSecurityProtocol(endpoint.securityProtocol().id));
    }
    context
        .host()
        .supportedFeatures()
        .forEach((name, range) ->
            request
                .features()
                .add(
                    new ControllerRegistrationRequestData.Feature()
                        .setName(name)
                        .setMinSupportedVersion(range.lowest())
                        .setMaxSupportedVersion(range.highest())));
    return request;
  }

  @Override
  public void close() {
    synchronized (this) {
      isClosed = true;
    }
    channel.close();
  }
}
