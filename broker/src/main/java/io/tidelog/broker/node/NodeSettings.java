package io.tidelog.broker.node;

import io.tidelog.config.BrokerConfigDef;
import io.tidelog.config.CleanerConfigs;
import io.tidelog.config.ClusterSettings;
import io.tidelog.config.ConfigProviders;
import io.tidelog.config.ConnectionLimits;
import io.tidelog.config.IgnoredSettings;
import io.tidelog.config.ReplicaSelectors;
import io.tidelog.config.ServerSettings;
import io.tidelog.config.Setting;
import io.tidelog.config.SettingsFile;
import io.tidelog.config.SystemLimits;
import io.tidelog.config.ThreadCounts;
import io.tidelog.config.TierSettings;
import io.tidelog.coordinator.group.GroupSettings;
import io.tidelog.coordinator.txn.TransactionSettings;
import io.tidelog.net.NetLimits;
import io.tidelog.net.NetSettings;
import io.tidelog.net.SocketTuning;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.store.CleanerSettings;
import io.tidelog.storage.store.StoreSettings;
import java.net.InetSocketAddress;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** The settings of a node, validated as a whole and parsed for the wiring. Immutable. */
@NullMarked
public final class NodeSettings {
  static final String OPEN_CONTROLLER = "tidelog.controller.listener.open";
  private static final String PROTOCOL_MAP = "listener.security.protocol.map";
  private static final String ADVERTISED = "advertised.listeners";
  private static final long NEVER_MS = TimeUnit.DAYS.toMillis(36_500);

  private final ServerSettings server;
  private final List<String> withoutEffect;
  private final List<Path> dataDirectories;
  private final List<Listener> listeners;
  private final List<Listener> controllerListeners;

  /** Null for a single node. */
  private final @Nullable ClusterSettings cluster;

  private final ListenerProtocols listenerProtocols;
  private final Map<String, InetSocketAddress> advertised;
  private final GroupSettings groups;
  private final TransactionSettings transactions;
  private final CleanerSettings cleaner;
  private final Map<String, String> origins;
  private final boolean ignoresBootstrapServer;

  public NodeSettings(Map<String, String> given, Map<String, String> origins) {
    KafkaClientsVersion.require();
    this.origins = Map.copyOf(origins);
    Map<String, String> values = new TreeMap<>();
    for (Map.Entry<String, String> entry : given.entrySet()) {
      values.put(SettingsFile.withoutMark(entry.getKey()).trim(), entry.getValue().trim());
    }
    resolveReferences(values);
    String whyCluster = ClusterSettings.whyCluster(values);
    LoneBootstrapServer.Meaning lone =
        whyCluster == null ? LoneBootstrapServer.meaningIn(values) : null;
    if (lone == LoneBootstrapServer.Meaning.JOIN) {
      whyCluster = LoneBootstrapServer.SETTING;
      values.put("tidelog.cluster.enable", "true");
    }
    ignoresBootstrapServer = lone == LoneBootstrapServer.Meaning.IGNORED;
    boolean isCluster = whyCluster != null;
    List<String> ignored = validate(values, isCluster);
    server = new ServerSettings(values);
    if (!List.of("auto", "true", "false").contains(server.text("tidelog.jmx.enable"))) {
      throw InvalidSetting.of(server, "tidelog.jmx.enable", "expected auto, true or false");
    }
    checkClusterId("cluster.id");
    checkClusterId("tidelog.default.cluster.id");
    dataDirectories = parseDirectories(server);
    Map<String, String> protocols =
        Listener.parseProtocols(PROTOCOL_MAP, server.text(PROTOCOL_MAP));
    ClusterParser parser =
        isCluster ? new ClusterParser(server, whyCluster, nodeId(), protocols) : null;
    listeners = parseListeners(protocols, parser == null || parser.isBroker());
    controllerListeners =
        parser == null ? singleNodeControllers("always") : parser.controllerListeners();
    listenerProtocols =
        parser == null ? singleNodeProtocols(protocols, values) : parser.protocols(listeners);
    withoutEffect = listenerProtocols.withoutEffect(ignored);
    Map<String, InetSocketAddress> named = listeners.isEmpty() ? Map.of() : parseAdvertised();
    UnsupportedSettings.checkSecurity(values, withoutEffect);
    if (parser == null) {
      UnsupportedSettings.checkReplication(server);
    }
    cluster = parser == null ? null : parser.parse(listeners, named);
    advertised = cluster == null ? named : ClusterParser.advertisedBy(cluster);
    try {
      groups = GroupSettings.of(values);
      transactions = TransactionSettings.of(values);
      cleaner = CleanerConfigs.settings(values);
      new ConnectionLimits(values).check();
      TierSettings.check(values);
      if (values.containsKey(StartupTopics.SETTING)) {
        StartupTopics.parse(values.get(StartupTopics.SETTING));
      }
      if (cluster != null) {
        ReplicaSelectors.find(values);
      }
    } catch (IllegalArgumentException invalid) {
      throw InvalidSetting.of(invalid);
    }
  }

