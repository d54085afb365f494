package io.tidelog.controller;

import java.util.List;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/**
 * What the controller decided for one request.
 *
 * @param records the records to append to the metadata log; may be empty
 * @param response returned to the caller once the records are durable and published
 */
record ControllerResult<T>(List<ApiMessageAndVersion> records, T response) {
  static ControllerResult<Void> of(List<ApiMessageAndVersion> records) {
    return new ControllerResult<>(records, null);
  }
}
