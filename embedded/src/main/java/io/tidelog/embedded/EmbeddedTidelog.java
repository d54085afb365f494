package io.tidelog.embedded;

import io.tidelog.embedded.bridge.AclSpec;
import io.tidelog.embedded.bridge.Node;
import io.tidelog.embedded.bridge.NodeSpec;
import io.tidelog.embedded.bridge.TopicSpec;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.IntUnaryOperator;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A Kafka-compatible broker inside this JVM, for tests. It works beside any version of
 * kafka-clients, because it runs in a class loader of its own.
 *
 * <pre>{@code
 * try (EmbeddedTidelog broker = EmbeddedTidelog.builder().topic("orders", 3).start()) {
 *   properties.put("bootstrap.servers", broker.bootstrapServers());
 *   …
 * }
 * }</pre>
 *
 * <p>Thread-safe. An invalid argument throws {@link IllegalArgumentException}, and a call that
 * needs a running broker throws {@link IllegalStateException} if it is stopped.
 *
 * <p>The methods that send, read and wait work inside the broker. They join no group, and meet no
 * ACL, quota or injected request fault. A wait lasts up to 60 seconds of real time by default, and
 * then throws an {@link AssertionError} that says why.
 */
public final class EmbeddedTidelog implements AutoCloseable {

  private static final int MAX_NODES = 9;

  /** Above the default commit interval of Kafka Streams, and a consumer's session timeout. */
  static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(60);

  private static final String REMOTE_LOCATION = "tidelog.remote.location";

  /** The settings that identify a node and its data. */
  private static final Set<String> IDENTITY =
      Set.of("node.id", "broker.id", "process.roles", "log.dir", "log.dirs");

  private static final Set<String> ADDRESSES =
      Set.of("listeners", "tidelog.console.address", "tidelog.registry.address");

  private final Node node;
  private final int firstId;
  private final Scratch scratch;
  private final Path dataDirectory;
  private final boolean wasDirectoryNew;
  private final List<Runnable> afterReset = new CopyOnWriteArrayList<>();
  private final ListenerSecurity security;
  private final Faults faults;

  private EmbeddedTidelog(
      Node node,
      int firstId,
      Scratch scratch,
      Path directory,
      boolean wasDirectoryNew,
      ListenerSecurity security) {
    this.node = node;
    this.firstId = firstId;
    this.scratch = scratch;
    this.dataDirectory = directory;
    this.wasDirectoryNew = wasDirectoryNew;
    this.security = security;
    this.faults = new Faults(node);
  }

  /**
   * Starts a broker on a free loopback port, with a temporary directory that {@link #close}
   * deletes. It is ready for clients when this returns.
   */
  public static EmbeddedTidelog start() {
    return builder().start();
  }

  /** A builder with the defaults of {@link #start}. */
  public static Builder builder() {
    return new Builder();
  }

  /** The value for a client's {@code bootstrap.servers}. A restart does not change it. */
  public String bootstrapServers() {
    return node.address();
  }

  /** The port that the broker listens on; in a cluster, that of the first node. */
  public int port() {
    String address = node.members().get(0).address();
    return Integer.parseInt(address.substring(address.lastIndexOf(':') + 1));
  }

  /** The number of brokers. */
  public int nodes() {
    return node.members().size();
  }

  /**
   * One broker of a cluster, to stop, crash or restart it or to inject faults. Closing it stops it
   * for good.
   *
   * @param id its node id, from 1 to {@link #nodes}; under {@code @EmbeddedKafka}, ids start at 0
   */
  public EmbeddedTidelog node(int id) {
    checkNodeId(id, firstId, nodes());
    return nodes() == 1
        ? this
        : new EmbeddedTidelog(
            node.members().get(id - firstId),
            firstId,
            new Scratch(Scratch.defaultParent()),
            dataDirectory.resolve("node-" + id),
            wasDirectoryNew,
            security);
  }

  private static void checkNodeId(int id, int firstId, int nodes) {
    if (id < firstId || id >= firstId + nodes) {
      throw new IllegalArgumentException(
          "Invalid node id %d: expected %d to %d.".formatted(id, firstId, firstId + nodes - 1));
    }
  }

