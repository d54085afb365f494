package io.tidelog.conformance;

import io.tidelog.quota.Quotas;
import java.lang.reflect.Field;
import java.util.Optional;
import org.apache.kafka.common.metrics.Quota;
import org.apache.kafka.server.quota.ClientQuotaManager;
import org.apache.kafka.server.quota.ClientRequestQuotaManager;
import org.apache.kafka.server.quota.ControllerMutationQuotaManager;
import org.apache.kafka.server.quota.QuotaFactory;
import org.apache.kafka.server.quota.ReplicationQuotaManager;
import org.junit.platform.commons.support.ReflectionSupport;

/**
 * Stands in for Kafka's manager of the controller mutation quota. Tests wait until it has a quota.
 */
record QuotaStub(Quotas quotas) {
  static QuotaFactory.QuotaManagers managersOf(Node node) {
    Object none = new Object();
    ClientQuotaManager bytes = Stubs.of(ClientQuotaManager.class, none);
    ReplicationQuotaManager replication = Stubs.of(ReplicationQuotaManager.class, none);
    return new QuotaFactory.QuotaManagers(
        bytes,
        bytes,
        Stubs.of(ClientRequestQuotaManager.class, none),
        Stubs.of(
            ControllerMutationQuotaManager.class,
            new QuotaStub(node.part(Quotas.class).orElseThrow())),
        replication,
        replication,
        replication,
        Optional.empty());
  }

  /** The rate that the node enforces. It has no public accessor. */
  public Quota quota(String user, String clientId) {
    return Quota.upperBound(
        field(quotas, "clients")
            .flatMap(clients -> field(clients, "mutations"))
            .map(quota ->
                ReflectionSupport.invokeMethod(
                    ReflectionSupport.findMethod(quota.getClass(), "of", String.class, String.class)
                        .orElseThrow(),
                    quota,
                    user,
                    clientId))
            .flatMap(account -> field(account, "limit"))
            .flatMap(limit -> field(limit, "rate"))
            .map(Double.class::cast)
            .orElse((double) Long.MAX_VALUE));
  }

  private static Optional<Object> field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return Optional.ofNullable(field.get(owner));
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
