package io.tidelog.conformance;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import org.jspecify.annotations.Nullable;
import org.objenesis.ObjenesisStd;

/**
 * Makes objects of Kafka's types that forward each call to the public method of a stub with the
 * same name and number of parameters. Any other call throws {@link NeedsInternals}.
 */
public final class Stubs {
  /** The field that {@link Adapter} adds to Kafka's classes. It is null in a real object. */
  static final String FIELD = "tidelogStub";

  private static final ObjenesisStd WITHOUT_CONSTRUCTOR = new ObjenesisStd();

  private Stubs() {}

  static <T> T of(Class<T> type, Object stub) {
    if (type.isInterface()) {
      return type.cast(
          Proxy.newProxyInstance(
              type.getClassLoader(),
              new Class<?>[] {type},
              (proxy, method, arguments) ->
                  call(
                      stub,
                      type,
                      method.getName(),
                      arguments == null ? new Object[0] : arguments)));
    }
    T object = WITHOUT_CONSTRUCTOR.newInstance(type);
    try {
      type.getField(FIELD).set(object, stub);
    } catch (ReflectiveOperationException e) {
      throw new IllegalArgumentException("Adapter.STUBBED lacks " + type.getName(), e);
    }
    return object;
  }

  /** Calls a stub in place of a method of Kafka's type. */
  public static @Nullable Object call(Object stub, Class<?> type, String name, Object[] arguments)
      throws Throwable {
    for (Method method : stub.getClass().getMethods()) {
      if (method.getName().equals(name) && method.getParameterCount() == arguments.length) {
        try {
          return method.invoke(stub, arguments);
        } catch (InvocationTargetException e) {
          throw e.getCause();
        }
      }
    }
    throw new NeedsInternals(type.getSimpleName() + "." + name);
  }
}