  /** The cluster's id. */
  public String clusterId() {
    return node.clusterId();
  }

  /**
   * The URL of the web console, which also serves {@code /api} and {@code /metrics}. The first call
   * starts it on a free loopback port, unless the setting {@code tidelog.console.address} already
   * did. A restart does not change the URL.
   *
   * @throws UncheckedIOException if its port is taken
   */
  public String consoleUrl() {
    return node.consoleUrl();
  }

  /**
   * The URL of the schema registry, for a client's {@code schema.registry.url}. The first call
   * starts it on a free loopback port, unless the setting {@code tidelog.registry.address} already
   * did. It has the TLS and the users of the broker. A restart does not change the URL. Each node
   * of a cluster has its own, and the cluster returns that of the first.
   *
   * @throws UncheckedIOException if its port is taken
   */
  public String schemaRegistryUrl() {
    return node.schemaRegistryUrl();
  }

  /** The directory that holds the logs. */
  public Path dataDirectory() {
    return dataDirectory;
  }

  /**
   * What a client needs to connect, in a new map that the caller may change: {@code
   * bootstrap.servers}, the trust store with TLS, and the login of the first user if there is one.
   * All values are strings.
   */
  public Map<String, Object> clientProperties() {
    return security.clientProperties(bootstrapServers());
  }

  /** Like {@link #clientProperties()}, with the login of this user of the builder. */
  public Map<String, Object> clientProperties(String user) {
    return security.clientProperties(bootstrapServers(), user);
  }

  /** Creates a topic, unless it exists with this number of partitions. */
  public void createTopic(String name, int partitions) {
    createTopic(name, partitions, Map.of());
  }

  /** Creates a topic with these configs, unless it exists with this number of partitions. */
  public void createTopic(String name, int partitions, Map<String, String> configs) {
    node.createTopic(new TopicSpec(name, partitions, configs));
  }

  /**
   * Sets configs of a group, which need not exist yet. A share group that should get the records
   * from before its first member needs {@code share.auto.offset.reset=earliest}.
   */
  public void configureGroup(String name, Map<String, String> configs) {
    node.configureGroup(Objects.requireNonNull(name, "name"), Map.copyOf(configs));
  }

  /** Like {@link #send(String, String, String)}, without a key. */
  public TopicRecord send(String topic, String value) {
    return send(topic, null, value);
  }

  /**
   * Writes a record in UTF-8 with the timestamp {@link #now}, and returns when it is committed. It
   * creates a missing topic if a producer would.
   *
   * @param key selects the partition as in the Java producer; null selects partition 0
   * @param value null for a tombstone
   */
  public TopicRecord send(String topic, String key, String value) {
    return send(topic, key, value, Map.of());
  }

  /** Like {@link #send(String, String, String)}, with headers. */
  public TopicRecord send(String topic, String key, String value, Map<String, String> headers) {
    OutgoingRecord record = newRecord(topic).key(key).value(value);
    headers.forEach(record::header);
    return record.send();
  }

  /** Like {@link #send(String, String, String)}, for what a serializer has returned. */
  public TopicRecord sendBytes(String topic, byte[] key, byte[] value) {
    return sendBytes(topic, key, value, Map.of());
  }

  /** Like {@link #sendBytes(String, byte[], byte[])}, with headers. */
  public TopicRecord sendBytes(
      String topic, byte[] key, byte[] value, Map<String, byte[]> headers) {
    OutgoingRecord record = newRecord(topic).keyBytes(key).valueBytes(value);
    headers.forEach(record::headerBytes);
    return record.send();
  }

  /** Begins a record that can also have a partition, a timestamp or repeated headers. */
  public OutgoingRecord newRecord(String topic) {
    return new OutgoingRecord(node, topic);
  }

  /**
   * The records that a new {@code read_committed} consumer would get from a topic now, ordered by
   * partition and then by offset.
   *
   * @throws IllegalArgumentException if the topic does not exist
   * @throws IllegalStateException if it holds more than 100,000 records or 64 MiB
   */
  public List<TopicRecord> records(String topic) {
    Objects.requireNonNull(topic, "topic");
    return node.client().records(topic, DEFAULT_TIMEOUT).stream().map(TopicRecord::new).toList();
  }

