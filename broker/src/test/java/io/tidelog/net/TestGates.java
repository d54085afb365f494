package io.tidelog.net;

import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.SystemLimits;
import io.tidelog.quota.ConnectionQuotas;
import io.tidelog.storage.limit.Limit;
import java.time.InstantSource;
import java.util.Map;
import java.util.function.LongSupplier;
import org.slf4j.LoggerFactory;

/** Gates for servers that belong to no broker. */
public final class TestGates {
  private TestGates() {}

  /** A gate with the default limits. */
  public static ConnectionGate open() {
    return of(Map.of(), limits(Map.of(), System::nanoTime));
  }

  static Limits limits(Map<String, String> settings, LongSupplier nanoClock) {
    return new Limits(
        new ServerSettings(settings),
        SystemLimits.ofThisProcess(),
        new Limit.Reporting(LoggerFactory.getLogger(Limits.class)::warn, nanoClock));
  }

  static ConnectionGate of(Map<String, String> settings, Limits limits) {
    return new ConnectionQuotas(new ServerSettings(settings), limits, InstantSource.system())
        .gate("PLAINTEXT", ConnectionQuotas.Kind.BROKER);
  }
}
