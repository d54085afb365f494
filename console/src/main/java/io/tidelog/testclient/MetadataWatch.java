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
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.requests.MetadataRequest;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Knows which topics a client looked for before they existed. A client that resolves a pattern
 * itself asks for all topics, and subscribes to the names that match. librdkafka also leaves a
 * missing topic out of its subscription. Until such a client asks again, its subscription is no
 * evidence that it ignores a new topic.
 *
 * <p>Only the topics to which the test has sent count. The others are usually the application's
 * output, and must not hold a wait until the client's next refresh. Thread-safe.
 */
@NullMarked
public final class MetadataWatch {
  private static final int MAX_CLIENTS = 1_000;
  private static final int MAX_MISSING_TOPICS = 1_000;
  private static final int MAX_NAME_CHARS = 249;
  private static final int ENTRY_BYTES = 100;

  /** How long a client may take from the metadata to its new subscription. */
  private static final long SUBSCRIBING_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final Set<Uuid> inputs = new HashSet<>();

  /**
   * The client that has asked last is last. The facts of a group name no users, so the keys have
   * none.
   */
  private final Map<Caller, View> views = new LinkedHashMap<>();

  /** The first listing of all topics that had each topic. So no client needs a set of them all. */
  private final Map<Uuid, Long> firstListings = new HashMap<>();

  private long listings;
  private long bytes;

  private final class View {
    /** Those that it has asked for by name since its last listing, and that this did not have. */
    final Set<Uuid> seen = new HashSet<>();

    final Set<String> missing = new HashSet<>();
    final Map<Uuid, Long> foundNanos = new HashMap<>();

    /** 0 if it has never asked for all topics. */
    long listing;

    long missingChars;

    boolean lacks(Topic topic) {
      return missing.contains(topic.name())
          || (listing > 0
              && listing < firstListings.getOrDefault(topic.id(), Long.MAX_VALUE)
              && !seen.contains(topic.id()));
    }

    void see(Topic topic) {
      if (lacks(topic)) {
        foundNanos.put(topic.id(), System.nanoTime());
        seen.add(topic.id());
        missingChars -= missing.remove(topic.name()) ? topic.name().length() : 0;
      }
    }

    long bytes() {
      return ENTRY_BYTES * (10L + seen.size() + missing.size() + foundNanos.size())
          + 2 * missingChars;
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
        if (request.body() instanceof MetadataRequest metadata) {
          asked(Caller.of(request).withUser(null), metadata.topics(), cache);
        }
        dispatcher.dispatch(request, responder);
      }
    };
  }

  /**
   * @param names null for all topics
   */
  synchronized void asked(
      Caller caller, @Nullable List<@Nullable String> names, MetadataCache cache) {
    View view = Objects.requireNonNullElseGet(forget(caller), View::new);
    if (names == null) {
      list(view, List.copyOf(cache.all()));
    } else {
      names.forEach(name -> askedFor(view, name, cache));
    }
    view.foundNanos.values().removeIf(nanos -> !isRecent(nanos));
    views.put(caller, view);
    bytes += view.bytes();
    if (views.size() > MAX_CLIENTS) {
      forget(views.keySet().iterator().next());
    }
    while (bytes > TestMemory.WATCH_BYTES) {
      forget(
          Collections.max(views.entrySet(), Comparator.comparingLong(one -> one.getValue().bytes()))
              .getKey());
    }
  }

  private @Nullable View forget(Caller caller) {
    View view = views.remove(caller);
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
    view.seen.clear();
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
    Topic topic = name == null ? null : cache.find(name).orElse(null);
    if (topic != null) {
      view.see(topic);
    } else if (name != null
        && name.length() <= MAX_NAME_CHARS
        && view.missing.size() < MAX_MISSING_TOPICS) {
      view.missingChars += view.missing.add(name) ? name.length() : 0;
    }
  }

  private static boolean isRecent(@Nullable Long nanos) {
    return nanos != null && System.nanoTime() - nanos < SUBSCRIBING_NANOS;
  }

  synchronized void sentTo(Topic topic) {
    inputs.add(topic.id());
  }

  synchronized boolean mayYetSubscribe(Caller member, Topic topic) {
    View view = views.get(member.withUser(null));
    return view != null
        && inputs.contains(topic.id())
        && (view.lacks(topic) || isRecent(view.foundNanos.get(topic.id())));
  }
}