  /**
   * Waits until a topic exists and has at least this many committed records.
   *
   * @return all of them, in the order and within the limits of {@link #records}
   */
  public List<TopicRecord> awaitRecords(String topic, int count) {
    return awaitRecords(topic, count, DEFAULT_TIMEOUT);
  }

  /** Like {@link #awaitRecords(String, int)}, with another timeout. */
  public List<TopicRecord> awaitRecords(String topic, int count, Duration timeout) {
    Objects.requireNonNull(topic, "topic");
    return node.client().awaitRecords(topic, count, timeout).stream()
        .map(TopicRecord::new)
        .toList();
  }

  /**
   * Waits until at least this many committed records of a topic match a condition. The condition
   * runs once for each record, on the calling thread.
   *
   * @return all that match, in the order of {@link #records}
   */
  public List<TopicRecord> awaitRecords(String topic, int count, Predicate<TopicRecord> condition) {
    return awaitRecords(topic, count, condition, DEFAULT_TIMEOUT);
  }

  /** Like {@link #awaitRecords(String, int, Predicate)}, with another timeout. */
  public List<TopicRecord> awaitRecords(
      String topic, int count, Predicate<TopicRecord> condition, Duration timeout) {
    Objects.requireNonNull(topic, "topic");
    Objects.requireNonNull(condition, "condition");
    return node
        .client()
        .awaitRecords(topic, count, one -> condition.test(new TopicRecord(one)), timeout)
        .stream()
        .map(TopicRecord::new)
        .toList();
  }

  /**
   * Waits until a group has committed past every record of the topics that it reads, or until a
   * share group has finished them. A group that has never committed is not caught up.
   */
  public void awaitCaughtUp(String group) {
    awaitCaughtUp(group, DEFAULT_TIMEOUT);
  }

  /** Like {@link #awaitCaughtUp(String)}, with another timeout. */
  public void awaitCaughtUp(String group, Duration timeout) {
    awaitCaughtUp(group, List.of(), timeout);
  }

  /**
   * Like {@link #awaitCaughtUp(String)}, for a group that must read these topics. Other new topics,
   * which a consumer with a pattern has not looked for yet, do not hold the wait.
   */
  public void awaitCaughtUp(String group, List<String> topics) {
    awaitCaughtUp(group, topics, DEFAULT_TIMEOUT);
  }

  /** Like {@link #awaitCaughtUp(String, List)}, with another timeout. */
  public void awaitCaughtUp(String group, List<String> topics, Duration timeout) {
    node.client()
        .awaitCaughtUp(Objects.requireNonNull(group, "group"), List.copyOf(topics), timeout);
  }

  /**
   * Waits until a group is stable, has partitions, and has a position in each of them. It then gets
   * every later record, also with {@code auto.offset.reset=latest}.
   */
  public void awaitAssignment(String group) {
    awaitAssignment(group, 1);
  }

  /** Like {@link #awaitAssignment(String)}, with another timeout. */
  public void awaitAssignment(String group, Duration timeout) {
    awaitAssignment(group, 1, timeout);
  }

  /** Like {@link #awaitAssignment(String)}, for a group of at least this many members. */
  public void awaitAssignment(String group, int members) {
    awaitAssignment(group, members, DEFAULT_TIMEOUT);
  }

  /** Like {@link #awaitAssignment(String, int)}, with another timeout. */
  public void awaitAssignment(String group, int members, Duration timeout) {
    node.client().awaitAssignment(Objects.requireNonNull(group, "group"), members, timeout);
  }

  /** The time on the broker's clock: the system's time plus all advances. */
  public Instant now() {
    return Instant.ofEpochMilli(node.nowMs());
  }

  /**
   * Moves the broker's clock forward. When this returns, the retention, compaction, uploads,
   * session timeouts and transaction timeouts that are due at the new time have happened, and the
   * record locks and retry delays of share groups have ended. The clocks of clients do not move.
   *
   * @param duration from zero to 100 years
   */
  public void advanceClock(Duration duration) {
    node.advanceClock(duration);
  }

