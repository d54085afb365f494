package io.tidelog.cluster;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.broker.node.ClusterHost;
import io.tidelog.cluster.net.NodeClients;
import io.tidelog.cluster.net.Reply;
import io.tidelog.cluster.net.RequestSender;
import io.tidelog.config.ClusterSettings;
import java.io.Closeable;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.BrokerRegistrationRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.ApiVersionsRequest;
import org.apache.kafka.common.requests.ApiVersionsResponse;
import org.apache.kafka.common.requests.BrokerRegistrationRequest;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeClusterResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.server.common.MetadataVersion;
import org.apache.kafka.server.fault.FaultHandlerException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the controllers whether this node fits their cluster, before it writes any file. No request
 * here changes anything on a controller.
 *
 * <p>A broker waits until a controller responds. A controller goes on if none does, because the
 * quorum may need its vote.
 */
final class QuorumProbe implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(QuorumProbe.class);
  private static final int TIMEOUT_MS = 2000;
  private static final long RETRY_MS = 200;

  private final ClusterHost host;
  private final ClusterSettings cluster;
  private final String clusterId;
  private final StartupWait wait;
  private final RequestSender sender;
  private final List<Node> controllers = new ArrayList<>();

  QuorumProbe(
      ClusterHost host, String clusterId, NodeClients clients, StartupWait wait, Time time) {
    this.host = host;
    this.cluster = host.cluster();
    this.clusterId = clusterId;
    this.wait = wait;
    String name = "tidelog-node-" + cluster.nodeId() + "-probe";
    this.sender =
        new RequestSender(
            name, () -> clients.toControllers(name, TIMEOUT_MS), time, FaultHandlerException::new);
    for (InetSocketAddress address : cluster.controllers()) {
      if (!cluster.advertises(address)) {
        controllers.add(
            new Node(-1 - controllers.size(), address.getHostString(), address.getPort()));
      }
    }
  }

  /**
   * @param isNew whether the node's directories have no identity yet
   * @return whether a controller has metadata, so that the cluster is not new
   */
  boolean check(boolean isNew) throws BrokerStartException {
    requireFreeVoterId();
    List<Node> accepting = findControllers(isNew);
    if (accepting.isEmpty()) {
      return false;
    }
    List<Reply> replies = ask(accepting, ApiVersionsRequest.Builder::new);
    if (isNew && replies.stream().allMatch(QuorumProbe::isFromBrokerListener)) {
      throw Rejections.brokerListener(RequestSender.addressOf(accepting.get(0)));
    }
    boolean hasMetadata = false;
    for (Reply reply : replies) {
      if (reply.response() instanceof ApiVersionsResponse versions) {
        Map<String, Short> levels = new HashMap<>();
        versions
            .data()
            .finalizedFeatures()
            .forEach(each -> levels.put(each.name(), each.maxVersionLevel()));
        Rejections.checkFeatures(host, levels);
        hasMetadata |= levels.containsKey(MetadataVersion.FEATURE_NAME);
      }
    }
    // A directory that has an identity is most likely this broker after a restart.
    if (isNew && cluster.isBroker()) {
      requireFreeNodeId(accepting);
    }
    return hasMetadata;
  }

  private static boolean isFromBrokerListener(Reply reply) {
    return reply.response() instanceof ApiVersionsResponse versions
        && reply.has(Errors.NONE)
        && versions.apiVersion(ApiKeys.VOTE.id) == null;
  }

  /**
   * Controllers share their security settings, so one that rejects itself will be rejected by the
   * others, and a new quorum would never elect a leader. Call it when the listeners are open.
   */
  void requireOwnControllerAccepts() throws BrokerStartException {
    Reply reply = ask(List.of(ownController()), this::emptyFetch).get(0);
    if (reply.isDenied()) {
      throw Rejections.rejectsItself(cluster.toControllers(), reply);
    }
  }

  private Node ownController() {
    InetSocketAddress address = cluster.ownControllerAddress();
    return new Node(cluster.nodeId(), address.getHostString(), address.getPort());
  }

  /**
   * This node does not listen yet, so a controller at its address in controller.quorum.voters is
   * another process. Two voters with one id could vote twice in an election. But the name may also
   * be stale, and lead to another voter.
   */
  private void requireFreeVoterId() throws BrokerStartException {
    if (!cluster.voters().containsKey(cluster.nodeId())) {
      return;
    }
    List<Node> own = List.of(ownController());
    wait.expect("the controller quorum at " + cluster.quorumAddresses());
    if (ask(own, this::emptyFetch).get(0).problem().isPresent()) {
      return;
    }
    // A node describes only its own broker configs, which is the one way to learn its id.
    Reply reply = ask(own, () -> TopicDefaults.request(cluster.nodeId())).get(0);
    String address = RequestSender.addressOf(reply.node());
    if (reply.has(Errors.INVALID_REQUEST)) {
      LOG.warn(
          "{} is the address of voter {}, but leads to a controller with another id. The other nodes reach this one when the name is current.",
          address,
          cluster.nodeId());
    } else if (reply.failure() == null) {
      throw Rejections.duplicateVoter(cluster.nodeId(), address, reply.has(Errors.NONE));
    }
  }

  /** The Raft client checks the cluster id before it rejects a fetch without partitions. */
  private AbstractRequest.Builder<?> emptyFetch() {
    return new FetchRequest.SimpleBuilder(new FetchRequestData().setClusterId(clusterId));
  }

  /** The controllers that have this node's cluster id. */
  private List<Node> findControllers(boolean isNew) throws BrokerStartException {
    String subject = "the controller quorum at " + cluster.quorumAddresses();
    wait.expect(subject);
    while (true) {
      List<Reply> replies = ask(controllers, this::emptyFetch);
      List<Node> accepting =
          replies.stream().filter(reply -> reply.problem().isEmpty()).map(Reply::node).toList();
      List<Reply> foreign =
          replies.stream().filter(reply -> reply.has(Errors.INCONSISTENT_CLUSTER_ID)).toList();
      // One misconfigured controller must not keep an established voter from starting.
      boolean isProof = isNew || !cluster.isController() || foreign.size() == replies.size();
      if (accepting.isEmpty() && !foreign.isEmpty() && isProof) {
        throw otherCluster(foreign.get(0).node());
      }
      if (!accepting.isEmpty() || cluster.isController()) {
        return accepting;
      }
      if (isNew
          && replies.size() == 1
          && replies.get(0).failure() instanceof UnsupportedVersionException) {
        throw Rejections.singleNode(cluster.quorumAddresses());
      }
      String problems =
          replies.stream()
              .flatMap(each -> each.problem().stream())
              .collect(Collectors.joining(" "));
      wait.explain(subject, problems + Rejections.hintAtSingleNode(cluster, problems));
      wait.pause(RETRY_MS);
    }
  }

  private BrokerStartException otherCluster(Node controller) throws BrokerStartException {
    DescribeClusterRequestData request =
        new DescribeClusterRequestData().setEndpointType(EndpointType.CONTROLLER.id());
    Reply reply =
        ask(List.of(controller), () -> new DescribeClusterRequest.Builder(request)).get(0);
    String theirs =
        reply.response() instanceof DescribeClusterResponse described && reply.has(Errors.NONE)
            ? described.data().clusterId()
            : null;
    return Rejections.otherCluster(RequestSender.addressOf(controller), theirs, clusterId);
  }

  /** A controller looks for a running broker with this id before it finds the request invalid. */
  private void requireFreeNodeId(List<Node> accepting) throws BrokerStartException {
    BrokerRegistrationRequestData invalid =
        new BrokerRegistrationRequestData()
            .setBrokerId(cluster.nodeId())
            .setClusterId(clusterId)
            .setIncarnationId(Uuid.randomUuid())
            .setRack(null);
    invalid
        .features()
        .add(
            new BrokerRegistrationRequestData.Feature()
                .setName(MetadataVersion.FEATURE_NAME)
                .setMinSupportedVersion(Short.MAX_VALUE)
                .setMaxSupportedVersion(Short.MAX_VALUE));
    wait.expect(Rejections.sessionOf(cluster.nodeId()));
    long deadlineMs = wait.nowMs() + Rejections.duplicateWaitMs(host.settings());
    while (ask(accepting, () -> new BrokerRegistrationRequest.Builder(invalid)).stream()
        .anyMatch(reply -> reply.has(Errors.DUPLICATE_BROKER_REGISTRATION))) {
      if (wait.nowMs() > deadlineMs) {
        throw Rejections.duplicate(cluster.nodeId());
      }
      wait.pause(RETRY_MS);
    }
  }

  private List<Reply> ask(List<Node> nodes, Supplier<AbstractRequest.Builder<?>> request)
      throws BrokerStartException {
    List<CompletableFuture<Reply>> sent = new ArrayList<>();
    for (Node node : nodes) {
      sent.add(Reply.to(sender, node, request.get(), TIMEOUT_MS));
    }
    List<Reply> replies = new ArrayList<>();
    for (CompletableFuture<Reply> reply : sent) {
      replies.add(wait.await(reply));
    }
    return replies;
  }

  @Override
  public void close() {
    sender.close();
  }
}
