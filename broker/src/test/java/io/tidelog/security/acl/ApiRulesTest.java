package io.tidelog.security.acl;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.handler.RequestDispatcher;
import io.tidelog.protocol.Frames;
import io.tidelog.protocol.RequestHandler;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Test;

class ApiRulesTest {
  @Test
  void an_api_without_a_rule_cannot_be_registered() {
    Map<ApiKeys, RequestHandler> family = Map.of(ApiKeys.PUSH_TELEMETRY, Frames.UNUSED);
    assertThatThrownBy(() -> new RequestDispatcher(new Frames.NoFacts(), List.of(family)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("PushTelemetry has no authorization rule");
  }

  @Test
  void the_manual_lists_exactly_the_declared_permissions_of_each_api() throws IOException {
    Map<String, List<Set<String>>> declared = new TreeMap<>();
    for (ApiKeys api : ApiKeys.values()) {
      try {
        AccessRule rule = ApiRules.of(api);
        declared.put(api.name, List.of(names(rule.required()), names(rule.inHandler())));
      } catch (IllegalArgumentException notServed) {
        // The manual must not list it either.
      }
    }
    String page = Files.readString(Path.of("../docs/reference/permissions.md"));
    String table = page.substring(page.indexOf("| API |"));
    Map<String, List<Set<String>>> documented = new TreeMap<>();
    for (String row : table.lines().takeWhile(line -> line.startsWith("|")).skip(2).toList()) {
      String[] cells = row.split("\\|", -1);
      for (String api : cells[1].split(",", -1)) {
        documented.put(api.trim(), List.of(namesIn(cells[2]), namesIn(cells[3])));
      }
    }
    assertThat(documented).isEqualTo(declared);
  }

  private static Set<String> names(List<Permission> permissions) {
    return permissions.stream()
        .map(permission ->
            (permission.operation() + "/" + permission.resourceType())
                .replace("_", "")
                .toLowerCase(Locale.ROOT))
        .collect(Collectors.toSet());
  }

  /** The manual writes a permission as "DescribeConfigs on Topic". */
  private static Set<String> namesIn(String cell) {
    return Pattern.compile("([A-Z]\\w+) on ([A-Z]\\w+)")
        .matcher(cell)
        .results()
        .map(match -> (match.group(1) + "/" + match.group(2)).toLowerCase(Locale.ROOT))
        .collect(Collectors.toSet());
  }
}
