package io.tidelog.released;

import io.tidelog.broker.StartupError;
import io.tidelog.config.BrokerConfigDef;
import io.tidelog.config.Setting;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Lists the settings with the places where they take effect, and the codes of startup errors. */
final class Names {
  private Names() {}

  static SortedSet<String> all() {
    SortedSet<String> lines = new TreeSet<>();
    for (Setting setting : BrokerConfigDef.all()) {
      if (setting.effect() == Setting.Effect.NONE) {
        continue;
      }
      lines.add("setting " + setting.name());
      if (setting.effect() != Setting.Effect.CLUSTER) {
        lines.add("setting " + setting.name() + " works on a single node");
      }
      if (setting.effect() == Setting.Effect.DYNAMIC) {
        lines.add("setting " + setting.name() + " can be altered");
      }
      if (setting.topicConfig() != null) {
        lines.add("topic config " + setting.topicConfig());
      }
    }
    Stream.of(StartupError.values()).forEach(error -> lines.add("startup error " + error.code()));
    return lines;
  }
}
