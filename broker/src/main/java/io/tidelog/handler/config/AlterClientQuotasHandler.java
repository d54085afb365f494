package io.tidelog.handler.config;

import io.tidelog.controller.QuotaEdit;
import io.tidelog.handler.common.Background;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.AlterClientQuotasResponse;
import org.apache.kafka.common.requests.ApiError;

/**
 * AlterClientQuotas: sets and removes quotas per entity.
 *
 * @param background validates entities, which may resolve a host name
 */
record AlterClientQuotasHandler(QuotaWriter writer, Executor background) implements RequestHandler {
  @Override
  public void handle(Request request, Responder responder) {
    Background.run(background, responder, () -> alter(request, responder));
  }

  private void alter(Request request, Responder responder) {
    AlterClientQuotasRequest requested = request.body(AlterClientQuotasRequest.class);
    Map<ClientQuotaEntity, ApiError> errors = new HashMap<>();
    List<QuotaEdit> edits = new ArrayList<>();
    for (ClientQuotaAlteration part : requested.entries()) {
      try {
        if (errors.containsKey(part.entity())) {
          throw new InvalidRequestException("Ignoring duplicate entity " + part.entity());
        }
        errors.put(part.entity(), ApiError.NONE);
        QuotaEdit edit = edit(part);
        edit.check();
        edits.add(edit);
      } catch (ApiException rejected) {
        errors.put(part.entity(), ApiError.fromThrowable(rejected));
      }
    }
    edits.removeIf(edit -> errors.get(edit.entity()).isFailure());
    responder.completeWhenDone(
        writer.write(request, edits, requested.validateOnly()),
        written -> {
          errors.putAll(written);
          return AlterClientQuotasResponse.fromQuotaEntities(errors, 0).data();
        });
  }

  private static QuotaEdit edit(ClientQuotaAlteration part) {
    Map<String, Double> values = new HashMap<>();
    for (ClientQuotaAlteration.Op op : part.ops()) {
      if (values.containsKey(op.key())) {
        throw new InvalidRequestException(
            "Duplicate quota key "
                + op.key()
                + " not updating quota for this entity "
                + part.entity());
      }
      values.put(op.key(), op.value());
    }
    return new QuotaEdit(part.entity(), values);
  }
}
