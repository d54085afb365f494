package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.NodeContext;
import io.tidelog.controller.Outcome;
import io.tidelog.handler.admin.AdminApis;
import io.tidelog.handler.common.Unique;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.RequestQuota;
import io.tidelog.protocol.Responder;
import io.tidelog.security.acl.AccessControl;
import io.tidelog.security.acl.Permission;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreatePartitionsRequest;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.controller.QuorumController;

/** CreateTopics, CreatePartitions and DeleteTopics. Each topic succeeds or fails separately. */
final class TopicHandlers {
  private static final String DUPLICATE = "Duplicate topic name.";

  private final NodeContext context;
  private final QuorumController controller;
  private final ControllerImage image;
  private final AccessControl access;
  private final PartitionBudget budget;

  TopicHandlers(
      NodeContext context,
      QuorumController controller,
      ControllerImage image,
      AccessControl access) {
    this.context = context;
    this.controller = controller;
    this.image = image;
    this.access = access;
    this.budget =
        new PartitionBudget(context.host().limits().partitions(), () -> image.current().topics());
  }

  Map<ApiKeys, RequestHandler> handlers(boolean isForwarded) {
    return Map.of(
        ApiKeys.CREATE_TOPICS,
        (request, responder) -> createTopics(request, responder, isForwarded),
        ApiKeys.CREATE_PARTITIONS,
        this::createPartitions,
        ApiKeys.DELETE_TOPICS,
        this::deleteTopics);
  }

  private void createTopics(Request request, Responder responder, boolean isForwarded) {
    CreateTopicsRequestData requested = request.body(CreateTopicsRequest.class).data();
    Unique<String, CreatableTopic> unique = Unique.of(requested.topics(), CreatableTopic::name);
    List<CreatableTopicResult> rejected = new ArrayList<>();
    unique
        .duplicates()
        .forEach(name -> rejected.add(notCreated(name, Errors.INVALID_REQUEST, DUPLICATE)));
    CreateTopicsRequestData accepted =
        new CreateTopicsRequestData().setValidateOnly(requested.validateOnly());
    Set<String> describable = new HashSet<>();
    boolean mayCreateAll = access.allowsQuietly(request, Permission.CREATE_IN_CLUSTER);
    for (CreatableTopic topic : unique.parts().values()) {
      String name = topic.name();
      if (name.equals(Topic.CLUSTER_METADATA_TOPIC_NAME)) {
        rejected.add(
            notCreated(
                name,
                Errors.INVALID_REQUEST,
                "Clients cannot create the internal topic " + name + "."));
      } else if (!mayCreateAll && !access.allows(request, Permission.CREATE_TOPIC, name)) {
        rejected.add(notCreated(name, Errors.TOPIC_AUTHORIZATION_FAILED, "Authorization failed."));
      } else {
        accepted.topics().add(topic.duplicate());
        if (access.allowsQuietly(request, Permission.DESCRIBE_TOPIC_CONFIGS, name)) {
          describable.add(name);
        }
      }
    }
    // As on a single node, a full cluster still gets the topics of its coordinators.
    boolean isLimited = !accepted.topics().stream().allMatch(each -> Topic.isInternal(each.name()));
    responder.completeWhenDone(
        grow(
            request,
            requested.timeoutMs(),
            isLimited,
            origin -> controller.createTopics(origin, accepted, describable, isForwarded)),
        body -> {
          rejected.forEach(body.topics()::add);
          return body;
        });
  }

  private static CreatableTopicResult notCreated(String name, Errors error, String message) {
    return new CreatableTopicResult()
        .setName(name)
        .setErrorCode(error.code())
        .setErrorMessage(message);
  }

  private void createPartitions(Request request, Responder responder) {
    CreatePartitionsRequestData requested = request.body(CreatePartitionsRequest.class).data();
    Unique<String, CreatePartitionsTopic> unique =
        Unique.of(requested.topics(), CreatePartitionsTopic::name);
    CreatePartitionsResponseData body = new CreatePartitionsResponseData();
    unique
        .duplicates()
        .forEach(name -> body.results().add(notGrown(name, Errors.INVALID_REQUEST, DUPLICATE)));
    List<CreatePartitionsTopic> accepted = new ArrayList<>();
    for (CreatePartitionsTopic topic : unique.parts().values()) {
      if (access.allows(request, Permission.ALTER_TOPIC, topic.name())) {
        accepted.add(topic);
      } else {
        body.results().add(notGrown(topic.name(), Errors.TOPIC_AUTHORIZATION_FAILED, null));
      }
    }
    responder.completeWhenDone(
        grow(
            request,
            requested.timeoutMs(),
            true,
            origin -> controller.createPartitions(origin, accepted, requested.validateOnly())),
        results -> {
          body.results().addAll(results);
          return body;
        });
  }

  private static CreatePartitionsTopicResult notGrown(String name, Errors error, String message) {
    return new CreatePartitionsTopicResult()
        .setName(name)
        .setErrorCode(error.code())
        .setErrorMessage(message);
  }

  /** Makes a change that adds partitions, within the partition limit and the client's quota. */
  private <T> CompletableFuture<T> grow(
      Request request,
      int timeoutMs,
      boolean isLimited,
      Function<ControllerRequestContext, CompletableFuture<T>> change) {
    PartitionBudget.Reservation reservation = budget.newReservation();
    Consumer<Integer> quota = forEachTopic(RequestQuota.mutationsOf(request));
    ControllerRequestContext origin =
        Contexts.of(
            request,
            context.time(),
            timeoutMs,
            partitions -> {
              if (isLimited) {
                reservation.check(partitions);
              }
              quota.accept(partitions);
              reservation.add(partitions);
            });
    return image
        .whenVisible(change.apply(origin))
        .whenComplete((result, failure) -> reservation.release());
  }

  /** A quota counts a topic once, by name. The controller reports each once, without its name. */
  private static Consumer<Integer> forEachTopic(ObjIntConsumer<String> quota) {
    AtomicInteger topics = new AtomicInteger();
    return partitions -> quota.accept(Integer.toString(topics.getAndIncrement()), partitions);
  }

  /** The handler finds topics in the image, which only the active controller can trust. */
  private void deleteTopics(Request request, Responder responder) {
    if (!controller.isActive()) {
      throw Errors.NOT_CONTROLLER.exception();
    }
    RequestHandler handler =
        AdminApis.deleteTopics(image.cache(), (ids, quota) -> delete(request, ids, quota), access);
    image
        .caughtUp()
        .thenRun(() -> handler.handle(request, responder))
        .whenComplete(
            (done, failure) -> {
              if (failure != null) {
                responder.fail(failure);
              }
            });
  }

  private CompletableFuture<List<Outcome<Void>>> delete(
      Request request, List<Uuid> ids, ObjIntConsumer<String> quota) {
    int timeoutMs = request.body(DeleteTopicsRequest.class).data().timeoutMs();
    ControllerRequestContext origin =
        Contexts.of(request, context.time(), timeoutMs, forEachTopic(quota));
    return image
        .whenVisible(controller.deleteTopics(origin, ids))
        .thenApply(
            errors ->
                ids.stream()
                    .map(id -> new Outcome<Void>(null, errors.get(id).exception()))
                    .toList());
  }
}
