package io.tidelog.replica;

import io.tidelog.config.ConfigLookup;
import io.tidelog.controller.ClusterControl;
import io.tidelog.healing.Healer;
import io.tidelog.metadata.Ids;
import io.tidelog.replication.Leader;
import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.ids.TopicPartition;
import io.tidelog.storage.log.ChangeMarker.Scope;
import io.tidelog.storage.log.PartitionLog;
import io.tidelog.storage.replica.LogReplica;
import io.tidelog.storage.runtime.Scheduler;
import io.tidelog.storage.runtime.Scheduler.Lane;
import io.tidelog.storage.store.LogSelection;
import io.tidelog.storage.store.LogStore;
import io.tidelog.storage.store.NewPartition;
import io.tidelog.storage.store.Surroundings;
import java.io.Closeable;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.apache.kafka.common.DirectoryId;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Applies the metadata of a cluster to this broker: it creates and deletes the local replicas,
 * gives each its role, and fills the {@link MetadataCache}. A replica whose log cannot be created,
 * for example on a full disk, stays offline and is retried.
 */
public final class ReplicaManager implements Closeable {
  private static final Logger LOG = LoggerFactory.getLogger(ReplicaManager.class);
  private static final long MAX_TICK_MS = 1000;
  private static final long RETRY_MS = 5000;

  private final MetadataCache cache;
  private final int nodeId;
  private final Scheduler scheduler;
  private final LogStore store;
  private final LocalLogs logs;
  private final DynamicStoreConfig storeConfig;
  private final Roles roles;
  private final Healer healer;
  private final RemovedReplicas removed;
  private final ReplicationThrottle leaderThrottle;
  private final ReplicationThrottle followerThrottle;
  private final List<ReplicaListener> listeners = new CopyOnWriteArrayList<>();

  /**
   * The topics with a replica whose log could not be created. Guarded by this, like the next five.
   */
  private final Set<Uuid> incomplete = new HashSet<>();

  /** The new partitions whose logs are not created yet. */
  private final Set<TopicPartition> awaitedLogs = new HashSet<>();

  private final Set<String> warnings = new HashSet<>();
  private boolean isStarted;
  private boolean isClosed;

  /** The topics with a replica that can take its next role now. Guarded by itself. */
  private final Set<Uuid> settled = new LinkedHashSet<>();

  private WithheldReplicas withheld;

  /**
   * A topic with the configs of its local replicas.
   *
   * @param settings null if it has no local replica
   */
  private record Configured(TopicImage topic, LogSettings settings, int minIsr) {}

  ReplicaManager(MetadataCache cache, LogStore store, Surroundings around, ClusterControl control) {
    this.cache = cache;
    this.nodeId = cache.node().nodeId();
    this.scheduler = around.scheduler();
    this.store = store;
    this.logs = new LocalLogs(store, around.disk(), cache.limits());
    this.storeConfig = new DynamicStoreConfig(store, cache.configs());
    this.roles = new Roles(cache, around, control);
    this.healer =
        new Healer(cache, store.changes(), control, scheduler, roles::nowMs, this::giveRolesSoon);
    this.removed = new RemovedReplicas(cache, store, scheduler, healer.readers());
    this.leaderThrottle = new ReplicationThrottle("leader", nodeId, roles::nowMs);
    this.followerThrottle = new ReplicationThrottle("follower", nodeId, roles::nowMs);
  }

  /** Applies the first image, which holds this broker's current registration. */
  synchronized void start(MetadataImage image) throws IOException {
    logs.removeUnassigned(image, nodeId);
    cache.settleRetention(store, image);
    withheld = new WithheldReplicas(cache.node(), store, image);
    cache.setImage(image);
    storeConfig.follow(image.configs());
    followThrottles(image);
    apply(image.topics().topicsById().keySet(), image);
    isStarted = true;
    LogSelection busy =
        store.changes().select("the ISR", Scope.CONDITION_AND_OFFSETS, this::needsTick);
    scheduler
        .lane(Lane.ISR_CHECKS)
        .every(Math.max(1, Math.min(MAX_TICK_MS, roles.maxLagMs() / 4)), () -> tick(busy));
    scheduler.every(RETRY_MS, this::retry);
    healer.watch();
  }

