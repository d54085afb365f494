package io.tidelog.backup.client;

import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.DescribeLogDirsRequest;
import org.apache.kafka.common.requests.DescribeLogDirsResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.jspecify.annotations.NullMarked;

/**
 * Finds the selected topics that Metadata omits, because the user lacks Describe. The log
 * directories list them for a user with Describe on the cluster.
 */
@NullMarked
public final class HiddenTopics {
  private HiddenTopics() {}

  /** One sentence, or none. */
  public static List<String> describe(SourceCluster cluster, Selection selection)
      throws SourceException {
    MetadataResponse visible = cluster.metadata();
    Set<String> names = new TreeSet<>();
    for (Node broker : visible.brokers()) {
      addStored(cluster, broker, names);
    }
    visible.data().topics().forEach(topic -> names.remove(topic.name()));
    names.removeIf(
        name -> Leaders.isInternal(name) || !selection.has(name) || selection.leavesToVendor(name));
    Notes notes = new Notes();
    if (!names.isEmpty()) { // A directory can also belong to a deleted topic.
      cluster
          .askAny(new MetadataRequest.Builder(List.copyOf(names), false), MetadataResponse.class)
          .topicsByError(Errors.TOPIC_AUTHORIZATION_FAILED)
          .forEach(name ->
              notes.add("Topics that are not copied, because the user lacks Describe", name));
    }
    return notes.sentences();
  }

  private static void addStored(SourceCluster cluster, Node broker, Set<String> names)
      throws SourceException {
    var all = new DescribeLogDirsRequest.Builder(new DescribeLogDirsRequestData().setTopics(null));
    try {
      var response = cluster.send(broker, all).await(DescribeLogDirsResponse.class).data();
      response.results().forEach(one -> one.topics().forEach(topic -> names.add(topic.name())));
    } catch (SourceException e) {
      // A hosted service may lack the API.
      if (e.isRetriable() || !(e.getCause() instanceof ApiException)) {
        throw e;
      }
    }
  }
}
