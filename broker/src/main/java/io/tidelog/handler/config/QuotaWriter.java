package io.tidelog.handler.config;

import io.tidelog.controller.QuotaEdit;
import io.tidelog.protocol.Request;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.ApiError;

/** Stores the quota changes that the handler has validated. */
public interface QuotaWriter {
  /** Returns the errors, if any, once this node's metadata shows the changes. */
  CompletableFuture<Map<ClientQuotaEntity, ApiError>> write(
      Request request, List<QuotaEdit> edits, boolean validateOnly);
}