  /** Applies a change. One thread at a time calls it, in order. */
  public synchronized void publish(MetadataDelta delta, MetadataImage image) throws IOException {
    if (isClosed) {
      return;
    }
    // First, so that a request that a role change fences can name the new leader.
    cache.setImage(image);
    Set<Uuid> changed = new LinkedHashSet<>();
    List<Topic> deleted = List.of();
    if (delta.topicsDelta() != null) {
      deleted = delete(delta.topicsDelta().deletedTopicIds());
      changed.addAll(delta.topicsDelta().changedTopics().keySet());
    }
    if (delta.configsDelta() != null) {
      changed.addAll(reconfigure(delta.configsDelta().changes().keySet(), image));
    }
    apply(changed, image);
    cache.notifyListeners(delta, deleted);
  }

  private List<Topic> delete(Set<Uuid> ids) {
    List<Topic> deleted = cache.remove(ids);
    if (deleted.isEmpty()) {
      return deleted;
    }
    cache.partitionsChanged();
    for (Topic topic : deleted) {
      for (Partition partition : topic.localPartitions()) {
        Roles.end(partition);
        listeners.forEach(listener -> listener.removed(topic, partition));
      }
    }
    logs.delete(deleted);
    return deleted;
  }

  /** Applies changed broker configs, and returns the topics whose configs may have changed. */
  private Collection<Uuid> reconfigure(Set<ConfigResource> changed, MetadataImage image) {
    followThrottles(image);
    if (changed.contains(cache.configs().thisBroker())
        || changed.contains(ConfigLookup.ALL_BROKERS)) {
      storeConfig.follow(image.configs());
      return image.topics().topicsById().keySet();
    }
    return changed.stream()
        .filter(resource -> resource.type() == ConfigResource.Type.TOPIC)
        .map(resource -> image.topics().getTopic(resource.name()))
        .filter(Objects::nonNull)
        .map(TopicImage::id)
        .toList();
  }

  private void followThrottles(MetadataImage image) {
    leaderThrottle.follow(cache.configs(), image.configs());
    followerThrottle.follow(cache.configs(), image.configs());
  }

  /** Brings these topics up to the image. It is harmless for a topic that has not changed. */
  private void apply(Collection<Uuid> ids, MetadataImage image) {
    List<Configured> topics =
        ids.stream()
            .map(image.topics()::getTopic)
            .filter(Objects::nonNull)
            .map(topic -> configure(topic, image))
            .toList();
    createLogs(topics);
    List<Partition> reassigned = new ArrayList<>();
    for (Configured topic : topics) {
      Topic old = cache.find(topic.topic.id()).orElse(null);
      Topic next = withRoles(old, topic);
      cache.put(next);
      cache.partitionsChanged();
      announce(old, next, reassigned);
    }
    listeners.forEach(listener -> listener.published(image));
    removed.remove(reassigned);
  }

  private Configured configure(TopicImage topic, MetadataImage image) {
    if (topic.partitions().values().stream().noneMatch(this::isAssigned)) {
      return new Configured(topic, null, 1);
    }
    Map<String, String> own =
        image.configs().configMapForResource(ConfigLookup.topic(topic.name()));
    for (String problem : cache.configs().unsupported(image.configs(), own)) {
      if (warnings.add(topic.id() + problem)) {
        LOG.warn("Topic {}: {}", topic.name(), problem);
      }
    }
    return new Configured(
        topic,
        cache.configs().logSettings(image.configs(), own),
        cache.configs().minInsyncReplicas(image.configs(), own));
  }

  private boolean isElectable(PartitionRegistration state) {
    return state.replicas.length > 1
        && Stream.of(state.isr, state.elr, state.lastKnownElr)
            .anyMatch(ids -> Replicas.contains(ids, nodeId));
  }

