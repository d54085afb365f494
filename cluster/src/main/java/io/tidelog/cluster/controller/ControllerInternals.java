package io.tidelog.cluster.controller;

import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.controller.ReplicationControlManager;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** The calls of QuorumController that are not public. */
record ControllerInternals(QuorumController controller) {
  private static final Method APPEND = method(QuorumController.class, "appendWriteEvent", 3);
  private static final Method REPLICATION = method(QuorumController.class, "replicationControl", 0);
  private static final Method PARTITION =
      method(ReplicationControlManager.class, "getPartition", 2);
  private static final Field OFFSETS = field(QuorumController.class, "offsetControl");
  private static final Method NEXT_OFFSET = method(OFFSETS.getType(), "nextWriteOffset", 0);

  /**
   * The state after all appended records, which an image may lack, or null if the partition does
   * not exist. Call it only on the controller's thread.
   */
  PartitionRegistration partition(Uuid topicId, int index) {
    return partition(replication(), topicId, index);
  }

  static PartitionRegistration partition(
      ReplicationControlManager replication, Uuid topicId, int index) {
    return (PartitionRegistration) call(PARTITION, replication, topicId, index);
  }

  /** Call it only on the controller's thread. */
  ControllerState state() {
    return new ControllerState(
        replication(), (Long) call(NEXT_OFFSET, read(OFFSETS, controller)) - 1);
  }

  private ReplicationControlManager replication() {
    return (ReplicationControlManager) call(REPLICATION, controller);
  }

  /** Creates the records on the controller's thread, and completes when they are committed. */
  CompletableFuture<?> write(String name, Supplier<List<ApiMessageAndVersion>> records) {
    Class<?> operation = APPEND.getParameterTypes()[2];
    Object event =
        Proxy.newProxyInstance(
            operation.getClassLoader(),
            new Class<?>[] {operation},
            (proxy, called, arguments) ->
                called.getName().equals("generateRecordsAndResult")
                    ? call(method(called.getReturnType(), "of", 2), null, records.get(), null)
                    : null);
    return (CompletableFuture<?>) call(APPEND, controller, name, OptionalLong.empty(), event);
  }

  static Field field(Class<?> type, String name) {
    Field found =
        Stream.of(type.getDeclaredFields())
            .filter(field -> field.getName().equals(name))
            .findFirst()
            .orElseThrow();
    found.setAccessible(true);
    return found;
  }

  static Object read(Field field, Object target) {
    try {
      return field.get(target);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("Kafka's controller hides " + field.getName(), e);
    }
  }

  static Method method(Class<?> type, String name, int parameters) {
    Method found =
        Stream.of(type.getDeclaredMethods())
            .filter(
                method -> method.getName().equals(name) && method.getParameterCount() == parameters)
            .findFirst()
            .orElseThrow();
    found.setAccessible(true);
    return found;
  }

  static Object call(Method method, Object target, Object... arguments) {
    try {
      return method.invoke(target, arguments);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("Kafka's controller has rejected " + method.getName(), e);
    }
  }
}
