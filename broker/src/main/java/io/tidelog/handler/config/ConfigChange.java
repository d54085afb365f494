package io.tidelog.handler.config;

import io.tidelog.config.ConfigEdit;
import io.tidelog.config.ConfigSteps;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * What a request does to the configs of one resource.
 *
 * @param replacesAll whether the configs that the steps do not name return to their defaults
 * @param check may reject the resulting configs
 */
public record ConfigChange(
    ConfigSteps steps, boolean replacesAll, Consumer<Map<String, String>> check)
    implements ConfigEdit {
  @Override
  public Map<String, String> apply(Map<String, String> current) {
    Map<String, String> wanted = steps.apply(replacesAll ? Map.of() : current);
    check.accept(wanted);
    return wanted;
  }

  @Override
  public List<String> namedConfigs(Map<String, String> wanted) {
    return steps.steps().stream().map(ConfigSteps.Step::config).toList();
  }
}
