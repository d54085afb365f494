package io.tidelog.controller;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.ObjIntConsumer;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicaAssignmentException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.TopicImage;
import org.apache.kafka.server.common.ApiMessageAndVersion;

/** Turns requests for more partitions into records. Each topic succeeds or fails individually. */
final class CreatePartitions {

  private final Placement placement;

  CreatePartitions(Placement placement) {
    this.placement = placement;
  }

  /**
   * @throws PolicyViolationException if the requests add too many partitions in total
   */
  ControllerResult<List<Outcome<Void>>> decide(
      MetadataImage image, List<MorePartitions> requests, ObjIntConsumer<String> quota) {
    List<ApiMessageAndVersion> records = new ArrayList<>();
    List<Outcome<Void>> outcomes = new ArrayList<>();
    List<MorePartitions> accepted = new ArrayList<>();
    AtomicLong total = new AtomicLong();
    for (MorePartitions request : requests) {
      outcomes.add(
          Outcome.from(() -> {
            int added = added(image, request);
            quota.accept(request.topic(), added);
            total.addAndGet(added);
            accepted.add(request);
            return null;
          }));
    }
    if (total.get() > TopicCreation.MAX_PARTITIONS_PER_REQUEST) {
      throw tooMany(total.get());
    }
    for (MorePartitions request : accepted) {
      TopicImage topic = image.topics().getTopic(request.topic());
      for (int index = topic.partitions().size(); index < request.partitions(); index++) {
        records.add(placement.record(image, topic.id(), index));
      }
    }
    return new ControllerResult<>(records, outcomes);
  }

  private int added(MetadataImage image, MorePartitions request) {
    TopicImage topic = image.topics().getTopic(request.topic());
    if (topic == null) {
      throw new UnknownTopicOrPartitionException();
    }
    int now = topic.partitions().size();
    check(request, now);
    placement.requireDirectory(image, request.assignments().isPresent());
    return request.partitions() - now;
  }

  private void check(MorePartitions request, int now) {

    if (request.partitions() == now) {
      throw new InvalidPartitionsException("Topic already has " + now + " partition(s).");
    }
    if (request.partitions() < now) {
      throw new InvalidPartitionsException(
          "The topic "
              + request.topic()
              + " currently has "
              + now
              + " partition(s); "
              + request.partitions()
              + " would not be an increase.");
    }
    int added = request.partitions() - now;
    if (added > TopicCreation.MAX_PARTITIONS_PER_REQUEST) {
      throw tooMany(added);
    }
    request.assignments().ifPresent(assignments -> checkAssignments(assignments, added));
  }

  private void checkAssignments(List<List<Integer>> assignments, int added) {
    if (assignments.size() != added) {
      throw new InvalidReplicaAssignmentException(
          added
              + " partition(s) would be added, but the request has "
              + assignments.size()
              + " replica assignment(s).");
    }
    assignments.forEach(placement::checkReplicas);
  }

  private static PolicyViolationException tooMany(long added) {
    return new PolicyViolationException(
        "One request may add at most "
            + TopicCreation.MAX_PARTITIONS_PER_REQUEST
            + " partitions, but this one adds "
            + added
            + ".");
  }
}
