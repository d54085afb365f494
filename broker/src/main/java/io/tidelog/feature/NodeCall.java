package io.tidelog.feature;

import io.tidelog.security.acl.Permission;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.jspecify.annotations.NullMarked;

/**
 * A private call between nodes, or from Tidelog's tools. It travels in DescribeConfigs, so that
 * Kafka, and releases that lack the call, respond with no configs.
 *
 * @param name the first key of the request
 * @param resource the type of the request's only resource: this broker, or a group
 * @param permission is checked before the work if it is on the cluster or on the request's group.
 *     Otherwise the work leaves out the groups on which the client lacks it.
 * @param work runs on a disk worker, under the node's budget for private calls
 */
@NullMarked
public record NodeCall(
    String name,
    ConfigResource.Type resource,
    Permission permission,
    Function<Asked, CompletableFuture<DescribeConfigsResponseData>> work) {

  /** A call that names the broker. */
  public NodeCall(
      String name,
      Permission permission,
      Function<Asked, CompletableFuture<DescribeConfigsResponseData>> work) {
    this(name, ConfigResource.Type.BROKER, permission, work);
  }

  /**
   * One request.
   *
   * @param may whether its client has a permission on a resource
   * @param heap takes the bytes that the call is about to hold, and throws beyond the budget
   */
  public record Asked(
      int broker,
      DescribeConfigsRequestData request,
      BiPredicate<Permission, String> may,
      LongConsumer heap) {

    /** The keys after the call's name. */
    public List<String> arguments() {
      List<String> keys = request.resources().getFirst().configurationKeys();
      return keys.subList(1, keys.size());
    }

    /** Asks the authorizer once for each name. For one thread at a time. */
    public Predicate<String> shows(Permission permission) {
      Map<String, Boolean> known = new HashMap<>();
      return name -> known.computeIfAbsent(name, _ -> may.test(permission, name));
    }
  }
}
