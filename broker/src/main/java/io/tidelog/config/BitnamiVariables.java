package io.tidelog.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.network.ListenerName;

/**
 * The variables of the image {@code bitnami/kafka} that stand for several settings: users,
 * passwords and certificates. They apply only where no explicit setting exists.
 */
public final class BitnamiVariables {
  static final String PREFIX = "KAFKA_CFG_";

  private static final String USERS = "KAFKA_CLIENT_USERS";
  private static final String PASSWORDS = "KAFKA_CLIENT_PASSWORDS";
  private static final String BROKER_USER = "KAFKA_INTER_BROKER_USER";
  private static final String BROKER_PASSWORD = "KAFKA_INTER_BROKER_PASSWORD";
  private static final String CONTROLLER_USER = "KAFKA_CONTROLLER_USER";
  private static final String CONTROLLER_PASSWORD = "KAFKA_CONTROLLER_PASSWORD";
  private static final String STORE_PASSWORD = "KAFKA_CERTIFICATE_PASSWORD";
  private static final String TLS_TYPE = "KAFKA_TLS_TYPE";
  private static final String CLIENT_AUTH = "KAFKA_TLS_CLIENT_AUTH";
  private static final String TRUSTSTORE = "KAFKA_TLS_TRUSTSTORE_FILE";
  private static final String CLIENT_LISTENER = "KAFKA_CLIENT_LISTENER_NAME";
  private static final String CONTROLLERS = "KAFKA_INITIAL_CONTROLLERS";
  private static final String PUBLIC_PASSWORD = "bitnami";

  /** Each with its default. A variable with the suffix _FILE names a file that has the value. */
  private static final Map<String, String> VARIABLES =
      Map.ofEntries(
          Map.entry(USERS, "user"),
          Map.entry(PASSWORDS, PUBLIC_PASSWORD),
          Map.entry(BROKER_USER, "user"),
          Map.entry(BROKER_PASSWORD, PUBLIC_PASSWORD),
          Map.entry(CONTROLLER_USER, "controller_user"),
          Map.entry(CONTROLLER_PASSWORD, PUBLIC_PASSWORD),
          Map.entry(STORE_PASSWORD, ""),
          Map.entry(TLS_TYPE, "JKS"),
          Map.entry(CLIENT_AUTH, "required"),
          Map.entry(TRUSTSTORE, ""),
          Map.entry(CLIENT_LISTENER, "CLIENT"),
          Map.entry(CONTROLLERS, ""),
          Map.entry("KAFKA_ENABLE_KRAFT", ""),
          Map.entry("KAFKA_SKIP_KRAFT_STORAGE_INIT", ""));

  /** Older names that the image still reads. */
  private static final Map<String, String> ALIASES =
      Map.of(USERS, "KAFKA_BROKER_USER", PASSWORDS, "KAFKA_BROKER_PASSWORD");

  private static final Pattern LISTENER_CLIENT_AUTH =
      Pattern.compile("KAFKA_TLS_(\\w+)_CLIENT_AUTH");

  /**
   * These identify Bitnami's image. A file for another image may have a stray prefixed variable.
   */
  private static final Set<String> OF_THE_DIALECT =
      Set.of("LISTENERS", "ADVERTISED_LISTENERS", "PROCESS_ROLES", "NODE_ID", "ZOOKEEPER_CONNECT");

  private static final List<String> CONFIG_DIRECTORIES =
      List.of("opt/bitnami/kafka/config", "bitnami/kafka/config");
  private static final String MECHANISMS = "sasl.enabled.mechanisms";
  private static final String DEFAULT_MECHANISMS = "PLAIN,SCRAM-SHA-256,SCRAM-SHA-512";
  private static final String DEFAULT_ORIGIN = "the default of bitnami/kafka";
  private static final String MOUNTED_JAAS = "kafka_jaas.conf";
  private static final String JAAS_FILE = "java.security.auth.login.config";

  private final Map<String, String> given = new HashMap<>();
  private final GivenSettings settings;
  private final Path root;
  private final Map<String, String> protocols = new LinkedHashMap<>();
  private final Map<String, String> scramUsers = new LinkedHashMap<>();
  private final Map<String, String> client = new LinkedHashMap<>();

  /** Whether a JAAS file or setting has logins. No default password applies then. */
  private boolean hasOwnLogins;

