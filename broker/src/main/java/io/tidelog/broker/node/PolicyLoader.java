package io.tidelog.broker.node;

import io.tidelog.broker.InvalidSettingException;
import io.tidelog.controller.Policies;
import java.util.HashMap;
import java.util.Optional;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.server.policy.AlterConfigPolicy;
import org.apache.kafka.server.policy.CreateTopicPolicy;
import org.slf4j.LoggerFactory;

/** Creates the policies that the settings name, and adds them to the parts. */
record PolicyLoader(NodeSettings settings, Parts parts) {
  /** Throws {@link InvalidSettingException} if a policy is missing or rejects its settings. */
  Policies load() {
    return new Policies(
        load("create.topic.policy.class.name", CreateTopicPolicy.class),
        load("alter.config.policy.class.name", AlterConfigPolicy.class));
  }

  private <T extends Configurable> Optional<T> load(String setting, Class<T> type) {
    String className = settings.explicit().getOrDefault(setting, "");
    if (className.isEmpty()) {
      return Optional.empty();
    }
    try {
      Class<? extends T> found = Utils.loadClass(className, type);
      if (settings.cluster() != null && !settings.cluster().isController()) {
        LoggerFactory.getLogger(PolicyLoader.class)
            .warn("{} has no effect on a broker. Set it on every controller.", setting);
        return Optional.empty();
      }
      T policy = found.getConstructor().newInstance();
      parts.add(() -> Utils.closeQuietly((AutoCloseable) policy, className));
      policy.configure(new HashMap<>(settings.explicit()));
      return Optional.of(policy);
    } catch (ClassNotFoundException e) {
      throw InvalidSetting.of(
          setting,
          className,
          "the class is not on the class path; put its jar in libs/ or in CLASSPATH");
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      throw InvalidSetting.of(
          setting,
          className,
          "expected a class that implements Kafka's %s and accepts the settings, but got %s"
              .formatted(type.getSimpleName(), e.getCause() == null ? e : e.getCause()));
    }
  }
}