  /** Injects errors, delays, lost responses, lost connections and a full disk. */
  public Faults faults() {
    return faults;
  }

  /** Whether the broker serves clients now: it is neither stopped nor paused. */
  public boolean isRunning() {
    return node.isRunning();
  }

  /** Shuts down cleanly and keeps the data for {@link #restart}. No effect if it is stopped. */
  public void stop() {
    node.stop();
  }

  /**
   * Stops as {@code kill -9} would: no further response is sent and no further byte is written. The
   * next {@link #restart} recovers the logs. No effect if the broker is stopped.
   */
  public void crash() {
    node.crash();
  }

  /**
   * Pauses the broker as one pauses a container: it neither reads nor responds, its connections
   * stay open, and new ones wait. The other brokers of a cluster take its partitions over after
   * {@code broker.session.timeout.ms}. No effect if it is paused; any shutdown ends the pause.
   *
   * <p>The methods that send, read and wait still work on a single broker. In a cluster, they use
   * the brokers that are not paused.
   */
  public void pause() {
    node.pause();
  }

  /** Ends {@link #pause}, and serves the requests that have waited. Otherwise it has no effect. */
  public void resume() {
    node.resume();
  }

  /**
   * Deletes all data and faults, returns the clock to the real time, and starts again with the
   * builder's topics, users and ACLs. The ports, the settings and the cluster id stay. Admin
   * clients and producers without transactions reconnect; close other clients first.
   *
   * @throws IllegalStateException if the data directory was not empty at {@link Builder#start}, the
   *     broker has tiered storage or a backup, or this is one broker of a cluster. Nothing is
   *     changed then.
   */
  public void reset() {
    if (!wasDirectoryNew) {
      throw new IllegalStateException(
          "%s had files before the broker started, so a reset does not delete its data. Use a new or empty data directory."
              .formatted(dataDirectory));
    }
    node.reset();
    afterReset.forEach(Runnable::run);
  }

  /** Adds an action that ends each {@link #reset}. */
  public void afterReset(Runnable action) {
    afterReset.add(action);
  }

  /**
   * Starts again on the same directory and port, after a clean shutdown if the broker is running.
   * The clock and the pending faults carry over.
   */
  public void restart() {
    node.restart();
  }

  /**
   * Like {@link #restart()}, with these settings changed from now on. A cluster restarts all its
   * nodes. A node that cannot start with the changes keeps its old settings. Addresses, ids and
   * directories cannot change.
   */
  public void restart(Map<String, String> changedSettings) {
    Map<String, String> changes = new HashMap<>();
    changedSettings.forEach(
        (name, value) -> changes.put(name.trim(), Objects.requireNonNull(value, name)));
    for (String name : changes.keySet()) {
      if (IDENTITY.contains(name) || ADDRESSES.contains(name)) {
        throw new IllegalArgumentException("A restart cannot change " + name + ".");
      }
    }
    node.restart(changes);
  }

  /** Shuts down and deletes the temporary directory. A second call has no effect. */
  @Override
  public void close() {
    try {
      node.close();
    } finally {
      scratch.delete();
    }
  }

  @Override
  public String toString() {
    return "EmbeddedTidelog at " + bootstrapServers();
  }

  /** Collects the options of a broker. One builder can start several. Not thread-safe. */
  public static final class Builder {
    private final Map<String, String> settings = new HashMap<>();
    private final Map<Integer, Map<String, String>> nodeSettings = new HashMap<>();
    private final List<TopicSpec> topics = new ArrayList<>();
    private final Map<String, String> passwords = new LinkedHashMap<>();
    private final List<String> superUsers = new ArrayList<>();
    private final List<AclSpec> acls = new ArrayList<>();
    private ListenerSecurity.KeySource keys;
    private Path dataDirectory;
    private IntUnaryOperator portByIndex = index -> 0;
    private int firstId = 1;
    private int nodes = 1;
    private boolean isTiered;

