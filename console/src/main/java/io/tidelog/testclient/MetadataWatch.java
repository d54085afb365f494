package io.tidelog.testclient;

import io.tidelog.activity.Caller;
import io.tidelog.protocol.Dispatcher;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.SupportedApis;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.FetchRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.requests.JoinGroupRequest;
import org.apache.kafka.common.requests.MetadataRequest;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Knows which topics a client looked for before they existed. A client that resolves a pattern
 * itself asks for all topics, and subscribes to the names that match. librdkafka also leaves a
 * missing topic out of its subscription. Until such a client asks again, its subscription is no
 * evidence that it ignores a new topic.
 *
 * <p>Consumers, producers and admin clients often share a client id. So a connection counts only
 * once it has sent a request of a consumer. Thread-safe.
 */
@NullMarked
public final class MetadataWatch {
  private static final int MAX_VIEWS = 2_000;
  private static final int MAX_CONNECTIONS = 10_000;
  private static final int MAX_MISSING_TOPICS = 1_000;
  private static final int MAX_NAME_CHARS = 249;
  private static final int ENTRY_BYTES = 100;

  /** How long a client may take from the metadata to its new subscription. */
  private static final long SUBSCRIBING_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * @param caller without its user, because the facts of a group name none
   * @param connection null for all connections of the caller's consumers
   */
  private record Key(Caller caller, @Nullable String connection) {}

  /** The one that has asked last is last. */
  private final SequencedMap<Key, View> views = new LinkedHashMap<>();

  private final SequencedSet<String> consumerConnections = new LinkedHashSet<>();

  /** The first listing of all topics that had each topic. So no client needs a set of them all. */
  private final Map<Uuid, Long> firstListings = new HashMap<>();

  private long listings;
  private long bytes;

  private final class View {
    final Set<String> missing = new HashSet<>();
    final Map<Uuid, Long> foundNanos = new HashMap<>();

    /** 0 if it has never asked for all topics. */
    long listing;

    long missingChars;

    boolean lacks(Topic topic) {
      return missing.contains(topic.name())
          || (listing > 0 && listing < firstListings.getOrDefault(topic.id(), Long.MAX_VALUE));
    }

    void miss(String name) {
      if (name.length() <= MAX_NAME_CHARS && missing.size() < MAX_MISSING_TOPICS) {
        missingChars += missing.add(name) ? name.length() : 0;
      }
    }

    void see(Topic topic) {
      if (lacks(topic)) {
        foundNanos.put(topic.id(), System.nanoTime());
        missingChars -= missing.remove(topic.name()) ? topic.name().length() : 0;
      }
    }

    long bytes() {
      return ENTRY_BYTES * (10L + missing.size() + foundNanos.size()) + 2 * missingChars;
    }
  }

  /** Serve the clients with the result. */
  public Dispatcher around(Dispatcher dispatcher, MetadataCache cache) {
    return new Dispatcher() {
      @Override
      public SupportedApis supportedApis() {
        return dispatcher.supportedApis();
      }

      @Override
      public void dispatch(Request request, Responder responder) {
        String connection = request.peer().connectionId();
        // Version 0 cannot ask for the brokers alone, so old clients list all topics to connect.
        if (request.body() instanceof MetadataRequest metadata && request.version() > 0) {
          asked(Caller.of(request), connection, metadata.topics(), cache);
        } else if (isOfConsumer(request)) {
          consumed(Caller.of(request), connection);
        }
        dispatcher.dispatch(request, responder);
      }
    };
  }

  private static boolean isOfConsumer(Request request) {
    return switch (request.body()) {
      case FindCoordinatorRequest find -> find.data().keyType() == CoordinatorType.GROUP.id();
      case FetchRequest _, JoinGroupRequest _, ConsumerGroupHeartbeatRequest _ -> true;
      case null, default -> false;
    };
  }

  /** What this connection has asked for, and will ask for, counts from now on. */
  synchronized void consumed(Caller caller, String connection) {
    if (!consumerConnections.add(connection)) {
      return;
    } else if (consumerConnections.size() > MAX_CONNECTIONS) {
      consumerConnections.removeFirst();
    }
    Key shared = new Key(caller.withUser(null), null);
    View view = forget(shared);
    View own = forget(new Key(shared.caller, connection));
    if (view == null) {
      view = own != null ? own : takeLatest(shared.caller);
    } else if (own != null) {
      view.listing = Math.max(view.listing, own.listing);
      own.missing.forEach(view::miss);
    }
    keep(shared, view);
  }

  /** A consumer may use its first connection for nothing but the metadata. */
  private View takeLatest(Caller caller) {
    return views.sequencedKeySet().reversed().stream()
        .filter(key -> key.caller.equals(caller))
        .findFirst()
        .map(this::forget)
        .orElseGet(View::new);
  }

  /**
   * @param names null for all topics
   */
  synchronized void asked(
      Caller caller,
      String connection,
      @Nullable List<@Nullable String> names,
      MetadataCache cache) {
    boolean consumes = consumerConnections.contains(connection);
    Key key = new Key(caller.withUser(null), consumes ? null : connection);
    View view = Objects.requireNonNullElseGet(forget(key), View::new);
    if (names == null) {
      list(view, List.copyOf(cache.all()));
    } else {
      names.forEach(name -> askedFor(view, name, cache));
    }
    view.foundNanos.values().removeIf(nanos -> !isRecent(nanos));
    keep(key, view);
  }

  private void keep(Key key, View view) {
    views.put(key, view);
    bytes += view.bytes();
    if (views.size() > MAX_VIEWS) {
      forget(
          views.keySet().stream()
              .filter(one -> one.connection != null)
              .findFirst()
              .orElse(views.firstEntry().getKey()));
    }
    while (bytes > TestMemory.WATCH_BYTES) {
      forget(
          Collections.max(views.entrySet(), Comparator.comparingLong(one -> one.getValue().bytes()))
              .getKey());
    }
  }

  private @Nullable View forget(Key key) {
    View view = views.remove(key);
    bytes -= view == null ? 0 : view.bytes();
    return view;
  }

  private void list(View view, List<Topic> topics) {
    // Seldom, because in a cluster this broker may not know a new topic yet.
    if (firstListings.size() > 2 * topics.size() + MAX_MISSING_TOPICS) {
      firstListings.keySet().retainAll(topics.stream().map(Topic::id).collect(Collectors.toSet()));
    }
    listings++;
    for (Topic topic : topics) {
      firstListings.putIfAbsent(topic.id(), listings);
      view.see(topic);
    }
    view.listing = listings;
  }

  /** The heap for the clients. */
  synchronized long bytes() {
    return bytes;
  }

  /**
   * @param name null if the client has asked by id
   */
  private static void askedFor(View view, @Nullable String name, MetadataCache cache) {
    if (name == null) {
      return;
    }
    Topic topic = cache.find(name).orElse(null);
    if (topic == null) {
      view.miss(name);
    } else if (view.missing.contains(name)) {
      view.see(topic);
    }
  }

  private static boolean isRecent(@Nullable Long nanos) {
    return nanos != null && System.nanoTime() - nanos < SUBSCRIBING_NANOS;
  }

  synchronized boolean mayYetSubscribe(Caller member, Topic topic) {
    View view = views.get(new Key(member.withUser(null), null));
    return view != null && (view.lacks(topic) || isRecent(view.foundNanos.get(topic.id())));
  }
}
