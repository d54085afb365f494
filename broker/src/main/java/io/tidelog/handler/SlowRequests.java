package io.tidelog.handler;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.protocol.WorkerPool;
import io.tidelog.protocol.Workers;
import io.tidelog.replica.MetadataCache;
import io.tidelog.replica.Topic;
import io.tidelog.security.acl.AccessControl;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.ConsumerGroupHeartbeatRequest;
import org.apache.kafka.common.requests.MetadataRequest;

/**
 * Runs the whole handler on a worker if a request may have a large response or wait for a
 * partition. Produce and Fetch decide that for themselves. The handlers of the APIs listed here
 * must work on any thread.
 */
final class SlowRequests {
  /** A Metadata response for this many partitions takes a fraction of a millisecond. */
  private static final int MAX_PARTITIONS = 500;

  /** A request of this size names a few hundred topics or partitions. */
  private static final int MAX_REQUEST_BYTES = 8 << 10;

  private final MetadataCache cache;
  private final Workers workers;
  private final AccessControl access;

  SlowRequests(MetadataCache cache, Workers workers, AccessControl access) {
    this.access = access;
    this.cache = cache;
    this.workers = workers;
  }

  /**
   * The same handlers, of which those for slow requests use the workers. With a plugin they have
   * left the loop already, and must not block a worker.
   */
  Map<ApiKeys, RequestHandler> offload(Map<ApiKeys, RequestHandler> family) {
    Map<ApiKeys, RequestHandler> handlers = new EnumMap<>(family);
    for (Map.Entry<ApiKeys, RequestHandler> entry : handlers.entrySet()) {
      RequestHandler handler = entry.getValue();
      Function<Request, WorkerPool> rule = ruleFor(entry.getKey());
      if (rule != null && !access.isPlugin()) {
        entry.setValue(
            (request, responder) -> handle(handler, rule.apply(request), request, responder));
      }
    }
    return handlers;
  }

  private static void handle(
      RequestHandler handler, WorkerPool pool, Request request, Responder responder) {
    if (pool == null) {
      handler.handle(request, responder);
      return;
    }
    WorkerPool.Task task =
        pool.submit(
            request,
            () -> handler.handle(request, responder),
            failure -> {
              if (failure != null) {
                responder.fail(failure);
              }
            });
    responder.whenAbandoned(task::cancel);
  }

  /** A rule returns null for a request that stays on its loop. Null if all of them do. */
  private Function<Request, WorkerPool> ruleFor(ApiKeys api) {
    return switch (api) {
      case METADATA ->
          request -> isLarge(request) || describesMany(request) ? workers.compute() : null;
      // The last four build keyed responses, which take quadratic time for numbered entries.
      case LIST_OFFSETS,
          DESCRIBE_SHARE_GROUP_OFFSETS,
          OFFSET_FOR_LEADER_EPOCH,
          ADD_PARTITIONS_TO_TXN,
          OFFSET_DELETE,
          ALTER_SHARE_GROUP_OFFSETS,
          DELETE_GROUPS ->
          request -> isLarge(request) ? workers.compute() : null;
      // A few bytes of these requests can ask for thousands of entries.
      case DESCRIBE_TOPIC_PARTITIONS,
          DESCRIBE_CONFIGS,
          LIST_CONFIG_RESOURCES,
          DESCRIBE_ACLS,
          DESCRIBE_CLIENT_QUOTAS,
          DESCRIBE_USER_SCRAM_CREDENTIALS ->
          request -> workers.compute();
      case CONSUMER_GROUP_HEARTBEAT -> request -> hasPattern(request) ? workers.compute() : null;
      // These take the append lock of a log.
      case DESCRIBE_PRODUCERS, WRITE_TXN_MARKERS, TXN_OFFSET_COMMIT -> request -> workers.markers();
      default -> null;
    };
  }

  private static boolean isLarge(Request request) {
    return request.sizeBytes() > MAX_REQUEST_BYTES;
  }

  private static boolean hasPattern(Request request) {
    String regex = request.body(ConsumerGroupHeartbeatRequest.class).data().subscribedTopicRegex();
    return regex != null && !regex.isEmpty();
  }

  private boolean describesMany(Request request) {
    MetadataRequest metadata = request.body(MetadataRequest.class);
    int partitions = 0;
    if (!metadata.isAllTopics()) {
      for (MetadataRequestTopic wanted : metadata.data().topics()) {
        Optional<Topic> topic = cache.find(wanted.topicId());
        if (topic.isEmpty() && wanted.name() != null) {
          topic = cache.find(wanted.name());
        }
        partitions += topic.isPresent() ? topic.get().partitionCount() : 0;
      }
    } else if (cache.image().topics().topicsById().size() > MAX_PARTITIONS) {
      return true;
    } else {
      for (Topic topic : cache.all()) {
        partitions += topic.partitionCount();
      }
    }
    return partitions > MAX_PARTITIONS;
  }
}