    private Builder() {}

    /**
     * Starts a cluster of this many brokers. Topics then have up to three replicas. A cluster's
     * clock cannot be advanced.
     */
    public Builder nodes(int count) {
      if (count < 1 || count > MAX_NODES) {
        throw new IllegalArgumentException(
            "Invalid node count " + count + ": expected 1 to " + MAX_NODES + ".");
      }
      nodes = count;
      return this;
    }

    /** Starts one broker for each port, with ids from 0 as in Spring's tests. */
    public Builder nodesFromZero(int... ports) {
      int[] checked = Arrays.stream(ports).map(Builder::checkPort).toArray();
      portByIndex = index -> checked[index];
      firstId = 0;
      return nodes(ports.length);
    }

    /** Listens on this loopback port. The default, 0, takes a free one. */
    public Builder port(int port) {
      checkPort(port);
      portByIndex = index -> port == 0 ? 0 : port + index;
      return this;
    }

    private static int checkPort(int port) {
      if (port < 0 || port > 65_535) {
        throw new IllegalArgumentException("Invalid port " + port + ": expected 0 to 65535.");
      }
      return port;
    }

    /**
     * Keeps the logs in this directory, which is created if necessary. Closing does not delete it.
     */
    public Builder dataDirectory(Path directory) {
      if (directory.toAbsolutePath().toString().contains(",")) {
        throw new IllegalArgumentException(
            "Invalid data directory " + directory + ": log.dirs cannot hold a path with a comma.");
      }
      this.dataDirectory = directory.toAbsolutePath();
      return this;
    }

    /**
     * Sets a broker setting, under its name in Kafka's {@code server.properties}. It wins over the
     * defaults for tests. {@code log.dir} or {@code log.dirs} names the parent of the temporary
     * directory; to keep the logs, use {@link #dataDirectory}.
     */
    public Builder setting(String name, String value) {
      Objects.requireNonNull(value, name);
      settings.put(name.trim(), value);
      return this;
    }

    /** Overrides a setting for one broker, such as its {@code broker.rack} or {@code listeners}. */
    public Builder nodeSetting(int id, String name, String value) {
      Objects.requireNonNull(value, name);
      if (IDENTITY.contains(name.trim())) {
        throw new IllegalArgumentException(name + " cannot be set for one node.");
      }
      nodeSettings.computeIfAbsent(id, absent -> new HashMap<>()).put(name.trim(), value);
      return this;
    }

    /** Calls {@link #setting} for each entry. */
    public Builder settings(Map<String, String> values) {
      values.forEach(this::setting);
      return this;
    }

    /** Creates a topic with one partition before the first client can connect. */
    public Builder topic(String name) {
      return topic(name, 1);
    }

    /** Creates a topic before the first client can connect. */
    public Builder topic(String name, int partitions) {
      return topic(name, partitions, Map.of());
    }

    /** Creates a topic with these configs before the first client can connect. */
    public Builder topic(String name, int partitions, Map<String, String> configs) {
      topics.add(new TopicSpec(name, partitions, configs));
      return this;
    }

    /**
     * Turns tiered storage on, for the topics with {@code remote.storage.enable=true}. The store is
     * a directory that is kept as long as the data directory, and is named like it with {@code
     * .remote} added. The setting {@code tidelog.remote.location} names another.
     */
    public Builder tieredStorage() {
      isTiered = true;
      return this;
    }

    /** Requires TLS, with a new self-signed certificate. */
    public Builder tls() {
      keys = ListenerSecurity.KeySource.SELF_SIGNED;
      return this;
    }

    /** Requires TLS, with the key in this PKCS12 or JKS file. It must be valid for 127.0.0.1. */
    public Builder tls(Path keyStore, String password) {
      keys = new ListenerSecurity.KeySource(keyStore.toAbsolutePath(), password.toCharArray());
      return this;
    }

    /** Requires a login, and adds a user for SCRAM-SHA-256, SCRAM-SHA-512 and PLAIN. */
    public Builder user(String name, String password) {
      ListenerSecurity.checkLogin(name, password);
      passwords.put(name, password);
      return this;
    }

