package io.tidelog.cli.serve;

import io.tidelog.broker.Broker;
import io.tidelog.broker.BrokerSettings;
import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.broker.node.Parts;
import io.tidelog.cli.testapi.TestDirectories;
import io.tidelog.console.ConsoleSettings;
import io.tidelog.console.TestApi;
import io.tidelog.faults.TestControls;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.registry.RegistrySettings;
import io.tidelog.testclient.MetadataWatch;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.Iterator;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/**
 * The node of {@code serve --test-api}. A reset starts a new broker on emptied directories, so no
 * component can keep state by mistake. For the clients that outlive it, the ports and the cluster
 * id stay, and no producer id is used twice.
 */
final class TestNode implements TestApi.Node, AutoCloseable {
  private final CompletableFuture<String> failure = new CompletableFuture<>();

  /** What a reset closes. */
  private final Parts parts = new Parts();

  private final TestApi api;
  private BrokerSettings settings;
  private TestControls controls;
  private TestControls.Run run;
  private MetadataWatch watch;
  private Optional<String> schemaRegistryUrl = Optional.empty();
  private volatile Broker broker;
  private boolean isClosed;

  TestNode(BrokerSettings given) throws IOException {
    settings = given;
    ConsoleSettings access = ServedConsole.checked(() -> ConsoleSettings.ofTestApi(given));
    try {
      start(/* firstProducerId= */ 0);
      keepPorts();
      api = listen(access);
    } catch (IOException | RuntimeException e) {
      parts.close();
      throw e;
    }
  }

  private synchronized TestApi listen(ConsoleSettings access) {
    try {
      return new TestApi(this, access);
    } catch (IOException e) {
      throw ServedConsole.cannotListen(e);
    }
  }

  private void start(long firstProducerId) throws IOException {
    ServedConsole console =
        Serving.wantsConsole(settings.explicit()) ? new ServedConsole(settings) : null;
    controls = new TestControls(/* syncs= */ false);
    watch = new MetadataWatch();
    run =
        new TestControls.Run(controls, firstProducerId) {
          @Override
          public Dispatcher beforeListening(Components opened, Dispatcher dispatcher) {
            return super.beforeListening(opened, watch.around(dispatcher, opened.node().cache()));
          }
        };
    broker = Broker.start(settings, run.surroundings(), run);
    parts.add(broker::close);
    var unused = broker.failure().thenAccept(failure::complete);
    if (console != null) {
      parts.add(console::close);
      console.startRegistry(broker);
      console.startConsole(broker);
      schemaRegistryUrl = console.registryUrl();
    }
    parts.add(() -> controls.disk().setFull(false)); // A shutdown writes files.
    parts.add(run::resume);
  }

  /** Replaces port 0 of each listener and of the registry with the port that it got. */
  private void keepPorts() {
    if (schemaRegistryUrl.isPresent()) {
      String port = ":" + URI.create(schemaRegistryUrl.get()).getPort();
      String given = settings.explicit().get(RegistrySettings.ADDRESS).strip();
      settings = settings.with(RegistrySettings.ADDRESS, given.replaceFirst(":0+$", port));
    }
    String listeners = settings.explicit().get("listeners");
    if (listeners != null) {
      Iterator<InetSocketAddress> bound = broker.addresses().iterator();
      for (String name : BrokerInternals.protocolsOf(settings).keySet()) {
        String anyPort = "(?i)((?:^|,)\\s*" + Pattern.quote(name) + "://[^,]*):0+\\s*(?=,|$)";
        listeners = listeners.replaceFirst(anyPort, "$1:" + bound.next().getPort());
      }
      settings = settings.with("listeners", listeners);
    }
  }

  @Override
  public synchronized void reset() {
    if (isClosed || failure.isDone()) {
      throw new IllegalStateException("The node is shutting down.");
    }
    try {
      parts.close();
      new TestDirectories(settings.dataDirectories()).requestReset();
      start(run.firstUnusedProducerId());
    } catch (IOException | RuntimeException e) {
      failure.complete("The reset failed: " + e.getMessage());
      throw new IllegalStateException(failure.join(), e);
    }
  }

  /** Waits for a reset that is in progress. */
  synchronized Broker broker() {
    return broker;
  }

  /** Completes with a sentence when the node has stopped for good. */
  CompletableFuture<String> failure() {
    return failure;
  }

  @Override
  public BrokerInternals internals() {
    return broker.internals();
  }

  @Override
  public TestControls controls() {
    return controls;
  }

  @Override
  public TestControls.Run run() {
    return run;
  }

  @Override
  public MetadataWatch watch() {
    return watch;
  }

  @Override
  public Optional<String> schemaRegistryUrl() {
    return schemaRegistryUrl;
  }

  String apiUrl() {
    return api.url();
  }

  @Override
  public void close() throws IOException {
    api.close();
    synchronized (this) {
      isClosed = true;
      parts.close();
    }
  }
}
