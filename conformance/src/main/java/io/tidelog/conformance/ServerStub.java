package io.tidelog.conformance;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import kafka.network.SocketServer;
import kafka.raft.KafkaRaftManager;
import kafka.server.KafkaConfig;
import kafka.server.SharedServer;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.internals.Plugin;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.metadata.authorizer.StandardAcl;
import org.apache.kafka.server.authorizer.Authorizer;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.quota.QuotaFactory;
import scala.Option;

/**
 * What Kafka's broker and controller have in common. It is also their socket server and authorizer.
 */
abstract class ServerStub {
  final Node node;

  ServerStub(SharedServer shared) {
    node = Nodes.of(shared);
  }

  public SharedServer sharedServer() {
    return node.shared();
  }

  public KafkaConfig config() {
    return node.config();
  }

  public String clusterId() {
    return node.shared().clusterId();
  }

  public KafkaRaftManager<ApiMessageAndVersion> raftManager() {
    return node.shared().raftManager();
  }

  public SocketServer socketServer() {
    return Stubs.of(SocketServer.class, this);
  }

  public int boundPort(ListenerName listener) {
    return node.port(listener.value());
  }

  public Option<Plugin<Authorizer>> authorizerPlugin() {
    String setting = "authorizer.class.name";
    return config().getString(setting).isEmpty()
        ? Option.empty()
        : Option.apply(Plugin.wrapInstance(Stubs.of(Authorizer.class, this), null, setting));
  }

  public List<AclBinding> acls(AclBindingFilter filter) {
    return node.image().acls().acls().values().stream()
        .map(StandardAcl::toBinding)
        .filter(filter::matches)
        .toList();
  }

  public QuotaFactory.QuotaManagers quotaManagers() {
    return QuotaStub.managersOf(Nodes.merges ? Nodes.newest(Node::isBroker) : node);
  }

  public void shutdown() {
    // The test kit's own threads stop all nodes at once, and none is left to take over.
    node.stop(!Thread.currentThread().getName().startsWith("kafka-cluster-test-kit-"));
  }

  public void shutdown(Duration timeout) {
    node.stop(!timeout.isZero());
  }

  public void awaitShutdown() throws InterruptedException, ExecutionException {
    node.awaitStop();
  }
}
