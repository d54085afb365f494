package io.tidelog.registry.node;

import io.tidelog.config.Limits;
import io.tidelog.config.ServerSettings;
import io.tidelog.registry.store.SchemaHeap;
import io.tidelog.storage.runtime.Platform;
import java.util.Map;
import java.util.Optional;

/** Charges the schemas to the pool for stored state. */
public record PooledSchemas(Limits limits) implements SchemaHeap {
  /** For a registry without a broker. */
  public static SchemaHeap alone() {
    return new PooledSchemas(Limits.of(new ServerSettings(Map.of()), Platform.SYSTEM));
  }

  @Override
  public void use(long bytes) {
    limits.schemaBytes().setUsed(bytes);
  }

  @Override
  public Optional<String> reject(long bytes) {
    return limits.schemaBytes().hasRoomFor(bytes)
        ? Optional.empty()
        : Optional.of(limits.schemaBytes().reject(bytes + " more bytes of schemas"));
  }

  @Override
  public long loadableBytes() {
    return Math.max(limits.system().heapBytes() / 3, limits.loadableBytes() / 2);
  }
}
