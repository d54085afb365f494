package io.tidelog.it.hostile;

import static io.tidelog.it.hostile.Extremes.pick;
import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.health.ReportConfigs;
import io.tidelog.share.InFlight;
import io.tidelog.testkit.kafka.RawClient;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Generates each private call that the manual lists, with repeated names and with the largest
 * queries, about groups that have 250,000 offsets.
 */
final class PrivateCalls {
  private static final String TOPIC = (Extremes.PREFIX + "wide-").concat("x".repeat(230));
  private static final int PARTITIONS = 1_000;
  private static final int GROUPS = 250;
  private static final int VERSION = 4;
  private static final int PIECE_CHARS = 30_000;

  /** The largest still passes the limits of a request. */
  private static final List<Integer> SIZES = List.of(200_000, 3 << 20, 12 << 20, 28 << 20);

  private enum Shape {
    OTHER_NAMES,
    REPEATED_NAME,
    MANY_VALUES,
    LONG_NAME,
    MALFORMED
  }

  private final Nodes.Node node;
  private final List<String> names;
  private final Set<Errors> results = ConcurrentHashMap.newKeySet();
  private final Set<String> covered = ConcurrentHashMap.newKeySet();

  PrivateCalls(Nodes nodes) throws Exception {
    node = nodes.all().getFirst();
    String manual = Files.readString(Path.of("../docs/reference/permissions.md"));
    names =
        Pattern.compile("`(tidelog\\.[a-z.-]+)`")
            .matcher(manual)
            .results()
            .map(one -> one.group(1))
            .distinct()
            .toList();
    Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
    for (int partition = 0; partition < PARTITIONS; partition++) {
      offsets.put(new TopicPartition(TOPIC, partition), new OffsetAndMetadata(0));
    }
    try (Admin admin = Admin.create(nodes.client(Nodes.ADMIN))) {
      admin.createTopics(List.of(new NewTopic(TOPIC, PARTITIONS, (short) 1))).all().get();
      for (int i = 0; i < GROUPS; i++) {
        admin.alterConsumerGroupOffsets(group(i), offsets).all().get();
      }
    }
  }

  private static String group(int number) {
    return Extremes.PREFIX + "wide-" + number % GROUPS;
  }

  /** Sends one call in one shape on several connections. Some close without reading. */
  void round(int number, SplittableRandom random) throws IOException {
    String name = names.get(number % names.size());
    Shape shape = Shape.values()[number / names.size() % Shape.values().length];
    DescribeConfigsRequestData request = request(name, shape, random);
    ByteBuffer frame = RawClient.framed(request, VERSION);
    int repeats = frame.limit() < 100_000 ? pick(random, List.of(1, 1, 4, 40)) : 1;
    List<Wire> wires = new ArrayList<>();
    try {
      for (String user :
          List.of(Nodes.ADMIN, Nodes.USER, Nodes.USER, Nodes.USER, Nodes.GUEST, Nodes.ADMIN)) {
        Wire wire = new Wire(node.broker(), 0, Wire.PATIENT_MS);
        wires.add(wire);
        wire.logIn(user, Wire.PATIENT_MS);
        for (int i = 0; i < (wires.size() <= 2 ? 1 : repeats); i++) {
          wire.write(frame, Wire.PATIENT_MS);
        }
        covered.add(name + " " + shape);
      }
      for (Wire wire : wires.subList(0, 2)) {
        var response =
            AbstractResponse.parseResponse(
                wire.readFrame(Wire.PATIENT_MS), RawClient.header(request, VERSION));
        results.addAll(response.errorCounts().keySet());
      }
    } catch (IOException _) {
      // The node may close the connection of a client that holds much.
    } finally {
      wires.forEach(Wire::close);
    }
  }

  private DescribeConfigsRequestData request(String name, Shape shape, SplittableRandom random) {
    int size = pick(random, SIZES);
    if (name.endsWith("in-flight")) {
      return InFlight.request(shape == Shape.LONG_NAME ? group(0) + "x".repeat(32_000) : group(0));
    }
    String json =
        switch (shape) {
          case OTHER_NAMES -> query(name, GROUPS, PrivateCalls::group, i -> i % PARTITIONS);
          case REPEATED_NAME ->
              query(name, pick(random, List.of(GROUPS, size / 300)), _ -> group(0), _ -> 0);
          case MANY_VALUES -> "{\"groups\":[" + "\"a\",".repeat(size / 4) + "\"a\"]}";
          case LONG_NAME -> query(name, 1, _ -> group(0) + "x".repeat(size / 2), _ -> 0);
          case MALFORMED ->
              pick(
                  random,
                  List.of(
                      "", "{}", "null", "[".repeat(size), "{\"groups\":[null],\"wanted\":[null]}"));
        };
    List<String> keys = new ArrayList<>(List.of(name));
    for (int at = 0; at < json.length(); at += PIECE_CHARS) {
      keys.add(json.substring(at, Math.min(json.length(), at + PIECE_CHARS)));
    }
    return ReportConfigs.request(node.id(), keys);
  }

  /** A node ignores the fields that a call does not have. */
  private static String query(
      String call, int count, IntFunction<String> group, IntFunction<Integer> partition) {
    if (call.endsWith("group-logs")) {
      return "{\"wanted\":"
          + list(
              count,
              i ->
                  "{\"topic\":\"%s\",\"partition\":%d,\"offset\":0}"
                      .formatted(TOPIC, partition.apply(i)))
          + "}";
    }
    return "{\"group\":\"%s\",\"groups\":%s}"
        .formatted(group.apply(0), list(count, i -> '"' + group.apply(i) + '"'));
  }

  private static String list(int count, IntFunction<String> element) {
    return IntStream.range(0, count).mapToObj(element).collect(Collectors.joining(",", "[", "]"));
  }

  /** After these, each call has had each shape. */
  int rounds() {
    return names.size() * Shape.values().length;
  }

  void check() {
    System.out.printf("HOSTILE private calls: %d cases, %s%n", covered.size(), results);
    assertThat(covered).hasSize(rounds());
    assertThat(results)
        .contains(Errors.NONE, Errors.POLICY_VIOLATION, Errors.INVALID_REQUEST)
        .doesNotContain(Errors.UNKNOWN_SERVER_ERROR);
  }
}
