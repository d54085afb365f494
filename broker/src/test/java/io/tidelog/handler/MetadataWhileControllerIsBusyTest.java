package io.tidelog.handler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.controller.Controller;
import io.tidelog.controller.NewTopic;
import io.tidelog.metadata.TestTopics;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.junit.jupiter.api.Test;

/** One client's large CreateTopics request must not stall another client's connection. */
class MetadataWhileControllerIsBusyTest {
  @Test
  void metadata_for_a_new_name_responds_before_the_other_topics_are_created() throws IOException {
    try (TopicServer server = TopicServer.start()) {
      TestTopics topics = server.topics();
      CompletableFuture<Void> gate = new CompletableFuture<>();
      topics.cache().addListener((delta, image) -> gate.join());
      List<NewTopic> many = IntStream.range(0, 100).mapToObj(i -> NewTopic.named("t" + i)).toList();
      CompletableFuture<?> creation = topics.controller().createTopics(many, Controller.Mode.APPLY);
      try {
        assertThat(errorOf(server, "new")).isEqualTo(Errors.UNKNOWN_TOPIC_OR_PARTITION);
        assertThat(
                server
                    .ask(MetadataRequest.Builder.allTopics().build(), MetadataResponse.class)
                    .brokers())
            .hasSize(1);
        assertThat(creation).isNotDone();
      } finally {
        gate.complete(null);
      }

      TestTopics.await(topics.controller().nextProducerId()); // queued behind the auto-creation
      assertThat(topics.cache().find("new")).isPresent();
      assertThat(errorOf(server, "when-idle")).isEqualTo(Errors.NONE);
    }
  }

  @Test
  void at_most_five_hundred_automatic_creations_wait_for_the_controller() throws IOException {
    try (TopicServer server = TopicServer.start()) {
      TestTopics topics = server.topics();
      CompletableFuture<Void> gate = new CompletableFuture<>();
      topics.cache().addListener((delta, image) -> gate.join());
      CompletableFuture<?> busy =
          topics
              .controller()
              .createTopics(
                  List.of(NewTopic.named("busy").withPartitions(4)), Controller.Mode.APPLY);
      try {
        List<String> names = IntStream.range(0, 600).mapToObj(i -> "t" + i).toList();
        server.ask(new MetadataRequest.Builder(names, true).build(), MetadataResponse.class);
        assertThat(busy).isNotDone();
      } finally {
        gate.complete(null);
      }

      TestTopics.await(topics.controller().nextProducerId()); // queued behind the auto-creations
      assertThat(topics.cache().all()).hasSize(1 + 500);
    }
  }

  private static Errors errorOf(TopicServer server, String topic) throws IOException {
    MetadataRequest request = new MetadataRequest.Builder(List.of(topic), true).build();
    return server.ask(request, MetadataResponse.class).topicMetadata().iterator().next().error();
  }
}