  private BitnamiVariables(GivenSettings settings, Path root) {
    this.settings = settings;
    this.root = root;
  }

  static boolean isOwn(String variable) {
    return VARIABLES.containsKey(variable)
        || ALIASES.containsValue(variable)
        || LISTENER_CLIENT_AUTH.matcher(variable).matches()
        || VARIABLES.containsKey(variable.replaceFirst("_FILE$", ""));
  }

  static boolean isDialect(Map<String, String> environment) {
    return OF_THE_DIALECT.stream().anyMatch(name -> environment.containsKey(PREFIX + name));
  }

  /**
   * Adds to the settings of all sources.
   *
   * @param root of the file system
   * @throws IllegalArgumentException if a variable cannot work; the message has no secret
   */
  public static BitnamiVariables apply(
      Map<String, String> environment, Path root, GivenSettings settings) {
    BitnamiVariables variables = new BitnamiVariables(settings, root);
    boolean isDialect = isDialect(environment) || variables.hasMountedSecrets(environment);
    for (String name : VARIABLES.keySet()) {
      String file = environment.getOrDefault(name + "_FILE", "");
      String source =
          isDialect && !environment.containsKey(name) ? ALIASES.getOrDefault(name, name) : name;
      String value =
          file.isEmpty()
              ? environment.getOrDefault(source, "")
              : read(Path.of(file), name + "_FILE");
      boolean needsValue =
          !isDialect(environment)
              || !environment
                  .getOrDefault(USERS, environment.getOrDefault(ALIASES.get(USERS), ""))
                  .isBlank();
      if (!value.isBlank()) {
        variables.given.put(name, value);
      } else if (VARIABLES.get(name).equals(PUBLIC_PASSWORD)
          && (!file.isEmpty() || (environment.containsKey(source) && needsValue))) {
        throw new IllegalArgumentException(
            (file.isEmpty() ? source : name) + " is empty, expected a password.");
      }
    }
    Map<String, String> unprefixed = new HashMap<>();
    for (String name : List.of("listeners", "listener.security.protocol.map")) {
      String alias = ImageEnvironment.variableOf(name);
      if (settings.origins().getOrDefault(name, "").startsWith(PREFIX)
          && environment.containsKey(alias)) {
        unprefixed.put(name, environment.get(alias));
      }
    }
    BitnamiConflicts.check(unprefixed, "The variable without CFG_", settings);
    for (Map.Entry<String, String> variable : environment.entrySet()) {
      Matcher listener = LISTENER_CLIENT_AUTH.matcher(variable.getKey());
      if (listener.matches()) {
        String prefix = new ListenerName(listener.group(1)).configPrefix();
        String name = prefix + "ssl.client.auth";
        BitnamiConflicts.check(Map.of(name, variable.getValue()), variable.getKey(), settings);
        variables.fill(name, variable.getValue(), variable.getKey());
      }
    }
    if (isDialect || !variables.given.isEmpty()) {
      variables.complete(isDialect);
    }
    return variables;
  }

  /** That image also reads the listeners without its prefix. Then only these files identify it. */
  private boolean hasMountedSecrets(Map<String, String> environment) {
    String suffix = "PEM".equalsIgnoreCase(environment.get(TLS_TYPE)) ? ".pem" : ".jks";
    return environment.containsKey("KAFKA_LISTENERS")
        && (mounted("certs/kafka.keystore" + suffix) != null || mounted(MOUNTED_JAAS) != null);
  }

  /** The passwords of the users that a new cluster begins with, by name. */
  public Map<String, String> scramUsers() {
    return scramUsers;
  }

  /** How commands in the container reach the listener for clients; empty if that needs nothing. */
  public Map<String, String> client() {
    return client;
  }

  private String variable(String name) {
    return given.getOrDefault(name, VARIABLES.get(name));
  }

  private String setting(String name) {
    return settings.values().getOrDefault(name, "").trim();
  }

  private void fill(String name, String value, String origin) {
    if (!value.isEmpty() && !settings.values().containsKey(name)) {
      settings.putDerived(name, value, origin);
    }
  }

