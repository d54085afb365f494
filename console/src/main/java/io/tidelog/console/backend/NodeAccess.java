package io.tidelog.console.backend;

import static io.tidelog.security.acl.Permission.DELETE_GROUP;
import static io.tidelog.security.acl.Permission.DELETE_TOPIC;
import static io.tidelog.security.acl.Permission.DESCRIBE_CLUSTER;
import static io.tidelog.security.acl.Permission.DESCRIBE_GROUP;
import static io.tidelog.security.acl.Permission.DESCRIBE_TOPIC;
import static io.tidelog.security.acl.Permission.DESCRIBE_TRANSACTIONAL_ID;
import static io.tidelog.security.acl.Permission.READ_GROUP;
import static io.tidelog.security.acl.Permission.READ_TOPIC;
import static io.tidelog.security.acl.Permission.WRITE_TOPIC;

import io.tidelog.activity.ClientRow;
import io.tidelog.http.User;
import io.tidelog.lag.GroupFacts;
import io.tidelog.lag.GroupProblems;
import io.tidelog.share.InFlight;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeRequestData;
import org.apache.kafka.common.message.ConsumerGroupDescribeResponseData;
import org.apache.kafka.common.message.DeleteGroupsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeGroupsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsRequestData;
import org.apache.kafka.common.message.DescribeShareGroupOffsetsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeRequestData;
import org.apache.kafka.common.message.ShareGroupDescribeResponseData;
import org.apache.kafka.common.message.StreamsGroupDescribeRequestData;
import org.apache.kafka.common.message.StreamsGroupDescribeResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ObjectSerializationCache;

/**
 * Applies the user's ACLs to a request that this node sends to another broker under its own
 * principal, and to the response. A request without a rule here cannot be sent. The rules are for
 * the versions that name topics.
 *
 * <p>The console cannot log in to another broker for a user who has a token or a client
 * certificate. So that broker's audit log shows the node instead of the user.
 */
final class NodeAccess {
  private NodeAccess() {}

  /**
   * Requires the permissions for all that a request names. Site charges the reads of records, so
   * only a produced record is charged here.
   */
  static void require(User user, int node, ApiMessage request, short version) {
    if (request instanceof ProduceRequestData produce) {
      produce.topicData().forEach(topic -> user.require(WRITE_TOPIC, topic.name()));
      user.charge(ApiKeys.PRODUCE, produce.size(new ObjectSerializationCache(), version), 0);
    } else if (request instanceof FetchRequestData fetch) {
      fetch.topics().forEach(topic -> user.require(READ_TOPIC, topic.topic()));
    } else if (request instanceof ListOffsetsRequestData offsets) {
      offsets.topics().forEach(topic -> user.require(DESCRIBE_TOPIC, topic.name()));
    } else if (request instanceof DescribeProducersRequestData producers) {
      producers.topics().forEach(topic -> user.require(READ_TOPIC, topic.name()));
    } else if (request instanceof DescribeLogDirsRequestData sizes && sizes.topics() != null) {
      // The console shows the size of a local replica with Describe on its topic too.
      sizes.topics().forEach(topic -> user.require(DESCRIBE_TOPIC, topic.topic()));
    } else if (request instanceof DescribeGroupsRequestData groups) {
      groups.groups().forEach(id -> user.require(DESCRIBE_GROUP, id));
    } else if (request instanceof ConsumerGroupDescribeRequestData groups) {
      groups.groupIds().forEach(id -> user.require(DESCRIBE_GROUP, id));
    } else if (request instanceof StreamsGroupDescribeRequestData groups) {
      groups.groupIds().forEach(id -> user.require(DESCRIBE_GROUP, id));
    } else if (request instanceof ShareGroupDescribeRequestData groups) {
      groups.groupIds().forEach(id -> user.require(DESCRIBE_GROUP, id));
    } else if (request instanceof DescribeShareGroupOffsetsRequestData offsets) {
      offsets.groups().forEach(group -> user.require(DESCRIBE_GROUP, group.groupId()));
    } else if (request instanceof AlterShareGroupOffsetsRequestData reset) {
      user.require(READ_GROUP, reset.groupId());
      reset.topics().forEach(topic -> user.require(READ_TOPIC, topic.topicName()));
    } else if (request instanceof DescribeConfigsRequestData configs
        && InFlight.groupOf(configs).isPresent()) {
      // Cluster leaves out the topics that the user may not describe.
      user.require(DESCRIBE_GROUP, InFlight.groupOf(configs).get());
    } else if (request instanceof DescribeConfigsRequestData configs
        && GroupFacts.CALL.isAskedBy(configs, node)) {
      // Cluster leaves out the topics and groups that the user may not describe, here and below.
      user.require(DESCRIBE_GROUP, GroupFacts.CALL.query(configs).group());
    } else if (request instanceof DescribeConfigsRequestData configs
        && GroupFacts.LIST_CALL.isAskedBy(configs, node)) {
      GroupFacts.LIST_CALL.query(configs).groups().forEach(id -> user.require(DESCRIBE_GROUP, id));
    } else if (request instanceof DescribeConfigsRequestData configs
        && ClientRow.CALL.isAskedBy(configs, node)) {
      user.require(DESCRIBE_CLUSTER);
    } else if (request instanceof DescribeConfigsRequestData configs
        && GroupProblems.CALL.isAskedBy(configs, node)) {
      // It is a listing, which Cluster filters.
    } else if (request instanceof OffsetFetchRequestData offsets) {
      offsets.groups().forEach(group -> user.require(DESCRIBE_GROUP, group.groupId()));
    } else if (request instanceof OffsetCommitRequestData commit) {
      user.require(READ_GROUP, commit.groupId());
      commit.topics().forEach(topic -> user.require(READ_TOPIC, topic.name()));
    } else if (request instanceof DeleteRecordsRequestData records) {
      records.topics().forEach(topic -> user.require(DELETE_TOPIC, topic.name()));
    } else if (request instanceof DeleteGroupsRequestData groups) {
      groups.groupsNames().forEach(id -> user.require(DELETE_GROUP, id));
    } else if (request instanceof DescribeTransactionsRequestData transactions) {
      transactions.transactionalIds().forEach(id -> user.require(DESCRIBE_TRANSACTIONAL_ID, id));
    } else if (!isForAnybody(request)) {
      throw new IllegalArgumentException(
          ApiKeys.forId(request.apiKey()).name + " has no rule in NodeAccess");
    }
  }