  private boolean isAssigned(PartitionRegistration state) {
    return Replicas.contains(state.replicas, nodeId);
  }

  private void createLogs(List<Configured> topics) {
    try {
      List<NewPartition> missing = new ArrayList<>();
      for (Configured each : topics) {
        missing.addAll(
            logs.missing(each.topic, each.settings, index -> withheld.needsLog(each.topic, index)));
      }
      missing.stream().filter(this::isNew).forEach(each -> awaitedLogs.add(each.partition()));
      logs.create(missing);
      missing.forEach(this::doubtIfTrusted);
    } catch (IOException e) {
      if (topics.size() > 1) {
        // A creation is all or nothing, and one topic must not hold up the others.
        topics.forEach(each -> createLogs(List.of(each)));
        return;
      }
      TopicImage topic = topics.get(0).topic;
      LOG.error(
          "Could not create the new replicas of topic {}: {}. They are offline until a retry succeeds.",
          topic.name(),
          e.getMessage());
      incomplete.add(topic.id());
    }
  }

  /**
   * The controller may elect a replica whose log is new although its partition is not: no
   * checkpoint has listed the lost log, or it has stayed eligible when a reassignment removed it.
   */
  private void doubtIfTrusted(NewPartition created) {
    TopicImage topic = cache.image().topics().getTopic(Ids.uuid(created.topicId()));
    int index = created.partition().partition();
    if (!awaitedLogs.remove(created.partition()) && isElectable(topic.partitions().get(index))) {
      Roles.doubtEnd(logs.take(topic, index));
    }
    PartitionRegistration state = topic.partitions().get(index);
    Uuid directory = state.directory(nodeId);
    if (state.replicas.length == 1
        && !DirectoryId.reserved(directory)
        && !cache.node().directoryIds().containsValue(directory)) {
      logs.recordLoss(created); // It was on a disk that has been replaced.
    }
  }

  private boolean isNew(NewPartition partition) {
    Topic known = cache.find(Ids.uuid(partition.topicId())).orElse(null);
    return isStarted && partitionOf(known, partition.partition().partition()) == null;
  }

  private Topic withRoles(Topic old, Configured configured) {
    TopicImage topic = configured.topic;
    List<Partition> partitions = new ArrayList<>(topic.partitions().size());
    for (int index = 0; index < topic.partitions().size(); index++) {
      PartitionRegistration state = topic.partitions().get(index);
      Partition before = partitionOf(old, index);
      PartitionLog log = null;
      if (isAssigned(state)) {
        log = before != null && before.isLocal() ? before.log() : logs.take(topic, index);
      }
      if (log != null) {
        log.apply(configured.settings);
      }
      if (log != null && awaitsTruncation(before, state)) {
        giveRolesAfter(before, topic.id());
        partitions.add(before);
      } else {
        partitions.add(roles.next(before, index, state, log, configured.minIsr));
      }
    }
    return new Topic(topic.name(), topic.id(), partitions, cache.trafficOf(topic.id()));
  }

  /** For that partition alone it is then as if the metadata arrived later. */
  private static boolean awaitsTruncation(Partition before, PartitionRegistration state) {
    return before instanceof FollowerReplica
        && before.leaderEpoch() != state.leaderEpoch
        && LogReplica.of(before.log()).isTruncating();
  }

  private void giveRolesAfter(Partition truncating, Uuid topicId) {
    CompletableFuture<Void> unused =
        truncating.submit(() -> {
          Roles.end(truncating);
          giveRolesSoon(topicId);
          return null;
        });
  }

  private static Partition partitionOf(Topic topic, int index) {
    return topic == null ? null : topic.partition(index).orElse(null);
  }

