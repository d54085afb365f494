package io.tidelog.console.pages;

import static io.tidelog.console.pages.TopicChangesApi.required;

import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.Measures;
import io.tidelog.console.backend.Measures.Measure;
import io.tidelog.console.backend.TopicData;
import io.tidelog.console.records.TimeParameters;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Routes;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/**
 * Deletes a topic's oldest records in two steps. Only offsets below those of the plan are deleted,
 * so a record that arrives after the user has seen the plan stays.
 */
@NullMarked
final class DeleteRecordsApi {
  private static final String PATH = "/api/topics/{topic}/deletion";

  private final Clusters clusters;

  /**
   * @param before the first offset to keep, for each partition that has earlier ones
   * @param offsets how many offsets that deletes; ignored in a request
   */
  record Plan(@Nullable String topicId, Map<Integer, Long> before, @Nullable Long offsets) {}

  DeleteRecordsApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    routes
        .get(PATH, "Plans a deletion of records. The default is all of them.", this::plan)
        .needs(Permission.DESCRIBE_TOPIC)
        .param("partition", "One partition. The default is all of them.")
        .param("offset", "The first offset to keep.")
        .param("time", "Keeps the first record at or after this time, and all that follow it.")
        .param("zone", TimeParameters.ZONE)
        .example("/api/topics/orders/deletion");
    routes
        .write("POST", PATH, "Deletes the records of a plan.", this::delete)
        .needs(Permission.DELETE_TOPIC)
        .example("/api/topics/orders/deletion", "{\"before\": {\"0\": 1}}");
  }

  private Plan plan(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    TopicData topic = cluster.topic(call.path("topic"));
    cluster.requireDeletableRecords(topic);
    List<TopicPartition> names =
        call.has("partition")
            ? List.of(
                topic.nameOf(
                    topic.requireIndex(call.integer("partition", 0, 0, Integer.MAX_VALUE))))
            : topic.names();
    OptionalLong offset = call.optionalNumber("offset", 0, Long.MAX_VALUE);
    OptionalLong time = TimeParameters.time(call, Long.MAX_VALUE);
    if (offset.isPresent() && time.isPresent()) {
      throw HttpException.badRequest("Give either offset or time, not both.");
    } else if (offset.isPresent() && names.size() > 1) {
      throw HttpException.badRequest("Each partition has its own offsets. Choose one partition.");
    }
    Measures logs = cluster.measureAtLeaders(names);
    Map<TopicPartition, Long> atTime =
        time.isPresent()
            ? cluster.offsetsAtTime(names, time.getAsLong(), logs, call::requireTime)
            : Map.of();
    cluster.requireComplete();
    Map<Integer, Long> before = new TreeMap<>();
    long offsets = 0;
    for (TopicPartition name : names) {
      long start = GroupChangesApi.known(name, logs.get(name, Measure.START));
      long end = GroupChangesApi.known(name, logs.get(name, Measure.END));
      if (offset.orElse(end) > end) {
        throw HttpException.badRequest(
            "Partition %d ends at offset %d.".formatted(name.partition(), end));
      }
      long kept =
          time.isPresent() ? GroupChangesApi.known(name, atTime.get(name)) : offset.orElse(end);
      if (kept > start) {
        before.put(name.partition(), kept);
        offsets += kept - start;
      }
    }
    return new Plan(topic.id(), before, offsets);
  }

  private @Nullable Object delete(Call call) throws IOException {
    Plan plan = call.body(Plan.class);
    call.user().require(Permission.DELETE_TOPIC, call.path("topic"));
    Cluster cluster = clusters.of(call.user());
    TopicData topic = cluster.topic(call.path("topic")).requireId(plan.topicId());
    cluster.requireDeletableRecords(topic);
    // The broker would delete in the valid partitions, and takes -1 for all records.
    required("before", plan.before())
        .forEach((index, offset) -> {
          topic.requireIndex(index);
          if (offset == null || offset < 0) {
            throw HttpException.badRequest("Invalid offset in before: expected 0 or more.");
          }
        });
    clusters.changesBy(call.user()).deleteRecords(topic.name(), plan.before());
    return null;
  }
}
