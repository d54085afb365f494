package io.tidelog.it;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;

/** One entry of {@code authorization/cases.yaml}, which explains the fields. */
record AuthorizationCase(ApiKeys api, JsonNode entry) {
  /** Fields whose values depend on the clock, on chance or on the wording of messages. */
  private static final Set<String> IGNORED =
      Set.of(
          "errorMessage",
          "port",
          "clusterId",
          "transactionStartTimeMs",
          "issueTimestamp",
          "issueTimestampMs",
          "expiryTimestamp",
          "expiryTimestampMs",
          "maxTimestamp",
          "maxTimestampMs");

  private static final Set<String> ALWAYS_MASKED = Set.of("hmac", "tokenId");

  private static final Set<Errors> DENIALS =
      EnumSet.of(
          Errors.TOPIC_AUTHORIZATION_FAILED,
          Errors.GROUP_AUTHORIZATION_FAILED,
          Errors.CLUSTER_AUTHORIZATION_FAILED,
          Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED,
          Errors.DELEGATION_TOKEN_AUTHORIZATION_FAILED);

  static List<AuthorizationCase> all() throws IOException {
    List<AuthorizationCase> cases = new ArrayList<>();
    try (InputStream in =
        AuthorizationCase.class.getResourceAsStream("/authorization/cases.yaml")) {
      for (JsonNode entry : YamlRequests.parse(new String(in.readAllBytes(), UTF_8))) {
        String name = entry.get("api").asText();
        cases.add(
            new AuthorizationCase(
                Arrays.stream(ApiKeys.values())
                    .filter(api -> api.name.equals(name))
                    .findFirst()
                    .orElseThrow(),
                entry));
      }
    }
    return cases;
  }

  short newestVersion() {
    return (short) entry.path("until").asInt(api.latestVersion(false));
  }

  short oldestVersion() {
    return entry.has("newest")
        ? newestVersion()
        : (short) entry.path("since").asInt(api.oldestVersion());
  }

  JsonNode request() {
    return entry.get("request");
  }

  boolean uses(String variables) {
    return Pattern.compile("\"\\$(" + variables + ")\"").matcher(request().toString()).find();
  }

  /** The part of a response that both brokers must agree on. The order of items does not count. */
  String visiblePart(JsonNode response, AuthorizingBroker broker) {
    if (entry.has("denialsOnly")) {
      return response.findValues("errorCode").stream()
          .map(code -> Errors.forCode(code.shortValue()))
          .filter(DENIALS::contains)
          .toList()
          .toString();
    }
    return text(response, broker);
  }

  private String text(JsonNode node, AuthorizingBroker broker) {
    List<String> parts = new ArrayList<>();
    if (node.isArray()) {
      node.forEach(item -> parts.add(text(item, broker)));
      return parts.stream().sorted().toList().toString();
    }
    if (!node.isObject()) {
      return broker.withoutId(node.asText());
    }
    for (Map.Entry<String, JsonNode> field : node.properties()) {
      String name = field.getKey();
      JsonNode value = field.getValue();
      if (isMasked(name)) {
        boolean isEmpty =
            value.isNull()
                || (value.isEmpty() && value.asText().isEmpty())
                || value.asText().equals(Uuid.ZERO_UUID.toString());
        parts.add(name + (isEmpty ? "=none" : "=some"));
      } else if (name.equals("producerId")) {
        parts.add(name + (value.asLong() < 0 ? "=none" : "=some"));
      } else if (name.equals("errorCode") || name.endsWith("ErrorCode")) {
        parts.add(name + "=" + Errors.forCode(value.shortValue()));
      } else if (!IGNORED.contains(name)) {
        parts.add(name + "=" + text(value, broker));
      }
    }
    return "{" + String.join(", ", parts) + "}";
  }

  private boolean isMasked(String name) {
    for (JsonNode masked : entry.path("mask")) {
      if (masked.asText().equals(name)) {
        return true;
      }
    }
    return ALWAYS_MASKED.contains(name);
  }
}