  /** Listings, which are filtered, and the address of a console. */
  private static boolean isForAnybody(ApiMessage request) {
    return request instanceof ListGroupsRequestData
        || request instanceof ListTransactionsRequestData
        || (request instanceof DescribeConfigsRequestData configs
            && configs.resources().stream()
                .allMatch(one -> ConsoleLinks.SETTINGS.equals(one.configurationKeys())));
  }

  /** Removes from a response what the broker would have hidden from the user, and returns it. */
  static ApiMessage filter(User user, ApiMessage response) {
    if (response instanceof ListGroupsResponseData listed) {
      listed.groups().removeIf(group -> !user.may(DESCRIBE_GROUP, group.groupId()));
    } else if (response instanceof ConsumerGroupDescribeResponseData described) {
      described.groups().removeIf(group -> !mayDescribe(user, topicsOf(group)));
    } else if (response instanceof StreamsGroupDescribeResponseData described) {
      described.groups().removeIf(group -> !mayDescribe(user, topicsOf(group)));
    } else if (response instanceof ShareGroupDescribeResponseData described) {
      described.groups().removeIf(group -> !mayDescribe(user, topicsOf(group)));
    } else if (response instanceof DescribeShareGroupOffsetsResponseData offsets) {
      for (var group : offsets.groups()) {
        group.topics().removeIf(topic -> !user.may(DESCRIBE_TOPIC, topic.topicName()));
      }
    } else if (response instanceof OffsetFetchResponseData offsets) {
      for (var group : offsets.groups()) {
        group.topics().removeIf(topic -> !user.may(DESCRIBE_TOPIC, topic.name()));
      }
    } else if (response instanceof ListTransactionsResponseData listed) {
      listed
          .transactionStates()
          .removeIf(state -> !user.may(DESCRIBE_TRANSACTIONAL_ID, state.transactionalId()));
    } else if (response instanceof DescribeTransactionsResponseData described) {
      for (var state : described.transactionStates()) {
        state.topics().removeIf(topic -> !user.may(DESCRIBE_TOPIC, topic.topic()));
      }
    }
    return response;
  }

  private static boolean mayDescribe(User user, Stream<String> topics) {
    return topics.distinct().allMatch(topic -> user.may(DESCRIBE_TOPIC, topic));
  }

  private static Stream<String> topicsOf(ConsumerGroupDescribeResponseData.DescribedGroup group) {
    return group.members().stream()
        .flatMap(member -> Stream.of(member.assignment(), member.targetAssignment()))
        .flatMap(assignment -> assignment.topicPartitions().stream())
        .map(topic -> topic.topicName());
  }

  private static Stream<String> topicsOf(ShareGroupDescribeResponseData.DescribedGroup group) {
    return group.members().stream()
        .flatMap(member -> member.assignment().topicPartitions().stream())
        .map(topic -> topic.topicName());
  }

  private static Stream<String> topicsOf(StreamsGroupDescribeResponseData.DescribedGroup group) {
    if (group.topology() == null || group.topology().subtopologies() == null) {
      return Stream.empty();
    }
    return group.topology().subtopologies().stream()
        .flatMap(part ->
            Stream.of(
                part.sourceTopics().stream(),
                part.repartitionSinkTopics().stream(),
                part.repartitionSourceTopics().stream().map(topic -> topic.name()),
                part.stateChangelogTopics().stream().map(topic -> topic.name())))
        .flatMap(names -> names);
  }
}
