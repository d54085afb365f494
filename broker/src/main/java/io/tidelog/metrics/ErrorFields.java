package io.tidelog.metrics;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.Message;

/**
 * The error code fields of one of Kafka's generated message classes, which share no interface for
 * them. It needs no change for a new API. Reading a field allocates nothing, unlike Kafka's {@code
 * AbstractResponse.errorCounts}.
 */
final class ErrorFields {
  private static final ClassValue<ErrorFields> BY_TYPE =
      new ClassValue<>() {
        @Override
        protected ErrorFields computeValue(Class<?> type) {
          return new ErrorFields(type);
        }
      };

  private final Field[] codes;
  private final Field[] arrays;

  private ErrorFields(Class<?> type) {
    List<Field> foundCodes = new ArrayList<>();
    List<Field> foundArrays = new ArrayList<>();
    for (Field field : type.getDeclaredFields()) {
      if (Modifier.isStatic(field.getModifiers())) {
        continue;
      }
      String name = field.getName();
      if (field.getType() == short.class
          && (name.equals("errorCode") || name.equals("partitionErrorCode"))) {
        field.setAccessible(true);
        foundCodes.add(field);
      } else if (Iterable.class.isAssignableFrom(field.getType()) && !name.startsWith("_")) {
        field.setAccessible(true);
        foundArrays.add(field);
      }
    }
    codes = foundCodes.toArray(new Field[0]);
    arrays = foundArrays.toArray(new Field[0]);
  }

  static void count(Message message, ApiCounters counters) {
    try {
      BY_TYPE.get(message.getClass()).countIn(message, counters);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("Cannot read the error codes of " + message.getClass(), e);
    }
  }

  private void countIn(Object message, ApiCounters counters) throws IllegalAccessException {
    for (Field code : codes) {
      counters.errorCode(code.getShort(message));
    }
    for (Field array : arrays) {
      if (array.get(message) instanceof Iterable<?> elements) {
        countInEach(elements, counters);
      }
    }
  }

  private static void countInEach(Iterable<?> elements, ApiCounters counters)
      throws IllegalAccessException {
    ErrorFields fields = null;
    for (Object element : elements) {
      if (fields == null) {
        fields = element instanceof Message ? BY_TYPE.get(element.getClass()) : null;
        if (fields == null || fields.codes.length + fields.arrays.length == 0) {
          return; // All elements of an array have the same type.
        }
      }
      fields.countIn(element, counters);
    }
  }
}
