package io.tidelog.cluster.net;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

class HostNamesTest {
  private volatile long nowMs;
  private volatile CompletableFuture<String> response =
      CompletableFuture.completedFuture("127.0.0.2");
  private final HostNames names = new HostNames(this::ask, () -> nowMs);

  private InetAddress[] ask(String host) throws UnknownHostException {
    if (response.join().isEmpty()) {
      throw new UnknownHostException(host);
    }
    return InetAddress.getAllByName(response.join());
  }

  @Test
  void the_last_address_stands_until_a_server_that_hangs_responds() throws Exception {
    assertThat(names.resolve("kafka")).containsExactly(InetAddress.getByName("127.0.0.2"));

    response = new CompletableFuture<>();
    nowMs = 1000;
    assertThat(names.resolve("kafka")).containsExactly(InetAddress.getByName("127.0.0.2"));

    response.complete("127.0.0.3");
    await().until(() -> names.resolve("kafka")[0].getHostAddress().equals("127.0.0.3"));
  }

  @Test
  void a_lookup_that_ended_with_an_error_is_repeated() {
    AtomicBoolean hasFailed = new AtomicBoolean();
    HostNames failingOnce =
        new HostNames(
            host -> {
              if (!hasFailed.getAndSet(true)) {
                throw new StackOverflowError();
              }
              return ask(host);
            },
            () -> nowMs);
    assertThat(failingOnce.addressesOf("kafka")).isEmpty();

    nowMs = 1000;

    await().until(() -> failingOnce.addressesOf("kafka").length == 1);
  }

  @Test
  void a_name_that_has_gone_has_no_address() throws Exception {
    assertThat(names.resolve("kafka")).hasSize(1);

    response = CompletableFuture.completedFuture("");
    nowMs = 1000;

    await().until(() -> names.addressesOf("kafka").length == 0);
    assertThatThrownBy(() -> names.resolve("kafka")).hasMessage("The name kafka does not resolve");
  }

  @Test
  void tls_checks_the_configured_address_after_sasl_has_looked_up_its_reverse_name()
      throws Exception {
    response = CompletableFuture.completedFuture("127.0.0.1");
    // Kerberos needs the reverse name, and Kafka's client asks for it with every mechanism.
    assertThat(names.resolve("127.0.0.1")[0].getHostName())
        .isEqualTo(InetAddress.getByName("127.0.0.1").getHostName());

    assertThat(hostThatTlsChecks("127.0.0.1")).isEqualTo("127.0.0.1");
  }

  @Test
  void tls_checks_the_configured_name() throws Exception {
    response = CompletableFuture.completedFuture("localhost");

    assertThat(hostThatTlsChecks("localhost")).isEqualTo("localhost");
  }

  /** Does what Kafka's {@code SslFactory} does with the address of a socket. */
  private String hostThatTlsChecks(String configured) throws UnknownHostException {
    return new InetSocketAddress(names.resolve(configured)[0], 0).getHostString();
  }
}
