package io.tidelog.handler.config;

import io.tidelog.controller.Controller;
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
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.quota.ClientQuotaAlteration;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.requests.AlterClientQuotasRequest;
import org.apache.kafka.common.requests.AlterClientQuotasResponse;
import org.apache.kafka.common.requests.ApiError;

/** AlterClientQuotas: sets and removes quotas per entity. */
final class AlterClientQuotasHandler implements RequestHandler {
  private final Controller controller;
  private final Executor background;

  /**
   * @param background validates entities, which may resolve a host name
   */
  AlterClientQuotasHandler(Controller controller, Executor background) {
    this.controller = controller;
    this.background = background;
  }

  @Override
  public void handle(Request request, Responder responder) {
    AlterClientQuotasRequest requested = request.body(AlterClientQuotasRequest.class);
    Background.run(background, responder, () -> alter(requested, responder));
  }

  private void alter(AlterClientQuotasRequest requested, Responder responder) {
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
        controller.alterQuotas(edits, Controller.Mode.of(requested.validateOnly())),
        done -> response(errors));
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

  private static AlterClientQuotasResponseData response(Map<ClientQuotaEntity, ApiError> errors) {
    return AlterClientQuotasResponse.fromQuotaEntities(errors, 0).data();
  }
}
