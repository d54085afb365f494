package io.tidelog.registry.store;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.registry.RegistryServer;
import io.tidelog.registry.node.PooledSchemas;
import io.tidelog.schemas.source.Registry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.InstantSource;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The REST API on a log in memory. */
final class TestRegistry implements AutoCloseable {
  final MemoryLog log = new MemoryLog();
  final SchemaStore store =
      new SchemaStore(log, PooledSchemas.alone(), Level.BACKWARD, System::nanoTime);
  final RegistryServer server;
  private final Registry client;

  TestRegistry() throws IOException {
    server =
        RegistryServer.start(store, new InetSocketAddress("127.0.0.1", 0), InstantSource.system());
    client = Registry.of(Map.of(Registry.URL, server.url())).orElseThrow();
  }

  Registry.Response send(String method, String path, @Nullable JsonNode body) throws IOException {
    return client.send(method, path, body);
  }

  @Override
  public void close() {
    server.close();
  }
}
