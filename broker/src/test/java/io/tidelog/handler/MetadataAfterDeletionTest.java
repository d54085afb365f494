package io.tidelog.handler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.replica.Topic;
import java.util.List;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DeleteTopicsRequest;
import org.apache.kafka.common.requests.DeleteTopicsResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.junit.jupiter.api.Test;

class MetadataAfterDeletionTest {
  @Test
  void a_deleted_topic_is_unknown_at_first_and_is_created_in_the_background() throws Exception {
    try (TopicServer server = TopicServer.start()) {
      Topic deleted = server.create("t", 3);
      DeleteTopicsRequestData delete = new DeleteTopicsRequestData().setTopicNames(List.of("t"));
      server.ask(new DeleteTopicsRequest.Builder(delete).build(), DeleteTopicsResponse.class);

      MetadataResponseTopic first = metadata(server, "t");
      assertThat(Errors.forCode(first.errorCode())).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
      assertThat(first.partitions()).isEmpty();

      // The controller applies changes in order, so the automatic creation is done after this one.
      server.create("later", 1);
      Topic recreated = server.topics().cache().find("t").orElseThrow();
      assertThat(recreated.id()).isNotEqualTo(deleted.id());
      MetadataResponseTopic second = metadata(server, "t");
      assertThat(Errors.forCode(second.errorCode())).isEqualTo(Errors.NONE);
      assertThat(second.topicId()).isEqualTo(recreated.id());
    }
  }

  private static MetadataResponseTopic metadata(TopicServer server, String name) throws Exception {
    MetadataRequestData data = new MetadataRequestData().setAllowAutoTopicCreation(true);
    data.topics().add(new MetadataRequestTopic().setName(name));
    return server
        .ask(new MetadataRequest(data, (short) 13), MetadataResponse.class)
        .data()
        .topics()
        .find(name);
  }
}
