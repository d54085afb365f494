package io.tidelog.cluster.controller;

import io.tidelog.config.TopicNames;
import io.tidelog.controller.MetadataShares;
import io.tidelog.controller.Outcome;
import io.tidelog.handler.admin.TopicWriter;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestQuota;
import io.tidelog.storage.checkpoint.DirectoryNames;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.message.CreatePartitionsRequestData.CreatePartitionsTopic;
import org.apache.kafka.common.message.CreatePartitionsResponseData.CreatePartitionsTopicResult;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.CreatePartitionsRequest;
import org.apache.kafka.common.requests.CreateTopicsRequest;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.controller.ControllerRequestContext;
import org.apache.kafka.controller.QuorumController;

/**
 * Passes topic changes to QuorumController.
 *
 * @param isForwarded whether a broker has forwarded the requests
 */
record QuorumTopics(
    QuorumController controller,
    ControllerImage image,
    PartitionBudget budget,
    MetadataShares shares,
    DirectoryNames names,
    DefaultReplicas replicas,
    Time time,
    boolean isForwarded)
    implements TopicWriter {
  @Override
  public CompletableFuture<CreateTopicsResponseData> create(
      Request request, CreateTopicsRequestData accepted, Set<String> describable) {
    Set<String> before = image.cache().image().topics().topicsByName().keySet();
    replicas.applyTo(accepted, image.current().cluster().brokers().values());
    Set<String> inRequest = new HashSet<>();
    List<CreatableTopicResult> rejected = new ArrayList<>();
    for (CreatableTopic topic : List.copyOf(accepted.topics())) {
      try {
        if (!before.contains(topic.name())) {
          TopicNames.checkDirectory(topic.name(), names, before, inRequest);
        }
        inRequest.add(topic.name());
      } catch (InvalidTopicException e) {
        accepted.topics().remove(topic);
        rejected.add(
            new CreatableTopicResult()
                .setName(topic.name())
                .setErrorCode(Errors.INVALID_TOPIC_EXCEPTION.code())
                .setErrorMessage(e.getMessage()));
      }
    }
    return createNamed(request, accepted, describable)
        .thenApply(response -> {
          response.topics().addAll(rejected);
          return response;
        });
  }

  private CompletableFuture<CreateTopicsResponseData> createNamed(
      Request request, CreateTopicsRequestData accepted, Set<String> describable) {
    // As on a single node, a full cluster still gets the topics of its coordinators.
    boolean isLimited = !accepted.topics().stream().allMatch(each -> Topic.isInternal(each.name()));
    return shares.creating(
        request,
        accepted,
        () ->
            addPartitions(
                request,
                request.body(CreateTopicsRequest.class).data().timeoutMs(),
                isLimited,
                origin -> controller.createTopics(origin, accepted, describable, isForwarded)));
  }

  @Override
  public CompletableFuture<List<CreatePartitionsTopicResult>> grow(
      Request request, List<CreatePartitionsTopic> topics, boolean validateOnly) {
    return addPartitions(
        request,
        request.body(CreatePartitionsRequest.class).data().timeoutMs(),
        true,
        origin -> controller.createPartitions(origin, topics, validateOnly));
  }

  private <T> CompletableFuture<T> addPartitions(
      Request request,
      int timeoutMs,
      boolean isLimited,
      Function<ControllerRequestContext, CompletableFuture<T>> change) {
    PartitionBudget.Reservation reservation = budget.newReservation();
    Consumer<Integer> quota = quotaOf(request);
    ControllerRequestContext origin =
        Contexts.of(
            request,
            time,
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
  private static Consumer<Integer> quotaOf(Request request) {
    ObjIntConsumer<String> quota = RequestQuota.mutationsOf(request);
    AtomicInteger topics = new AtomicInteger();
    return partitions -> quota.accept(Integer.toString(topics.getAndIncrement()), partitions);
  }

  @Override
  public CompletableFuture<List<Outcome<Void>>> delete(Request request, List<Uuid> ids) {
    int timeoutMs = request.body(DeleteTopicsRequest.class).data().timeoutMs();
    return image
        .whenVisible(
            controller.deleteTopics(Contexts.of(request, time, timeoutMs, quotaOf(request)), ids))
        .thenApply(errors ->
            ids.stream().map(id -> new Outcome<Void>(null, errors.get(id).exception())).toList());
  }
}