  private void complete(boolean isDialect) {
    if (setting("controller.quorum.voters").isEmpty()) {
      fill(
          "controller.quorum.bootstrap.servers",
          variable(CONTROLLERS).replaceAll("[0-9]+@([^,]*):[^:,]*", "$1"),
          CONTROLLERS);
    }
    boolean isCluster = ClusterSettings.isCluster(settings.values());
    if (isDialect
        && isCluster) { // As in that image's settings file, which suits fewer than three brokers.
      for (String name :
          List.of(
              "offsets.topic.replication.factor",
              "transaction.state.log.replication.factor",
              "transaction.state.log.min.isr")) {
        fill(name, "1", DEFAULT_ORIGIN);
      }
    }
    findProtocols(isCluster);
    if (protocols.values().stream().anyMatch(protocol -> protocol.endsWith("SSL"))) {
      addStores(isDialect);
    }
    boolean hasSasl = protocols.values().stream().anyMatch(protocol -> protocol.startsWith("SASL"));
    boolean hasUsers = given.containsKey(USERS) || given.containsKey(PASSWORDS);
    if (hasSasl && (isDialect || hasUsers)) {
      fill(MECHANISMS, DEFAULT_MECHANISMS, DEFAULT_ORIGIN);
    }
    hasOwnLogins = hasSasl && hasJaasFile();
    if (hasOwnLogins && hasUsers && !given.containsKey(PASSWORDS)) {
      settings.warn(USERS, "It has no effect without " + PASSWORDS + ".");
    } else if (hasUsers || (hasSasl && isDialect && !hasOwnLogins)) {
      addLogins(hasSasl, isCluster);
    }
    String protocol =
        protocols.getOrDefault(variable(CLIENT_LISTENER).toUpperCase(Locale.ROOT), "PLAINTEXT");
    if (protocol.equals("PLAINTEXT")) {
      client.clear();
    } else {
      client.put("security.protocol", protocol);
      settings
          .values()
          .forEach((name, value) -> {
            if (name.matches("ssl\\.(key|truststore|endpoint).*")) {
              client.put(name, value);
            }
          });
      if (client.containsKey("ssl.keystore.key")) {
        client.remove("ssl.keystore.location");
      }
    }
  }

  /**
   * A single node opens no listener for controllers, and a broker-only node connects to such a
   * listener.
   */
  private void findProtocols(boolean isCluster) {
    Map<String, String> mapped = new HashMap<>();
    for (String item : upperItems("listener.security.protocol.map")) {
      mapped.put(item.replaceFirst(":.*", ""), item.replaceFirst(".*:", "").trim());
    }
    List<String> controllers = upperItems("controller.listener.names");
    Stream.concat(
            upperItems("listeners").stream().map(item -> item.replaceFirst(":.*", "")),
            controllers.stream())
        .filter(name -> isCluster || !controllers.contains(name))
        .forEach(name ->
            protocols.put(
                name,
                mapped.getOrDefault(name, name.matches("SSL|SASL_\\w+") ? name : "PLAINTEXT")));
  }

  private List<String> upperItems(String name) {
    return ClusterSettings.items(setting(name).toUpperCase(Locale.ROOT));
  }

  private void addStores(boolean isDialect) {
    String type = variable(TLS_TYPE).toUpperCase(Locale.ROOT);
    if (!type.matches("JKS|PEM")) {
      throw new IllegalArgumentException(
          "%s is \"%s\", expected JKS or PEM.".formatted(TLS_TYPE, Printable.of(type)));
    }
    if (isDialect || given.containsKey(CLIENT_AUTH)) {
      fill("ssl.client.auth", variable(CLIENT_AUTH), CLIENT_AUTH);
    }
    boolean isPem = type.equals("PEM");
    String suffix = isPem ? ".pem" : ".jks";
    Path keys = mounted("certs/kafka.keystore" + suffix);
    String password = variable(STORE_PASSWORD);
    if (keys != null && !hasStore("keystore")) {
      fill("ssl.keystore.type", type, TLS_TYPE);
      fill("ssl.key.password", password, STORE_PASSWORD);
      fill("ssl.keystore.location", keys.toString(), keys.toString());
      fill("ssl.keystore.password", isPem ? "" : password, STORE_PASSWORD);
      if (isPem) {
        // A client cannot read a key store of two files.
        String key = read(Path.of(PemKeyStore.keyFileOf(keys.toString())), TLS_TYPE);
        client.put("ssl.keystore.key", PemKeyStore.withPkcs8Key(key));
        client.put("ssl.keystore.certificate.chain", read(keys, TLS_TYPE));
      }
    } else if (isDialect && !hasStore("keystore")) {
      throw new IllegalArgumentException(
          "A listener uses TLS, but kafka.keystore%s is not in /%s/certs. Mount it there, and check %s."
              .formatted(suffix, CONFIG_DIRECTORIES.get(0), TLS_TYPE));
    }
    Path trusted =
        given.containsKey(TRUSTSTORE)
            ? Path.of(variable(TRUSTSTORE))
            : mounted("certs/kafka.truststore" + suffix);
    if (trusted != null && !hasStore("truststore")) {
      fill("ssl.truststore.type", type, TLS_TYPE);
      fill("ssl.truststore.location", trusted.toString(), trusted.toString());
      fill("ssl.truststore.password", isPem ? "" : password, STORE_PASSWORD);
    } else if (isDialect && !hasStore("truststore")) {
      // Java's own authorities would admit every client with a public certificate.
      throw new IllegalArgumentException(
          "A listener uses TLS, but kafka.truststore%s is not in /%s/certs. Mount it there, or set %s."
              .formatted(suffix, CONFIG_DIRECTORIES.get(0), TRUSTSTORE));
    }
  }

