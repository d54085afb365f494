package io.tidelog.activity;

import io.tidelog.feature.NodeCall;
import io.tidelog.metrics.RequestObserver;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import io.tidelog.replica.MetadataCache;
import io.tidelog.security.acl.Permission;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** The clients and the groups that this node has lately served. Thread-safe. */
public final class Activity implements RequestObserver {
  /** Times are reported in milliseconds. */
  static final long PRECISION_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

  private static final long CLIENT_MEMORY_MS = TimeUnit.MINUTES.toMillis(15);
  private static final long GROUP_MEMORY_MS = TimeUnit.HOURS.toMillis(1);
  private static final int MAX_SEEKERS = 100;

  private final MetadataCache cache;
  private final LongSupplier nanoClock;
  private final Predicate<Request> isFromNode;
  private final Recent<Client> clients;
  private final Recent<GroupTrail> groups;

  /** What a connection keeps. It is weak, so that an idle connection frees an evicted client. */
  private static final class Link extends WeakReference<Client> {
    final String clientId;
    final boolean isOfNode;

    /** The last group that a request on this connection has named. */
    @Nullable String group;

    Link(String clientId, @Nullable Client client) {
      super(client);
      this.clientId = clientId;
      this.isOfNode = client == null;
    }
  }

  /**
   * Creates empty tables.
   *
   * @param budgetBytes for the clients, and as much again for the groups
   * @param isFromNode whether a request is from another node, which is not listed
   */
  public Activity(
      MetadataCache cache,
      LongSupplier nanoClock,
      long budgetBytes,
      Predicate<Request> isFromNode) {
    this.cache = cache;
    this.nanoClock = nanoClock;
    this.isFromNode = isFromNode;
    this.clients = new Recent<>(budgetBytes);
    this.groups = new Recent<>(budgetBytes);
  }

  static long msBetween(long fromNanos, long toNanos) {
    return Math.max(0, TimeUnit.NANOSECONDS.toMillis(toNanos - fromNanos));
  }

  @Override
  public void served(Request request, @Nullable ApiMessage response, Errors error, long nowNanos) {
    ApiKeys api = request.apiKey();
    // ApiVersions comes before the login.
    Client client = api == ApiKeys.API_VERSIONS ? null : clientOf(request, nowNanos);
    if (client == null) {
      return;
    }
    client.seen(nowNanos);
    ApiMessage body = request.body().data();
    String groupId = null;
    if (api == ApiKeys.PRODUCE) {
      client.produced((ProduceRequestData) body, nowNanos);
    } else if (api == ApiKeys.FETCH && response != null) {
      client.fetched((FetchRequestData) body, (FetchResponseData) response, nowNanos);
    } else if (api == ApiKeys.SHARE_FETCH && response != null) {
      client.shareFetched((ShareFetchResponseData) response, nowNanos);
    } else if (api != ApiKeys.METADATA && response != null) {
      groupId = GroupRequests.groupOf(api, body);
    }
    Link link = (Link) request.peer().attachment();
    if (groupId != null) {
      link.group = Caller.cut(groupId);
      if (api == ApiKeys.FIND_COORDINATOR) {
        client.sought(link.group);
      }
      GroupTrail trail =
          GroupRequests.showsMember(api, error) ? trailOf(groupId, nowNanos) : groups.find(groupId);
      if (trail != null) {
        GroupRequests.note(
            new GroupRequests.Exchange(api, body, response, error, client.caller, nowNanos), trail);
      }
    }
    if (error != Errors.NONE && Trouble.isWorthNoting(error)) {
      String topic = Trouble.topicOf(response, error, cache);
      // A consumer leaves a denied topic out of its subscription, so only Metadata shows the
      // denial.
      String group = groupId != null || api == ApiKeys.METADATA ? link.group : null;
      client.failed(new Trouble(api.name, error.name(), topic, group, 0), nowNanos);
    }
  }

  /** Null for another node. */
  private @Nullable Client clientOf(Request request, long nowNanos) {
    Peer peer = request.peer();
    String clientId = Caller.cut(request.clientId());
    if (peer.attachment() instanceof Link link && link.clientId.equals(clientId)) {
      Client known = link.get();
      if (link.isOfNode || (known != null && !known.isForgotten)) {
        return known;
      }
    }
    disconnected(peer);
    Client client = isFromNode.test(request) ? null : connect(request, nowNanos);
    peer.attach(new Link(client == null ? clientId : client.caller.clientId(), client));
    return client;
  }

