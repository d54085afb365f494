package io.tidelog.quota;

import java.lang.reflect.Method;
import java.util.Optional;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;

/** Sets throttle_time_ms in any response. Kafka's generated classes share no interface for it. */
final class ThrottleTimeField {
  private static final ClassValue<Optional<Method>> SETTERS =
      new ClassValue<>() {
        @Override
        protected Optional<Method> computeValue(Class<?> type) {
          try {
            return Optional.of(type.getMethod("setThrottleTimeMs", int.class));
          } catch (NoSuchMethodException withoutField) {
            return Optional.empty();
          }
        }
      };

  private ThrottleTimeField() {}

  /** The response with this throttle time, or unchanged if its API has no such field. */
  static ApiMessage with(ApiMessage body, int throttleMs) {
    if (body instanceof FetchResponseData fetch) {
      return fetch.setThrottleTimeMs(throttleMs); // File slices cannot be copied.
    }
    Optional<Method> setter = SETTERS.get(body.getClass());
    try {
      // A copy, because a handler may send the same object to other clients.
      return setter.isEmpty()
          ? body
          : (ApiMessage) setter.get().invoke(body.duplicate(), throttleMs);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Cannot set the throttle time of " + body.getClass(), e);
    }
  }
}