  private boolean hasStore(String kind) {
    return settings.values().keySet().stream()
        .anyMatch(name -> name.matches("(.*\\.)?ssl\\." + kind + "\\.(location|key|certificates)"));
  }

  /** Null if neither config directory has this file. */
  private Path mounted(String name) {
    return CONFIG_DIRECTORIES.stream()
        .map(each -> root.resolve(each).resolve(name))
        .filter(Files::exists)
        .findFirst()
        .orElse(null);
  }

  /** The default users would give access that the author of such a file does not expect. */
  private boolean hasJaasFile() {
    Path file = mounted(MOUNTED_JAAS);
    if (file != null && System.getProperty(JAAS_FILE) == null) {
      System.setProperty(JAAS_FILE, file.toString());
    }
    return System.getProperty(JAAS_FILE) != null
        || settings.values().keySet().stream().anyMatch(name -> name.endsWith("sasl.jaas.config"));
  }

  private void addLogins(boolean hasSasl, boolean isCluster) {
    List<String> names = List.of(variable(USERS).strip().split("[,;\\s]+"));
    List<String> passwords = List.of(variable(PASSWORDS).strip().split("[,;\\s]+"));
    if (names.size() != passwords.size()) {
      throw new IllegalArgumentException(
          "%s has %d user(s), but %s has %d password(s)."
              .formatted(USERS, names.size(), PASSWORDS, passwords.size()));
    }
    Map<String, String> users = new LinkedHashMap<>();
    for (int i = 0; i < names.size(); i++) {
      users.put(checked(names.get(i), USERS), passwords.get(i));
    }
    String mechanisms = setting(MECHANISMS).isEmpty() ? DEFAULT_MECHANISMS : setting(MECHANISMS);
    // A stored default password would outlast the variable that replaces it.
    if (mechanisms.contains("SCRAM") && given.containsKey(PASSWORDS)) {
      scramUsers.putAll(users);
    }
    if (hasSasl) {
      warnIfPublic(PASSWORDS);
    } else if (!setting("process.roles").equals("controller")) {
      settings.warn(USERS, "It has no effect, because no listener uses SASL.");
    }
    String ownMechanism =
        mechanisms.contains("PLAIN") ? "PLAIN" : ClusterSettings.items(mechanisms).get(0);
    client.put("sasl.mechanism", ownMechanism);
    String interBroker =
        setting(
            setting("inter.broker.listener.name").isEmpty()
                ? "security.inter.broker.protocol"
                : "inter.broker.listener.name");
    boolean actsAsNode =
        given.containsKey(BROKER_PASSWORD)
            && interBroker.equalsIgnoreCase(variable(CLIENT_LISTENER));
    String login =
        actsAsNode
            ? login(variable(BROKER_USER), variable(BROKER_PASSWORD))
            : login(names.get(0), passwords.get(0));
    client.put("sasl.jaas.config", jaas(ownMechanism, login));
    String between = setting("sasl.mechanism.inter.broker.protocol");
    // A single node has no traffic between brokers, so it needs no default account for that.
    boolean hasBrokerUser =
        (isCluster
                && protocols
                    .getOrDefault(interBroker.toUpperCase(Locale.ROOT), "")
                    .startsWith("SASL"))
            || given.containsKey(BROKER_PASSWORD);
    if (hasBrokerUser && between.startsWith("SCRAM")) {
      if (!scramUsers.containsKey(variable(BROKER_USER))) {
        warnIfPublic(BROKER_PASSWORD);
      }
      scramUsers.putIfAbsent(
          checked(variable(BROKER_USER), BROKER_USER), variable(BROKER_PASSWORD));
    }
    protocols.forEach((listener, protocol) -> {
      if (!protocol.startsWith("SASL")) {
        return;
      }
      String prefix = new ListenerName(listener).configPrefix();
      if (upperItems("controller.listener.names").contains(listener)) {
        String mechanism = setting("sasl.mechanism.controller.protocol");
        fill(prefix + MECHANISMS, mechanism, DEFAULT_ORIGIN);
        addJaas(prefix, mechanism, Map.of(), CONTROLLER_USER, CONTROLLER_PASSWORD);
      } else {
        boolean isBetween = hasBrokerUser && listener.equalsIgnoreCase(interBroker);
        for (String mechanism : ClusterSettings.items(mechanisms)) {
          addJaas(prefix, mechanism, users, isBetween ? BROKER_USER : null, BROKER_PASSWORD);
        }
      }
    });
  }

