package io.tidelog.tiered.layout;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.testkit.SimDisk;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.common.config.types.Password;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.junit.jupiter.api.Test;

class StorageManagersTest {
  private static final String CLASS_NAME = "remote.log.storage.manager.class.name";

  /** Reports its settings and its class loaders through the exception of a deletion. */
  public static final class Plugin implements RemoteStorageManager {
    private Map<String, ?> settings;

    @Override
    public void configure(Map<String, ?> given) {
      settings = new TreeMap<>(given);
    }

    @Override
    public void deleteLogSegmentData(RemoteLogSegmentMetadata segment)
        throws RemoteStorageException {
      throw new RemoteStorageException(
          settings
              + " "
              + getClass().getClassLoader().getClass().getSimpleName()
              + " "
              + Thread.currentThread().getContextClassLoader().getClass().getSimpleName());
    }

    @Override
    public Optional<RemoteLogSegmentMetadata.CustomMetadata> copyLogSegmentData(
        RemoteLogSegmentMetadata segment, LogSegmentData data) {
      return Optional.empty();
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start) {
      return InputStream.nullInputStream();
    }

    @Override
    public InputStream fetchLogSegment(RemoteLogSegmentMetadata segment, int start, int end) {
      return InputStream.nullInputStream();
    }

    @Override
    public InputStream fetchIndex(RemoteLogSegmentMetadata segment, IndexType type) {
      return InputStream.nullInputStream();
    }

    @Override
    public void close() {}
  }

  private static RemoteStorageManager open(Map<String, ?> settings) {
    return StorageManagers.open(settings, new SimDisk(1));
  }

  @Test
  void a_plugin_runs_on_its_own_class_path_with_only_its_own_settings() throws Exception {
    Path classes =
        Path.of(Plugin.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    RemoteStorageManager manager =
        open(
            Map.ofEntries(
                Map.entry(CLASS_NAME, Plugin.class.getName()),
                Map.entry("remote.log.storage.manager.class.path", classes.toString()),
                Map.entry("node.id", 4),
                Map.entry("rsm.config.key", new Password("secret")),
                Map.entry("log.dirs", "/data")));

    assertThatThrownBy(() -> manager.deleteLogSegmentData(null))
        .hasMessage("{broker.id=4, key=secret} ChildFirstClassLoader ChildFirstClassLoader");
    assertThat(StorageManagers.storeOf(manager)).isEmpty();
  }

  @Test
  void the_settings_that_kafka_has_for_our_plugin_select_the_built_in_store() {
    String name = "io.tidelog.tiered.layout.TidelogRemoteStorageManager";
    RemoteStorageManager manager =
        open(Map.of(CLASS_NAME, name, "rsm.config.location", "file:///bucket"));

    assertThat(StorageManagers.storeOf(manager).orElseThrow().location())
        .isEqualTo("file:///bucket");
  }

  @Test
  void a_class_that_is_missing_or_no_plugin_is_named() {
    for (String name : new String[] {"no.such.Plugin", "java.lang.String"}) {
      assertThatThrownBy(() -> open(Map.of(CLASS_NAME, name)))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContainingAll(name, CLASS_NAME);
    }
    assertThatThrownBy(() -> open(Map.of())).hasMessageContaining("tidelog.remote.location");
  }
}
