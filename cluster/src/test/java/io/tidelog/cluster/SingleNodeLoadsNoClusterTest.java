package io.tidelog.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SingleNodeLoadsNoClusterTest {
  @TempDir Path directory;

  /** Loads the whole class path again, and records the names. */
  private static final class RecordingLoader extends URLClassLoader {
    final Set<String> names = ConcurrentHashMap.newKeySet();

    RecordingLoader() throws IOException {
      super(new URL[0], ClassLoader.getPlatformClassLoader());
      for (String entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
        addURL(Path.of(entry).toUri().toURL());
      }
    }

    @Override
    protected Class<?> findClass(String name) throws ClassNotFoundException {
      names.add(name);
      return super.findClass(name);
    }

    AutoCloseable start(Map<String, String> values) throws ReflectiveOperationException {
      Class<?> settings = loadClass("io.tidelog.broker.BrokerSettings");
      return (AutoCloseable)
          loadClass("io.tidelog.broker.Broker")
              .getMethod("start", settings)
              .invoke(null, settings.getMethod("of", Map.class).invoke(null, values));
    }
  }

  private static boolean isOfCluster(String name) {
    return name.startsWith("io.tidelog.cluster.")
        || name.contains("RaftClient")
        || name.endsWith(".QuorumController");
  }

  @Test
  void kafkas_settings_for_one_node_load_no_class_of_this_module_and_no_raft_client()
      throws Exception {
    Map<String, String> settings = new TestCluster(directory, 1, Map.of()).settingsOf(1);
    settings.remove("tidelog.cluster.enable");
    try (RecordingLoader loader = new RecordingLoader()) {
      loader.start(settings).close();

      assertThat(loader.names)
          .contains("io.tidelog.controller.Controller")
          .noneMatch(SingleNodeLoadsNoClusterTest::isOfCluster);

      // The same loader does find the module when it is asked for.
      settings.put("tidelog.cluster.enable", "true");
      settings.put("cluster.id", "another");
      assertThatThrownBy(() -> loader.start(settings))
          .rootCause()
          .hasMessageContaining("cluster.id=another");
      assertThat(loader.names).anyMatch(SingleNodeLoadsNoClusterTest::isOfCluster);
    }
  }
}
