package io.tidelog.feature;

import io.tidelog.health.Fields;
import io.tidelog.health.ReportConfigs;
import io.tidelog.security.acl.Permission;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.DescribeConfigsRequest;
import org.apache.kafka.common.requests.DescribeConfigsResponse;

/**
 * A call to one broker whose arguments and results are lines of text.
 *
 * @param key the first config name of the request, which the arguments follow
 * @param kind names the configs of the response
 */
public record LineCall(String key, String kind, Permission permission) {
  public DescribeConfigsRequest.Builder request(int brokerId, List<String> arguments) {
    List<String> keys = Stream.concat(Stream.of(key), arguments.stream()).toList();
    return new DescribeConfigsRequest.Builder(ReportConfigs.request(brokerId, keys));
  }

  /**
   * The results; none from a broker that does not serve the call, or not for this client.
   *
   * @throws ApiException if the broker is over its budget or shuts down. Callers take an empty list
   *     for a broker that lacks the call, and do not ask again.
   */
  public List<String> results(AbstractResponse response) {
    var result = ((DescribeConfigsResponse) response).data().results().getFirst();
    Errors error = Errors.forCode(result.errorCode());
    if (error == Errors.POLICY_VIOLATION || error.exception() instanceof RetriableException) {
      throw error.exception(result.errorMessage());
    }
    return Fields.in(result.configs(), kind).map(Fields::text).toList();
  }

  /** The broker's side. */
  public NodeCall servedBy(Function<List<String>, CompletableFuture<List<String>>> work) {
    return new NodeCall(
        key,
        permission,
        asked -> work.apply(asked.arguments()).thenApply(lines -> response(asked.broker(), lines)));
  }

  private DescribeConfigsResponseData response(int brokerId, List<String> lines) {
    return ReportConfigs.response(
        brokerId, lines.stream().map(line -> Fields.config(kind, line)).toList());
  }
}