  private static void resolveReferences(Map<String, String> values) {
    try {
      if (values.containsKey(ConfigProviders.SETTING)) {
        values.putAll(ConfigProviders.resolve(values));
      }
    } catch (IllegalArgumentException invalid) {
      throw InvalidSetting.of(invalid);
    }
  }

  private void checkClusterId(String setting) {
    String id = explicit().getOrDefault(setting, "");
    if (!id.isEmpty() && !id.matches("[A-Za-z0-9_.+/=-]{1,255}")) {
      throw InvalidSetting.of(
          setting,
          id,
          "expected up to 255 letters, digits and _.+/=-, such as MkU3OEVBNTcwNTJENDM2Qk");
    }
  }

  /** Validates each value against the table, and returns the names that have no effect. */
  private static List<String> validate(Map<String, String> values, boolean isCluster) {
    List<String> ignored = new ArrayList<>();
    List<String> loopOverrides = ThreadCounts.overridesIn(new ServerSettings(values));
    for (Map.Entry<String, String> entry : values.entrySet()) {
      String row = loopOverrides.contains(entry.getKey()) ? ThreadCounts.NETWORK : entry.getKey();
      Setting setting = BrokerConfigDef.find(row).orElse(null);
      boolean needsCluster = setting != null && setting.effect().needsCluster();
      try {
        if (setting != null && (isCluster || !needsCluster)) {
          setting.validate(entry.getValue());
        }
      } catch (IllegalArgumentException invalid) {
        throw InvalidSetting.of(entry.getKey(), entry.getValue(), invalid.getMessage());
      }
      if (!(isCluster && needsCluster)
          && !BrokerConfigDef.isHonored(row, entry.getValue())
          && !ConnectionLimits.isListenerOverride(entry.getKey())
          && !TierSettings.isForPlugin(entry.getKey(), values)
          && !ConfigProviders.isForProvider(entry.getKey(), values)) {
        ignored.add(entry.getKey());
      } else if (TierSettings.isUnused(entry.getKey(), values)) {
        ignored.add(entry.getKey());
      }
    }
    return List.copyOf(ignored);
  }

  /**
   * The given names that are unknown or not supported, sorted. A setting that asks for what the
   * broker does anyway is not listed.
   */
  public List<String> withoutEffect() {
    return withoutEffect;
  }

