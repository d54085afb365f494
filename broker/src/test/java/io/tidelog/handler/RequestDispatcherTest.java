package io.tidelog.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Frames;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestDecoder;
import io.tidelog.protocol.RequestHandler;
import java.nio.ByteBuffer;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class RequestDispatcherTest {
  private final Map<ApiKeys, Boolean> heldBuffer = new EnumMap<>(ApiKeys.class);

  @Test
  void each_request_reaches_its_handler_and_only_produce_keeps_its_buffer() throws Exception {
    Dispatcher dispatcher =
        new RequestDispatcher(
            new Frames.NoFacts(), List.of(family(ApiKeys.PRODUCE), family(ApiKeys.JOIN_GROUP)));
    RequestDecoder decoder = new RequestDecoder(dispatcher.supportedApis());
    for (ApiKeys api : List.of(ApiKeys.PRODUCE, ApiKeys.JOIN_GROUP)) {
      ByteBuffer frame = Frames.of(api, api.latestVersion(false), api.messageType.newRequest());
      Request request = decoder.decode(frame, Frames.PEER, null, () -> {});
      assertThat(request.holdsBuffer()).isTrue();
      dispatcher.dispatch(request, null);
    }
    assertThat(heldBuffer).isEqualTo(Map.of(ApiKeys.PRODUCE, true, ApiKeys.JOIN_GROUP, false));
  }

  @Test
  void an_api_cannot_have_two_handlers() {
    assertThatThrownBy(() ->
            new RequestDispatcher(
                new Frames.NoFacts(), List.of(family(ApiKeys.FETCH), family(ApiKeys.FETCH))))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("Fetch");
  }

  private Map<ApiKeys, RequestHandler> family(ApiKeys api) {
    return Map.of(api, (request, responder) -> heldBuffer.put(api, request.holdsBuffer()));
  }
}
