package io.tidelog.cluster.controller;

import io.tidelog.metadata.MetadataBatch;
import io.tidelog.storage.limit.Limit;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.raft.RaftClient;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.mutable.BoundedListTooLongException;

/**
 * Stands between QuorumController and the Raft client, and rejects records that cannot be written.
 * The controller has not applied them yet at that point. It would resign after the Raft client's
 * own exception. The other records pass the {@link ElrFilter}.
 */
record CheckedAppends(
    RaftClient<ApiMessageAndVersion> client, Limit limit, Supplier<ControllerInternals> controller)
    implements InvocationHandler {
  @SuppressWarnings("unchecked")
  RaftClient<ApiMessageAndVersion> proxy() {
    return (RaftClient<ApiMessageAndVersion>)
        Proxy.newProxyInstance(
            RaftClient.class.getClassLoader(), new Class<?>[] {RaftClient.class}, this);
  }

  @Override
  @SuppressWarnings("unchecked")
  public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
    try {
      if (method.getName().equals("prepareAppend")) {
        List<ApiMessageAndVersion> records = (List<ApiMessageAndVersion>) arguments[1];
        MetadataBatch.check(records, limit);
        ElrFilter.correct(records, (topicId, index) -> controller.get().partition(topicId, index));
      }
      return method.invoke(client, arguments);
    } catch (PolicyViolationException e) {
      // The controller turns this exception into POLICY_VIOLATION, and stays active.
      throw new BoundedListTooLongException(e.getMessage(), e);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }
}
