package io.tidelog.it.guides;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

@Timeout(value = 10, unit = TimeUnit.MINUTES)
class SecurityGuidesIT {
  private static final String PAGE = "secure/security.md";

  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  Path root;

  @Test
  @Tag("long")
  void a_secured_cluster_admits_its_administrator_and_survives_the_loss_of_a_node()
      throws Exception {
    try (Guide guide = new Guide(root)) {
      guide.follow(PAGE, "A secured cluster");

      guide.assertSurvivesLossOf("node1");
    }
  }

  @Test
  @Tag("long")
  void only_a_certificate_opens_the_nodes_ports_and_it_can_replace_a_lost_password()
      throws Exception {
    try (Guide guide = new Guide(root)) {
      guide.follow(PAGE, "A secured cluster");
      Files.writeString(guide.file("admin.password"), "replaced");
      guide.follow(PAGE, "A lost admin password in a cluster");

      for (String rejected :
          List.of(
              "--bootstrap-server node1:9092", // The old password.
              "--bootstrap-server node1:9093 --client security.protocol=SSL",
              "--bootstrap-server node1:9094 --client security.protocol=SSL",
              "--bootstrap-server node1:9092 --command-config node-client.properties")) {
        assertThatThrownBy(() -> guide.run("tidelog users list --timeout 5 " + rejected))
            .as(rejected)
            .hasMessageContaining("Exit code 3");
      }
      Path client = guide.file("cluster/client.properties");
      Files.writeString(
          client,
          Files.readString(client).replaceFirst("password=\".*\"", "password=\"replaced\""));
      guide.assertSurvivesLossOf("node2");
    }
  }

  @Test
  @Tag("long")
  void renewed_certificates_are_served_at_once_and_a_restarted_and_an_added_node_join()
      throws Exception {
    try (Guide guide = new Guide(root)) {
      guide.follow(PAGE, "A secured cluster");
      String old = servedBy(guide, "node2");

      guide.follow("secure/authentication.md", "Renew the certificates of a cluster");

      assertThat(guide.file("cluster/node2/node.pem"))
          .content()
          .contains(servedBy(guide, "node2"))
          .doesNotContain(old);
      guide.run(
          """
          tidelog init --add-node node4 cluster
          # Stop node1.
          tidelog serve cluster/node1/server.properties
          tidelog serve cluster/node4/server.properties
          """);
      guide.assertSurvivesLossOf("node3");
    }
  }

  /** The certificate of a node's listener for clients, in the Base64 of a PEM file. */
  private static String servedBy(Guide guide, String node) throws Exception {
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    try (InputStream in = Files.newInputStream(guide.file("cluster/authority.pem"))) {
      trusted.setCertificateEntry(
          "authority", CertificateFactory.getInstance("X.509").generateCertificate(in));
    }
    TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
    trust.init(trusted);
    SSLContext tls = SSLContext.getInstance("TLS");
    tls.init(null, trust.getTrustManagers(), null);
    try (var socket = (SSLSocket) tls.getSocketFactory().createSocket(guide.address(node), 9092)) {
      Certificate served = socket.getSession().getPeerCertificates()[0];
      return Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(served.getEncoded());
    }
  }

  @Test
  @Tag("long")
  void brokers_log_in_to_each_other_as_a_first_user_that_was_added_before_startup()
      throws Exception {
    String login =
        "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username=\"admin\" password=\"secret\";";
    try (Guide guide = new Guide(root)) {
      for (int id = 1; id <= 3; id++) {
        Path home = Files.createDirectory(guide.file("node" + id));
        Files.writeString(home.resolve("admin.password"), "secret");
        Files.writeString(
            home.resolve("server.properties"),
            """
            cluster.id=MkU3OEVBNTcwNTJENDM2Qk
            node.id=%1$d
            process.roles=broker,controller
            log.dirs=%2$s/data
            listeners=BROKER://node%1$d:9092,CONTROLLER://node%1$d:9093
            listener.security.protocol.map=BROKER:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT
            controller.listener.names=CONTROLLER
            controller.quorum.voters=1@node1:9093,2@node2:9093,3@node3:9093
            inter.broker.listener.name=BROKER
            sasl.enabled.mechanisms=SCRAM-SHA-512
            sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
            default.replication.factor=3
            min.insync.replicas=2
            listener.name.broker.scram-sha-512.%3$s
            """
                .formatted(id, home, login));
        guide.run("cd node" + id);
        guide.follow(PAGE, "The first user");
        guide.run("cd ..");
      }
      Files.writeString(
          guide.file("client.properties"),
          "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\n" + login);

      guide.run(
          """
          tidelog serve node1/server.properties
          tidelog serve node2/server.properties
          tidelog serve node3/server.properties
          export TIDELOG_COMMAND_CONFIG=client.properties
          """);

      guide.assertSurvivesLossOf("node3");
      assertThatThrownBy(() ->
              guide.run(
                  "tidelog users add late --password x --server-config node3/server.properties"))
          .hasMessageContaining("Add the user through a running broker");
    }
  }
}