    /** Like {@link #user}, for a user whom no ACL restricts. Other users then need ACLs. */
    public Builder superUser(String name, String password) {
      user(name, password);
      superUsers.add(name);
      return this;
    }

    /**
     * Adds an ACL, for example {@code allow("alice", "Read", "Topic", "orders")}. With any ACL, the
     * broker denies all that no ACL allows.
     *
     * @param user a user's name, or {@code *}
     * @param operation as in Kafka: Read, Write, Create, Describe, All and so on
     * @param resourceType as in Kafka: Topic, Group, TransactionalId, Cluster and so on
     * @param resource a name, a prefix followed by {@code *}, or {@code *}
     */
    public Builder allow(String user, String operation, String resourceType, String resource) {
      acls.add(new AclSpec(true, user, operation, resourceType, resource));
      return this;
    }

    /** Like {@link #allow}, for an ACL that denies. It wins over those that allow. */
    public Builder deny(String user, String operation, String resourceType, String resource) {
      acls.add(new AclSpec(false, user, operation, resourceType, resource));
      return this;
    }

    /** A broker never runs in log.dir itself, where retention could delete the user's files. */
    private Path temporaryParent() {
      String name = settings.containsKey("log.dirs") ? "log.dirs" : "log.dir";
      String given = settings.get(name);
      if (given == null) {
        return Scratch.defaultParent();
      }
      if (dataDirectory != null) {
        throw new IllegalArgumentException("Use either " + name + " or dataDirectory().");
      }
      if (given.isBlank() || given.contains(",") || Files.isRegularFile(Path.of(given.trim()))) {
        throw new IllegalArgumentException(
            "Invalid " + name + "=" + given + ": expected one directory.");
      }
      return Path.of(given.trim()).toAbsolutePath();
    }

    private static boolean isAbsentOrEmpty(Path directory) throws IOException {
      if (!Files.isDirectory(directory)) {
        return Files.notExists(directory);
      }
      try (Stream<Path> entries = Files.list(directory)) {
        return entries.findAny().isEmpty();
      }
    }

    /**
     * Starts the broker. It is ready for clients when this returns.
     *
     * @throws IllegalArgumentException if a setting, topic or ACL is invalid
     * @throws UncheckedIOException if the port is taken or the directory cannot be used
     */
    public EmbeddedTidelog start() {
      nodeSettings.keySet().forEach(id -> checkNodeId(id, firstId, nodes));
      List<NodeSpec.Member> members = new ArrayList<>();
      for (int id = firstId; id < firstId + nodes; id++) {
        members.add(
            new NodeSpec.Member(
                id, portByIndex.applyAsInt(id - firstId), nodeSettings.getOrDefault(id, Map.of())));
      }
      Scratch scratch = new Scratch(temporaryParent());
      boolean isStarted = false;
      try {
        Path directory =
            dataDirectory == null ? scratch.directory().resolve("data") : dataDirectory;
        ListenerSecurity security = ListenerSecurity.prepare(keys, passwords, scratch);
        Map<String, String> all = security.brokerSettings(superUsers, !acls.isEmpty());
        if (isTiered && !settings.containsKey(REMOTE_LOCATION)) {
          Path store = Files.createDirectories(Path.of(directory.normalize() + ".remote"));
          all.put(REMOTE_LOCATION, store.toUri().toString());
        }
        all.putAll(settings);
        NodeSpec spec =
            new NodeSpec(
                directory,
                dataDirectory == null,
                security.protocol(),
                all,
                List.copyOf(topics),
                Map.copyOf(passwords),
                List.copyOf(acls),
                members);
        boolean isNew = isAbsentOrEmpty(directory);
        EmbeddedTidelog broker =
            new EmbeddedTidelog(
                IsolatedLoader.start(spec), firstId, scratch, directory, isNew, security);
        isStarted = true;
        return broker;
      } catch (IOException e) {
        throw new UncheckedIOException("Cannot start the embedded broker: " + e, e);
      } finally {
        if (!isStarted) {
          scratch.delete();
        }
      }
    }
  }
}
