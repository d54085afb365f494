package io.tidelog.conformance;

import java.io.IOException;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import kafka.server.SharedServer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.controller.Controller;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.controller.QuorumController;
import org.apache.kafka.image.TopicImage;

/** Stands in for Kafka's {@code ControllerServer}, and on a single node for its controller. */
public final class ControllerStub extends ServerStub {
  public ControllerStub(SharedServer shared) {
    super(shared);
  }

  /** A node with both roles starts with its broker. */
  public void startup() throws IOException {
    if (!node.isBroker() && !Nodes.merges) {
      node.start();
    }
  }

  public CompletableFuture<Integer> socketServerFirstBoundPortFuture() {
    return CompletableFuture.completedFuture(node.port(config().controllerListenerNames().get(0)));
  }

  public Controller controller() {
    return Nodes.mode() == Mode.SINGLE
        ? Stubs.of(Controller.class, this)
        : node.part(QuorumController.class).orElseThrow();
  }

  /** A single node is ready when its startup returns. */
  public CompletableFuture<Void> waitForReadyBrokers(int count) {
    return CompletableFuture.completedFuture(null);
  }

  public CompletableFuture<Map<String, Uuid>> findAllTopicIds(ControllerRequestContext context) {
    return CompletableFuture.completedFuture(
        node.image().topics().topicsById().values().stream()
            .collect(Collectors.toMap(TopicImage::name, TopicImage::id)));
  }

  public boolean isActive() {
    return Nodes.newest(Node::isBroker).isRunning();
  }
}
