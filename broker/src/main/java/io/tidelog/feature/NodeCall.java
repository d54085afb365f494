package io.tidelog.feature;

import io.tidelog.protocol.Request;
import io.tidelog.replica.CombinedNode;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;

/**
 * A private call between nodes, or from Tidelog's tools. It travels in DescribeConfigs, so that
 * Kafka, and releases that lack the call, respond with no configs.
 */
@FunctionalInterface
public interface NodeCall {
  /**
   * Does not block.
   *
   * @return the work for a disk worker; empty for another request, and without the permission
   */
  Optional<Supplier<CompletableFuture<DescribeConfigsResponseData>>> accept(
      Request request, DescribeConfigsRequestData query, CombinedNode node);
}