  /**
   * @param ownUser the variable with the node's own user on this listener, or null
   */
  private void addJaas(
      String prefix,
      String mechanism,
      Map<String, String> users,
      String ownUser,
      String ownPassword) {
    Map<String, String> accepted = new LinkedHashMap<>(users);
    StringBuilder options = new StringBuilder();
    if (ownUser != null) {
      String name = checked(variable(ownUser), ownUser);
      // A client's password must not be replaced by the public default.
      String password =
          given.containsKey(ownPassword) || !users.containsKey(name)
              ? variable(ownPassword)
              : users.get(name);
      if (!users.containsKey(name)) {
        warnIfPublic(ownPassword);
      } else if (mechanism.equals("PLAIN") && !users.get(name).equals(password)) {
        throw new IllegalArgumentException(
            "%s and %s both have the user \"%s\", with different passwords."
                .formatted(USERS, ownUser, name));
      }
      accepted.put(name, password);
      options.append(login(name, password));
    }
    if (mechanism.equals("PLAIN")) {
      accepted.forEach(
          (name, password) -> options.append(" user_" + name + "=" + quoted(password)));
    }
    if (mechanism.matches("PLAIN|SCRAM-.*")) {
      fill(
          prefix + mechanism.toLowerCase(Locale.ROOT) + ".sasl.jaas.config",
          jaas(mechanism, options.toString()),
          ownUser == null ? USERS : ownUser);
    }
  }

  private void warnIfPublic(String password) {
    if (hasOwnLogins && !given.containsKey(password)) {
      throw new IllegalArgumentException(
          "%s is not set. Set it, or remove %s so that the JAAS configuration applies."
              .formatted(password, PASSWORDS));
    }
    String warning = "It is not set, so the public default password of bitnami/kafka applies.";
    if (!given.containsKey(password) && !settings.warnings().contains(password + ": " + warning)) {
      settings.warn(password, warning);
    }
  }

  private static String checked(String user, String variable) {
    if (!user.matches("[\\w.$-]{1,255}")) {
      throw new IllegalArgumentException(
          "%s has the user \"%s\", expected letters, digits and _.$-"
              .formatted(variable, Printable.of(user)));
    }
    return user;
  }

  private static String login(String user, String password) {
    return " username=" + quoted(user) + " password=" + quoted(password);
  }

  private static String jaas(String mechanism, String options) {
    return "org.apache.kafka.common.security.%sLoginModule required%s;"
        .formatted(mechanism.equals("PLAIN") ? "plain.Plain" : "scram.Scram", options);
  }

  private static String quoted(String text) {
    return '"' + text.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
  }

  private static String read(Path file, String variable) {
    try {
      return SettingsFile.readPassword(file);
    } catch (IOException e) {
      throw new IllegalArgumentException("%s: %s cannot be read.".formatted(variable, file), e);
    }
  }
}
