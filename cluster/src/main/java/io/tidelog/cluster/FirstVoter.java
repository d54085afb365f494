package io.tidelog.cluster;

import io.tidelog.broker.BrokerStartException;
import io.tidelog.cluster.controller.Bootstrap;
import io.tidelog.cluster.net.NodeContext;
import io.tidelog.cluster.net.Reply;
import io.tidelog.cluster.net.RequestSender;
import io.tidelog.cluster.raft.VoteGuard;
import io.tidelog.config.ClusterSettings;
import io.tidelog.disk.Disk;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.RejectedDirectoryException;
import io.tidelog.storage.checkpoint.PartitionFolder;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FetchResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts a new dynamic quorum without a format step. The first of the bootstrap servers becomes its
 * only voter, and the other controllers join it.
 *
 * <p>A first server that has lost its disk looks the same, and must not start a second quorum. So
 * it waits until all other bootstrap servers have confirmed that they have never seen an election.
 *
 * <p>Every other controller with an empty log gets a {@link VoteGuard}.
 */
final class FirstVoter {
  private static final Logger LOG = LoggerFactory.getLogger(FirstVoter.class);
  private static final int TIMEOUT_MS = 2000;
  private static final long RETRY_MS = 100;

  private final NodeContext context;
  private final ClusterSettings cluster;
  private final Disk disk;
  private final Path directory;
  private final StartupWait wait;

  /**
   * @param directory the locked directory that holds the metadata log, or will
   */
  FirstVoter(NodeContext context, Path directory, StartupWait wait) {
    this.context = context;
    this.cluster = context.cluster();
    this.disk = context.around().disk();
    this.directory = directory;
    this.wait = wait;
  }

  /** Writes what must be on disk before the Raft client opens the metadata log. */
  VoteGuard prepare() throws IOException {
    MetadataDirectory log = MetadataDirectory.in(disk, directory);
    Map<Integer, InetSocketAddress> others = new HashMap<>(cluster.voters());
    if (others.remove(context.nodeId()) == null) {
      others.clear();
    }
    boolean isEmpty = !log.hasRecords();
    boolean isDynamic = cluster.isController() && cluster.voters().isEmpty();
    if (isDynamic && isEmpty && !isFormatted(log)) {
      foundQuorumIfNew();
    }
    // A dynamic quorum notices a new directory id, but not a directory that has only lost its log.
    boolean needsGuard = isEmpty && (isDynamic ? !isFormatted(log) : !others.isEmpty());
    VoteGuard votes =
        new VoteGuard(context.clusterId(), context.nodeId(), others.keySet(), log, needsGuard);
    if (votes.isGuarding() && !areNew(others.values(), false)) {
      votes.sawElection();
    }
    return votes;
  }

  /** Writes the first voter set, if this node is the first of a quorum that does not exist yet. */
  private void foundQuorumIfNew() throws IOException {
    InetSocketAddress first = cluster.bootstrapServers().get(0);
    if (!isFirst()) {
      LOG.info(
          "Controller {} has no metadata log and joins the quorum at {}. A new quorum starts at the controller that advertises the first of these addresses.",
          context.nodeId(),
          cluster.quorumAddresses());
    } else if (areNew(
        cluster.bootstrapServers().stream().filter(each -> !each.equals(first)).toList(), true)) {
      requireNoPartitions();
      Bootstrap.writeFirstVoter(context, directory);
      LOG.info("Controller {} is the first voter of a new quorum", context.nodeId());
    }
  }

  /**
   * The settings may give the first address under another name than the advertised one. That only
   * counts if other controllers are listed, because they confirm that the quorum is new.
   */
  private boolean isFirst() {
    List<InetSocketAddress> servers = cluster.bootstrapServers();
    return cluster.advertises(servers.get(0))
        || (Set.copyOf(servers).size() > 1
            && servers.stream().noneMatch(cluster::advertises)
            && context.host().listensAsControllerAt(servers.get(0)));
  }

  private boolean isFormatted(MetadataDirectory log) throws IOException {
    return disk.isDirectory(log.path()) && !log.snapshots().isEmpty();
  }

  /** A new quorum would not know these partitions, and the broker would delete them. */
  private void requireNoPartitions() throws IOException {
    for (Path data : context.host().dataDirectories()) {
      if (disk.isDirectory(data) && !PartitionFolder.live(disk, data).isEmpty()) {
        throw new RejectedDirectoryException(
            RejectedDirectoryException.Reason.MISSING_METADATA_LOG,
            "%s holds partitions, but none of the controllers at %s has a metadata log. Restore %s, or list the other controllers in controller.quorum.bootstrap.servers."
                .formatted(
                    data, cluster.quorumAddresses(), MetadataDirectory.in(disk, directory).path()));
      }
    }
  }

  /**
   * Whether none of these controllers has seen an election.
   *
   * @param awaitsAll whether to wait for those that do not respond
   */
  private boolean areNew(Collection<InetSocketAddress> controllers, boolean awaitsAll)
      throws BrokerStartException {
    List<Node> silent = new ArrayList<>();
    for (InetSocketAddress server : controllers) {
      silent.add(new Node(-1 - silent.size(), server.getHostString(), server.getPort()));
    }
    String name = context.threadPrefix() + "first-voter";
    String subject = "all of the controllers at " + cluster.quorumAddresses();
    wait.expect(subject);
    try (RequestSender sender =
        new RequestSender(
            name,
            () -> context.clients().toControllers(name, TIMEOUT_MS),
            context.time(),
            context.fatal())) {
      while (true) {
        List<String> problems = new ArrayList<>();
        for (Node node : List.copyOf(silent)) {
          Reply reply = wait.await(Reply.to(sender, node, epochRequest(), TIMEOUT_MS));
          reply.problem().ifPresent(problems::add);
          OptionalInt epoch = epochIn(reply.response());
          if (epoch.orElse(0) > 0) {
            return false;
          }
          if (epoch.isPresent()) {
            silent.remove(node);
          }
        }
        if (silent.isEmpty() || !awaitsAll) {
          return true;
        }
        wait.explain(
            subject,
            "It has no metadata log, and starts a new quorum only if they have none either. "
                + RequestSender.addressOf(silent.get(0))
                + " has not responded. "
                + String.join(" ", problems));
        wait.pause(RETRY_MS);
      }
    }
  }

  /** Every controller responds to a fetch with its Raft epoch, also with an error. */
  private FetchRequest.SimpleBuilder epochRequest() {
    FetchRequestData request = new FetchRequestData().setClusterId(context.clusterId());
    FetchRequestData.FetchPartition partition =
        new FetchRequestData.FetchPartition().setCurrentLeaderEpoch(0).setLastFetchedEpoch(0);
    request
        .topics()
        .add(
            new FetchRequestData.FetchTopic()
                .setTopic(Topic.CLUSTER_METADATA_TOPIC_NAME)
                .setTopicId(Uuid.METADATA_TOPIC_ID)
                .setPartitions(List.of(partition)));
    return new FetchRequest.SimpleBuilder(request);
  }

  /** Empty without a response, or if the controller has rejected this node. */
  private static OptionalInt epochIn(AbstractResponse response) {
    if (!(response instanceof FetchResponse fetch) || fetch.data().responses().isEmpty()) {
      return OptionalInt.empty();
    }
    int epoch = fetch.data().responses().get(0).partitions().get(0).currentLeader().leaderEpoch();
    return epoch < 0 ? OptionalInt.empty() : OptionalInt.of(epoch);
  }
}
