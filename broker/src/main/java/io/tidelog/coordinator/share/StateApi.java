package io.tidelog.coordinator.share;

import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData;
import org.apache.kafka.common.message.DeleteShareGroupStateRequestData.DeleteStateData;
import org.apache.kafka.common.message.DeleteShareGroupStateResponseData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData;
import org.apache.kafka.common.message.InitializeShareGroupStateRequestData.InitializeStateData;
import org.apache.kafka.common.message.InitializeShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateRequestData.ReadStateData;
import org.apache.kafka.common.message.ReadShareGroupStateResponseData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryRequestData.ReadStateSummaryData;
import org.apache.kafka.common.message.ReadShareGroupStateSummaryResponseData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData;
import org.apache.kafka.common.message.WriteShareGroupStateRequestData.WriteStateData;
import org.apache.kafka.common.message.WriteShareGroupStateResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.DeleteShareGroupStateRequest;
import org.apache.kafka.common.requests.InitializeShareGroupStateRequest;
import org.apache.kafka.common.requests.ReadShareGroupStateRequest;
import org.apache.kafka.common.requests.ReadShareGroupStateSummaryRequest;
import org.apache.kafka.common.requests.WriteShareGroupStateRequest;

/**
 * One of the five APIs of the share coordinator. Their messages have the same shape, but no common
 * type.
 *
 * @param <P> what a request says about one partition
 * @param <R> what a response says about one partition
 * @param request builds the request of one group
 * @param results lists the partitions of a response
 */
record StateApi<P, R>(
    BiFunction<String, Map<Uuid, List<P>>, AbstractRequest.Builder<?>> request,
    Function<ApiMessage, List<Result<R>>> results) {

  record Result<R>(Uuid topicId, int partition, Errors error, R body) {}

  static final StateApi<
          InitializeShareGroupStateRequestData.PartitionData,
          InitializeShareGroupStateResponseData.PartitionResult>
      INITIALIZE =
          new StateApi<>(
              (group, topics) ->
                  new InitializeShareGroupStateRequest.Builder(
                      new InitializeShareGroupStateRequestData()
                          .setGroupId(group)
                          .setTopics(
                              list(
                                  topics,
                                  (id, all) ->
                                      new InitializeStateData()
                                          .setTopicId(id)
                                          .setPartitions(all)))),
              response ->
                  ((InitializeShareGroupStateResponseData) response)
                      .results().stream()
                          .flatMap(t ->
                              t.partitions().stream()
                                  .map(p -> result(t.topicId(), p.partition(), p.errorCode(), p)))
                          .toList());

  static final StateApi<
          ReadShareGroupStateRequestData.PartitionData,
          ReadShareGroupStateResponseData.PartitionResult>
      READ =
          new StateApi<>(
              (group, topics) ->
                  new ReadShareGroupStateRequest.Builder(
                      new ReadShareGroupStateRequestData()
                          .setGroupId(group)
                          .setTopics(
                              list(
                                  topics,
                                  (id, all) ->
                                      new ReadStateData().setTopicId(id).setPartitions(all)))),
              response ->
                  ((ReadShareGroupStateResponseData) response)
                      .results().stream()
                          .flatMap(t ->
                              t.partitions().stream()
                                  .map(p -> result(t.topicId(), p.partition(), p.errorCode(), p)))
                          .toList());

  static final StateApi<
          WriteShareGroupStateRequestData.PartitionData,
          WriteShareGroupStateResponseData.PartitionResult>
      WRITE =
          new StateApi<>(
              (group, topics) ->
                  new WriteShareGroupStateRequest.Builder(
                      new WriteShareGroupStateRequestData()
                          .setGroupId(group)
                          .setTopics(
                              list(
                                  topics,
                                  (id, all) ->
                                      new WriteStateData().setTopicId(id).setPartitions(all)))),
              response ->
                  ((WriteShareGroupStateResponseData) response)
                      .results().stream()
                          .flatMap(t ->
                              t.partitions().stream()
                                  .map(p -> result(t.topicId(), p.partition(), p.errorCode(), p)))
                          .toList());

  static final StateApi<
          DeleteShareGroupStateRequestData.PartitionData,
          DeleteShareGroupStateResponseData.PartitionResult>
      DELETE =
          new StateApi<>(
              (group, topics) ->
                  new DeleteShareGroupStateRequest.Builder(
                      new DeleteShareGroupStateRequestData()
                          .setGroupId(group)
                          .setTopics(
                              list(
                                  topics,
                                  (id, all) ->
                                      new DeleteStateData().setTopicId(id).setPartitions(all)))),
              response ->
                  ((DeleteShareGroupStateResponseData) response)
                      .results().stream()
                          .flatMap(t ->
                              t.partitions().stream()
                                  .map(p -> result(t.topicId(), p.partition(), p.errorCode(), p)))
                          .toList());

  static final StateApi<
          ReadShareGroupStateSummaryRequestData.PartitionData,
          ReadShareGroupStateSummaryResponseData.PartitionResult>
      SUMMARY =
          new StateApi<>(
              (group, topics) ->
                  new ReadShareGroupStateSummaryRequest.Builder(
                      new ReadShareGroupStateSummaryRequestData()
                          .setGroupId(group)
                          .setTopics(
                              list(
                                  topics,
                                  (id, all) ->
                                      new ReadStateSummaryData()
                                          .setTopicId(id)
                                          .setPartitions(all)))),
              response ->
                  ((ReadShareGroupStateSummaryResponseData) response)
                      .results().stream()
                          .flatMap(t ->
                              t.partitions().stream()
                                  .map(p -> result(t.topicId(), p.partition(), p.errorCode(), p)))
                          .toList());

  static <P, T> List<T> list(Map<Uuid, List<P>> topics, BiFunction<Uuid, List<P>, T> topic) {
    return topics.entrySet().stream().map(e -> topic.apply(e.getKey(), e.getValue())).toList();
  }

  private static <R> Result<R> result(Uuid topicId, int partition, short error, R body) {
    return new Result<>(topicId, partition, Errors.forCode(error), body);
  }
}