  /** One line for each setting that cannot work, or that has no effect and is not for a plugin. */
  public List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    for (String name : withoutEffect) {
      if (IgnoredSettings.isNestedMap(explicit().get(name))) {
        warnings.add(IgnoredSettings.aboutNestedMap(name));
      } else if (!IgnoredSettings.mayBeOfPlugin(name, explicit())) {
        warnings.add(IgnoredSettings.warning(name, origins.get(name)));
      }
    }
    if (ignoresBootstrapServer) {
      warnings.add(LoneBootstrapServer.warning(explicit()));
    }
    if (cluster() != null) {
      long waitMs = server.number("replica.fetch.wait.max.ms");
      long lagMs = server.number("replica.lag.time.max.ms");
      if (waitMs > lagMs) {
        warnings.add(
            "replica.fetch.wait.max.ms=%d is above replica.lag.time.max.ms=%d, so healthy followers of a quiet partition can leave the ISR. Lower replica.fetch.wait.max.ms."
                .formatted(waitMs, lagMs));
      }
    }
    return warnings;
  }

  /** The names that only a plugin could use. */
  public List<String> leftToPlugins() {
    return withoutEffect.stream()
        .filter(name -> IgnoredSettings.mayBeOfPlugin(name, explicit()))
        .toList();
  }

  /** The given settings by name, without defaults. */
  public Map<String, String> explicit() {
    return server.explicit();
  }

  /** log.dirs, or log.dir. */
  public List<Path> dataDirectories() {
    return dataDirectories;
  }

  /** node.id, or broker.id; empty if the data directory decides. */
  public OptionalInt nodeId() {
    String id = explicit().getOrDefault("node.id", explicit().get("broker.id"));
    return id == null || Integer.parseInt(id) < 0
        ? OptionalInt.empty()
        : OptionalInt.of(Integer.parseInt(id));
  }

  public ServerSettings server() {
    return server;
  }

  List<Listener> listeners() {
    return listeners;
  }

  /** The controller listeners of a single node that {@link ControllerPort} decides on. */
  List<Listener> optionalControllerListeners() {
    return singleNodeControllers("auto");
  }

  private List<Listener> singleNodeControllers(String mode) {
    String given = server.text(OPEN_CONTROLLER);
    if (!List.of("auto", "always", "never").contains(given)) {
      throw InvalidSetting.of(server, OPEN_CONTROLLER, "expected auto, always or never");
    }
    return given.equals(mode) ? listenersIn("listeners", /* ofControllers= */ true) : List.of();
  }

  private ListenerProtocols singleNodeProtocols(
      Map<String, String> protocols, Map<String, String> values) {
    requireProtocols(controllerListeners, protocols);
    List<Listener> all = new ArrayList<>(listeners);
    all.addAll(controllerListeners);
    return new ListenerProtocols(all, protocols, values, true);
  }

  /** The advertised address of each controller listener that has a host there, by name. */
  Map<String, InetSocketAddress> advertisedControllers() {
    Map<String, InetSocketAddress> addresses = new HashMap<>();
    // A TLS client compares the advertised host with the certificate, so a name must stay a name.
    Stream.concat(controllerListeners.stream(), optionalControllerListeners().stream())
        .filter(listener -> AdvertisedListeners.isHostName(listener.address().getHostString()))
        .forEach(listener -> addresses.put(listener.name(), listener.address()));
    if (!explicit().getOrDefault(ADVERTISED, "").isEmpty()) {
      listenersIn(ADVERTISED, /* ofControllers= */ true).stream()
          .filter(listener -> !listener.address().getHostString().matches("[0.:]*"))
          .forEach(listener -> addresses.put(listener.name(), listener.address()));
    }
    return addresses;
  }

  /** The controller listeners that this node must open. */
  List<Listener> controllerListeners() {
    return controllerListeners;
  }

  /** The settings of a node of a cluster; null for a single node. */
  @Nullable ClusterSettings cluster() {
    return cluster;
  }

  ListenerProtocols protocols() {
    return listenerProtocols;
  }

  /** The advertised address of each listener that has one, by listener name. */
  Map<String, InetSocketAddress> advertised() {
    return advertised;
  }

  GroupSettings groups() {
    return groups;
  }

  TransactionSettings transactions() {
    return transactions;
  }

  NetSettings net(Listener listener) {
    return net(listener, listener.toBind());
  }

  NetSettings net(Listener listener, InetSocketAddress address) {
    NetLimits standard = NetLimits.defaults();
    long receiveMemoryBytes = server.number("queued.max.request.bytes");
    if (!listeners.contains(listener) && !controllerListeners.contains(listener)) {
      receiveMemoryBytes = NetLimits.LEAST_RECEIVE_MEMORY_BYTES; // It has no share of the memory.
    }
    long idleMs = server.number("connections.max.idle.ms");
    return new NetSettings(
        address,
        listener.name(),
        ThreadCounts.loopsOf(listener.name(), server),
        new NetLimits(
            server.integer("socket.request.max.bytes"),
            receiveMemoryBytes < 0 ? defaultReceiveMemoryBytes(standard) : receiveMemoryBytes,
            idleMs < 0 ? NEVER_MS : Math.min(idleMs, NEVER_MS),
            standard.drainMs(),
            server.integer("tidelog.network.coalesce.max.us")),
        new SocketTuning(
            server.integer("socket.listen.backlog.size"),
            server.integer("socket.send.buffer.bytes"),
            server.integer("socket.receive.buffer.bytes")));
  }

  /** Half of the direct memory stays for one oversized request, codecs and the cleaner. */
  private long defaultReceiveMemoryBytes(NetLimits standard) {
    long share =
        SystemLimits.ofThisProcess().directBytes()
            / 2
            / (listeners.size() + controllerListeners.size());
    return Math.max(
        NetLimits.LEAST_RECEIVE_MEMORY_BYTES, Math.min(standard.receiveMemoryBytes(), share));
  }

  int fetchMaxBytes() {
    return server.integer("fetch.max.bytes");
  }

  int fetchSessionSlots() {
    return server.integer("max.incremental.fetch.session.cache.slots");
  }

  /**
   * @param logSettings the settings to open each partition's log with
   */
  StoreSettings store(Function<TopicPartition, LogSettings> logSettings) {
    return store(logSettings, server);
  }

  /**
   * @param current these settings with the stored dynamic configs
   */
  StoreSettings store(Function<TopicPartition, LogSettings> logSettings, ServerSettings current) {
    return StoreSettings.of(
            logSettings,
            server.number("log.flush.scheduler.interval.ms"),
            server.number("log.retention.check.interval.ms"),
            server.number("log.flush.offset.checkpoint.interval.ms"),
            current.integer(ThreadCounts.RECOVERY))
        .withReservedBytes(server.number("tidelog.reserved.disk.bytes"))
        .withCleaner(cleaner);
  }

  static List<Path> parseDirectories(ServerSettings server) {
    String name = server.explicit().containsKey("log.dirs") ? "log.dirs" : "log.dir";
    String value = server.text(name);
    List<Path> directories = new ArrayList<>();
    try {
      for (String directory : value.split(",", -1)) {
        if (!directory.isBlank()) {
          directories.add(Path.of(directory.trim()));
        }
      }
    } catch (InvalidPathException notAPath) {
      throw InvalidSetting.of(
          name, value, "expected a list of directories: " + notAPath.getReason());
    }
    if (directories.isEmpty() || new HashSet<>(directories).size() < directories.size()) {
      throw InvalidSetting.of(name, value, "expected one or more different directories");
    }
    return List.copyOf(directories);
  }

  private void requireProtocols(List<Listener> all, Map<String, String> protocols) {
    for (Listener listener : all) {
      if (!ListenerProtocols.NAMES.contains(
          protocols.getOrDefault(listener.name(), listener.name()))) {
        throw InvalidSetting.of(
            "listeners",
            server.text("listeners"),
            "listener %s has no known security protocol; add %s:PLAINTEXT (or SSL, SASL_PLAINTEXT, SASL_SSL) to %s"
                .formatted(listener.name(), listener.name(), PROTOCOL_MAP));
      }
    }
  }

  private List<Listener> parseListeners(Map<String, String> protocols, boolean isBroker) {
    List<Listener> all = listenersIn("listeners", /* ofControllers= */ false);
    requireProtocols(all, protocols);
    if (!isBroker && !all.isEmpty()) {
      throw InvalidSetting.of(
          server,
          "listeners",
          "with process.roles=controller, expected only listeners in controller.listener.names");
    }
    if (isBroker && all.isEmpty()) {
      throw InvalidSetting.of(
          "listeners",
          server.text("listeners"),
          "expected a listener that is not in controller.listener.names");
    }
    return List.copyOf(all);
  }

  private Map<String, InetSocketAddress> parseAdvertised() {
    String value = explicit().getOrDefault(ADVERTISED, "");
    return AdvertisedListeners.resolve(
        value,
        value.isEmpty() ? List.of() : listenersIn(ADVERTISED, /* ofControllers= */ false),
        listeners);
  }

  /** The controller listeners in a setting, or the others. */
  private List<Listener> listenersIn(String name, boolean ofControllers) {
    return Listener.parse(name, server.text(name)).stream()
        .filter(listener -> server.isControllerListener(listener.name()) == ofControllers)
        .toList();
  }
}