  private Client connect(Request request, long nowNanos) {
    Caller caller = Caller.of(request);
    String user = Objects.requireNonNull(caller.user());
    String key = caller.host() + " " + user.length() + " " + user + caller.clientId();
    Client client =
        clients.findOrAdd(key, nowNanos, () -> new Client(caller, user, clients, cache));
    client.connected(request.peer().software());
    return client;
  }

  @Override
  public void disconnected(Peer peer) {
    Client client = peer.attachment() instanceof Link link ? link.get() : null;
    peer.attach(null);
    if (client != null) {
      client.seenNanos = nanoClock.getAsLong();
      client.disconnected();
    }
  }

  /** Starts to follow a group, or keeps doing so for another hour. */
  public GroupTrail trailOf(String groupId, long nowNanos) {
    return groups.findOrAdd(groupId, nowNanos, () -> new GroupTrail(groupId, groups, nowNanos));
  }

  /** The groups that are followed, by id. */
  public Map<String, GroupTrail> trails() {
    Map<String, GroupTrail> trails = new HashMap<>();
    groups.all().forEach(trail -> trails.put(trail.groupId, trail));
    return trails;
  }

  /** Forgets the clients that have gone, and the groups that have long been quiet. */
  public void expire() {
    long nowNanos = nanoClock.getAsLong();
    clients.forgetIf(client ->
        msBetween(client.seenNanos, nowNanos) > CLIENT_MEMORY_MS && !client.isConnected());
    clients.all().forEach(Client::forgetDeletedTopics);
    groups.forgetIf(trail -> msBetween(trail.seenNanos, nowNanos) > GROUP_MEMORY_MS);
  }

  /** The estimated heap of both tables. */
  public long bytes() {
    return clients.bytes() + groups.bytes();
  }

  /** How these clients fetch these topics, as far as the last filter accepts them. */
  public List<Reader> readers(
      Predicate<Caller> callers, Predicate<String> topics, Predicate<Reader> isWanted) {
    long nowNanos = nanoClock.getAsLong();
    List<Reader> readers = new ArrayList<>();
    for (Client client : clients.all()) {
      // A list asks once for each group, so the positions of other clients must cost nothing.
      if (callers.test(client.caller)) {
        client.readers(
            topics,
            nowNanos,
            reader -> {
              if (isWanted.test(reader)) {
                readers.add(reader);
              }
            });
      }
    }
    return readers;
  }

  /** Passes on the last errors of each of these callers, and each one that is about this group. */
  public void troubles(
      String groupId, Predicate<Caller> callers, BiConsumer<Caller, Trouble> target) {
    long nowNanos = nanoClock.getAsLong();
    String group = Caller.cut(groupId);
    for (Client client : clients.all()) {
      for (Trouble error : client.troubles(nowNanos)) {
        if (error.group() == null ? callers.test(client.caller) : error.group().equals(group)) {
          target.accept(client.caller, error);
        }
      }
    }
  }

  /** The clients that have last looked for the coordinator of this group. */
  public List<Caller> seekers(String groupId) {
    String group = Caller.cut(groupId);
    return clients.all().stream()
        .filter(client -> client.hasSought(group))
        .map(client -> client.caller)
        .limit(MAX_SEEKERS)
        .toList();
  }

  /** Serves {@link ClientRow#CALL}. */
  public CompletableFuture<ClientRow.Result> listClients(
      ClientRow.Query query, NodeCall.Asked asked) {
    Predicate<String> showsTopic = asked.shows(Permission.DESCRIBE_TOPIC);
    Predicate<String> showsGroup = asked.shows(Permission.DESCRIBE_GROUP);
    String topic = query.topic();
    long nowNanos = nanoClock.getAsLong();
    return CompletableFuture.completedFuture(
        new ClientRow.Result(
            clients.all().stream()
                .map(client -> client.row(nowNanos).about(showsTopic, showsGroup))
                .filter(row -> topic == null || row.concerns(topic))
                .toList()));
  }
}
