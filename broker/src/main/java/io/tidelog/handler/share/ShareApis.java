package io.tidelog.handler.share;

import io.tidelog.coordinator.share.ShareServices;
import io.tidelog.feature.NodeCall;
import io.tidelog.feature.NodeFeature;
import io.tidelog.health.FeatureReport;
import io.tidelog.metrics.ShareProbe;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.Workers;
import io.tidelog.replica.CombinedNode;
import io.tidelog.security.acl.LoopHandler;
import io.tidelog.security.acl.Permission;
import io.tidelog.share.InFlight;
import io.tidelog.share.ShareFindings;
import io.tidelog.storage.store.Surroundings;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** The entry point of this package. It loads the rest at the first request. */
public final class ShareApis implements NodeFeature {
  private final CombinedNode node;
  private final Supplier<? extends ShareServices> services;
  private final int maxBytes;
  private final Surroundings around;
  private final Workers workers;
  private volatile ShareHandler handler;
  private boolean isClosed;

  /**
   * @param maxBytes fetch.max.bytes
   */
  public ShareApis(
      CombinedNode node,
      Supplier<? extends ShareServices> services,
      int maxBytes,
      Surroundings around,
      Workers workers) {
    this.node = node;
    this.services = services;
    this.maxBytes = maxBytes;
    this.around = around;
    this.workers = workers;
  }

  public Map<ApiKeys, RequestHandler> handlers() {
    LoopHandler both =
        new LoopHandler() {
          @Override
          public void listQuestions(Request request, BiConsumer<Permission, String> question) {
            started().listQuestions(request, question);
          }

          @Override
          public void handle(Request request, Responder responder) {
            started().handle(request, responder);
          }
        };
    return Map.of(ApiKeys.SHARE_FETCH, both, ApiKeys.SHARE_ACKNOWLEDGE, both);
  }

  private ShareHandler started() {
    return handler == null ? start() : handler;
  }

  private synchronized ShareHandler start() {
    if (isClosed && handler == null) {
      throw Errors.SHARE_SESSION_NOT_FOUND.exception();
    }
    if (handler == null) {
      handler = new ShareHandler(node, services.get(), maxBytes, around, workers.disk());
    }
    return handler;
  }

  @Override
  public Phase shutdownPhase() {
    return Phase.REQUESTS;
  }

  @Override
  public List<NodeCall> calls() {
    return List.of(InFlight.servedBy(node.features()));
  }

  @Override
  public FeatureReport report() {
    return node.features().find(ShareProbe.class).map(ShareFindings::of).orElse(FeatureReport.NONE);
  }

  /** Completes the fetches that wait for records, and unloads the share partitions. */
  @Override
  public synchronized void close() {
    isClosed = true;
    if (handler != null) {
      handler.close();
    }
  }
}
