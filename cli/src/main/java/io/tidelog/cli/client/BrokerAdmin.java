package io.tidelog.cli.client;

import io.tidelog.cli.terminal.CommandException;
import io.tidelog.health.Facts;
import io.tidelog.lag.GroupAges;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.SaslConfigs;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.security.plain.PlainLoginModule;
import org.apache.kafka.common.security.scram.ScramLoginModule;

/** Kafka's admin client, with its failures translated into one sentence. */
public final class BrokerAdmin implements AutoCloseable {
  /** A batch of groups must fit the query for their lag in time. */
  private static final int BATCH_SIZE = GroupAges.MAX_GROUPS;

  private final Admin admin;
  private final BrokerOptions broker;

  private BrokerAdmin(Admin admin, BrokerOptions broker) {
    this.admin = admin;
    this.broker = broker;
  }

  /** Connects to the broker. */
  public static BrokerAdmin open(BrokerOptions broker) {
    return new BrokerAdmin(broker.connect(Map.of(), Admin::create), broker);
  }

  /** Connects as a SCRAM user, in place of the login that the options give. */
  public static BrokerAdmin openAs(
      BrokerOptions broker, String mechanism, String user, String password) {
    String jaas = jaas(mechanism, user, password);
    broker.hideSecretsOf(Map.of(SaslConfigs.SASL_JAAS_CONFIG, jaas));
    Admin admin =
        broker.connect(
            Map.of(),
            settings -> {
              settings.keySet().removeIf(name -> name.toString().startsWith("sasl."));
              settings.put(SaslConfigs.SASL_MECHANISM, mechanism);
              settings.put(SaslConfigs.SASL_JAAS_CONFIG, jaas);
              return Admin.create(settings);
            });
    return new BrokerAdmin(admin, broker);
  }

  /** The sasl.jaas.config of a login with PLAIN or SCRAM. */
  public static String jaas(String mechanism, String user, String password) {
    Class<?> module = mechanism.equals("PLAIN") ? PlainLoginModule.class : ScramLoginModule.class;
    return "%s required username=\"%s\" password=\"%s\";"
        .formatted(module.getName(), quoted(user), quoted(password));
  }

  private static String quoted(String text) {
    return text.replace("\\", "\\\\")
        .replace("\"", "\\\"")
        .replace("\n", "\\n")
        .replace("\r", "\\r");
  }

  /**
   * Splits groups, transactional ids or partitions into batches for one call each. Await each call
   * before the next: its timeout starts at once, and its response takes the broker's heap.
   */
  public static <T> List<List<T>> batches(Collection<T> items) {
    List<T> all = List.copyOf(items);
    return IntStream.iterate(0, from -> from < all.size(), from -> from + BATCH_SIZE)
        .mapToObj(from -> all.subList(from, Math.min(all.size(), from + BATCH_SIZE)))
        .toList();
  }

  /** The client itself. */
  public Admin admin() {
    return admin;
  }

  /**
   * Waits for a response.
   *
   * @param what what was not done if it fails, as the first half of a sentence
   * @throws CommandException if the request failed
   */
  public <T> T await(String what, KafkaFuture<T> response) {
    try {
      return response.get();
    } catch (ExecutionException e) {
      throw broker.failure(what, e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw broker.failure(what, e);
    }
  }

  /** Like {@link #await}, but empty if the user is not authorized. */
  public <T> Optional<T> awaitIfAuthorized(String what, KafkaFuture<T> response) {
    return awaitUnless(AuthorizationException.class, what, response);
  }

  /** Like {@link #await}, but empty if the request fails with the tolerated exception. */
  public <T> Optional<T> awaitUnless(
      Class<? extends Exception> tolerated, String what, KafkaFuture<T> response) {
    return awaitUnless(List.of(tolerated), what, response);
  }

  /** The same, for several exceptions. */
  public <T> Optional<T> awaitUnless(
      List<Class<? extends Exception>> tolerated, String what, KafkaFuture<T> response) {
    try {
      return Optional.ofNullable(response.get());
    } catch (ExecutionException e) {
      if (tolerated.stream().anyMatch(type -> type.isInstance(e.getCause()))) {
        return Optional.empty();
      }
      throw broker.failure(what, e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw broker.failure(what, e);
    }
  }

  /** Does not wait: a request that is still pending belongs to a command that has failed. */
  @Override
  public void close() {
    admin.close(Duration.ZERO);
  }

  /** The brokers that are up. */
  public List<Facts.Broker> brokers() {
    return await("the brokers could not be listed", admin().describeCluster().nodes()).stream()
        .map(node -> new Facts.Broker(node.id(), node.host(), node.port(), null, false))
        .toList();
  }
}