  /** Notifies the listeners of a topic's new roles, and collects the replicas that it has lost. */
  private void announce(Topic old, Topic topic, List<Partition> reassigned) {
    for (Partition partition : topic.partitions()) {
      Partition before = partitionOf(old, partition.index());
      if (Roles.continues(before, partition)) {
        continue;
      }
      if (partition.isLocal()) {
        listeners.forEach(listener -> announce(listener, topic, partition));
      } else if (before != null && before.isLocal()) {
        listeners.forEach(listener -> listener.removed(topic, before));
        reassigned.add(before);
      }
    }
  }

  private static void announce(ReplicaListener listener, Topic topic, Partition partition) {
    if (partition.isLeader()) {
      listener.becameLeader(topic, partition);
    } else if (!(partition instanceof ElectedReplica)) {
      listener.becameFollower(topic, partition);
    }
  }

  /** It takes no lock of this class, so a slow metadata change does not delay an ISR change. */
  private void tick(LogSelection busy) {
    busy.current().forEach(log -> leaderOf(log).ifPresent(Leader::tick));
  }

  private boolean needsTick(PartitionLog log) {
    return leaderOf(log).filter(Leader::needsTick).isPresent();
  }

  private Optional<Leader> leaderOf(PartitionLog log) {
    return cache
        .replicaOf(log)
        .map(replica -> replica instanceof LeaderReplica led ? led.leader() : null);
  }

  private synchronized void retry() {
    if (!isClosed && !incomplete.isEmpty()) {
      List<Uuid> ids = List.copyOf(incomplete);
      incomplete.clear();
      apply(ids, cache.image());
      if (incomplete.isEmpty()) {
        awaitedLogs.clear(); // The rest were deleted or moved.
      }
      cache.notifyListeners(new MetadataDelta.Builder().setImage(cache.image()).build(), List.of());
    }
  }

  /** Many replicas are settled at once after a restart, and one pass serves them all. */
  private void giveRolesSoon(Uuid topicId) {
    synchronized (settled) {
      if (settled.add(topicId) && settled.size() == 1) {
        scheduler.execute(this::giveRoles);
      }
    }
  }

  private synchronized void giveRoles() {
    List<Uuid> ids;
    synchronized (settled) {
      ids = List.copyOf(settled);
      settled.clear();
    }
    if (!isClosed) {
      apply(ids, cache.image());
    }
  }

  /**
   * Begins the controlled shutdown: each leader that has a successor now {@linkplain
   * Partition#isHandingOver hands over}. The future completes when what they have appended so far
   * is committed or has failed. It has no timeout.
   */
  public CompletableFuture<?> drainLeaders() {
    roles.beginShutdown();
    return CompletableFuture.allOf(
        cache.all().stream()
            .flatMap(topic -> topic.ledPartitions().stream())
            .filter(Partition::isHandingOver)
            .map(leader -> leader.awaitCommit(leader.offsets().end() - 1))
            .toArray(CompletableFuture<?>[]::new));
  }

  public Healer healer() {
    return healer;
  }

  /** Passes the current role of every local replica to the listener, and then every change. */
  public synchronized void addListener(ReplicaListener listener) {
    for (Topic topic : cache.all()) {
      topic.localPartitions().forEach(partition -> announce(listener, topic, partition));
    }
    listener.published(cache.image());
    listeners.add(listener);
  }

  /** A change in progress may still notify the listener. */
  public void removeListener(ReplicaListener listener) {
    listeners.remove(listener);
  }

  public ReplicationThrottle leaderThrottle() {
    return leaderThrottle;
  }

  public ReplicationThrottle followerThrottle() {
    return followerThrottle;
  }

  /** How often a replica has left the ISR of a partition that this broker led. */
  public long isrShrinks() {
    return roles.shrinks();
  }

  /** How often a replica has joined the ISR of a partition that this broker led. */
  public long isrExpands() {
    return roles.expands();
  }

  /** Ends all roles. The store closes the logs. */
  @Override
  public synchronized void close() {
    isClosed = true;
    cache.all().forEach(topic -> topic.partitions().forEach(Roles::end));
  }
}
