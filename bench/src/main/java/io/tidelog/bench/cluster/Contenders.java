package io.tidelog.bench.cluster;

import io.tidelog.bench.run.Checkout;
import io.tidelog.bench.server.ChangedCommand;
import io.tidelog.bench.server.ConfiguredTidelog;
import io.tidelog.bench.server.Durability;
import io.tidelog.bench.server.KafkaServer;
import io.tidelog.bench.server.Keystore;
import io.tidelog.bench.server.SecureListener;
import io.tidelog.bench.server.Server;
import io.tidelog.bench.server.ThreeNodes;
import io.tidelog.testkit.KafkaNode;
import io.tidelog.testkit.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.ObjIntConsumer;
import java.util.function.UnaryOperator;
import javax.net.SocketFactory;

/** Starts clusters of Tidelog and of Kafka with the same settings. */
final class Contenders {
  enum Broker {
    TIDELOG,
    /** Another checkout of Tidelog. */
    BASELINE,
    KAFKA
  }

  /** A broker in one mode. For Kafka, fsync means {@code flush.messages=1}. */
  record Contender(Broker broker, Durability mode) {
    String label() {
      return switch (broker) {
        case TIDELOG -> "Tidelog " + mode.label();
        case BASELINE -> "baseline " + mode.label();
        case KAFKA -> mode == Durability.FSYNC ? "Kafka flush.messages=1" : "Kafka";
      };
    }
  }

  private static final Map<String, String> SETTINGS =
      Map.of(
          "inter.broker.listener.name", "INTERNAL",
          "min.insync.replicas", "2",
          "offsets.topic.replication.factor", "3",
          "transaction.state.log.replication.factor", "3",
          "transaction.state.log.min.isr", "2",
          "auto.create.topics.enable", "false",
          // Long enough for the members of a new group to join in one rebalance.
          "group.initial.rebalance.delay.ms", "300");

  private final ClusterOptions options;
  private final Optional<Keystore> keystore;
  private final KafkaServer kafka =
      new KafkaServer(Checkout.JAVA, System.getProperty("java.class.path"));

  Contenders(ClusterOptions options, Path directory) throws IOException, InterruptedException {
    this.options = options;
    this.keystore =
        options.usesTls
            ? Optional.of(new Keystore(SecureListener.createKeystore(directory)))
            : Optional.empty();
    ClusterBench.createClassArchive(options.launcher(Broker.TIDELOG));
    if (options.beside.isPresent()) {
      ClusterBench.createClassArchive(options.launcher(Broker.BASELINE));
    }
  }

  /** Does not wait until the nodes serve. */
  Cluster start(Contender contender, Path directory) throws Exception {
    return start(contender, directory, (command, node) -> {});
  }

  /**
   * @param change gets each node's command and id
   */
  Cluster start(Contender contender, Path directory, ObjIntConsumer<ProcessBuilder> change)
      throws Exception {
    SocketFactory sockets =
        keystore.isPresent() ? keystore.get().sockets() : SocketFactory.getDefault();
    Map<String, String> clients = new HashMap<>(Map.of("security.protocol", protocol()));
    keystore.ifPresent(store -> clients.putAll(store.trustSettings()));
    List<Integer> internalPorts = List.of(Ports.free(), Ports.free(), Ports.free());
    ThreeNodes nodes =
        ThreeNodes.start(
            member ->
                new ChangedCommand(
                    server(contender, node -> configure(member.apply(node), internalPorts)),
                    (command, own) -> change.accept(command, ThreeNodes.idOf(own))),
            directory);
    return new Cluster(nodes, clients, sockets);
  }

  private Server server(Contender contender, UnaryOperator<KafkaNode> configure) {
    // The time of a compiler thread that has ended could not be told from the broker's own.
    List<String> jvm = new ArrayList<>(List.of("-XX:-UseDynamicNumberOfCompilerThreads"));
    options.processors.ifPresent(count -> jvm.add("-XX:ActiveProcessorCount=" + count));
    jvm.addAll(options.jvmOptions);
    if (contender.broker != Broker.KAFKA) {
      return ChangedCommand.withVariable(
          new ConfiguredTidelog(options.launcher(contender.broker), configure, contender.mode),
          "TIDELOG_JAVA_OPTS",
          String.join(" ", jvm));
    }
    Map<String, String> flush =
        contender.mode == Durability.FSYNC ? Map.of("log.flush.interval.messages", "1") : Map.of();
    return new ChangedCommand(
        kafka.with(node -> configure.apply(node.with(flush))),
        (command, _) -> command.command().addAll(command.command().indexOf("-cp"), jvm));
  }

  /** Clients and replication have a listener each, as in production. */
  private KafkaNode configure(KafkaNode node, List<Integer> internalPorts) {
    int internalPort = internalPorts.get(Integer.parseInt(node.settings().get("node.id")) - 1);
    String forClients = node.settings().get("advertised.listeners");
    String served =
        forClients.replace("PLAINTEXT", "CLIENT") + ",INTERNAL://127.0.0.1:" + internalPort;
    Map<String, String> settings = new HashMap<>(SETTINGS);
    settings.put("advertised.listeners", served);
    settings.put("listeners", node.settings().get("listeners").replace(forClients, served));
    settings.put(
        "listener.security.protocol.map",
        "CLIENT:%s,INTERNAL:%s,CONTROLLER:PLAINTEXT".formatted(protocol(), protocol()));
    keystore.ifPresent(store -> settings.putAll(store.keySettings()));
    keystore.ifPresent(store -> settings.putAll(store.trustSettings()));
    return node.with(settings).with(options.settings);
  }

  private String protocol() {
    return keystore.isPresent() ? "SSL" : "PLAINTEXT";
  }
}
