package io.tidelog.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.Closeable;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LockAcrossClassLoadersTest {
  @TempDir Path root;

  @Test
  void a_rejected_attempt_from_another_class_loader_keeps_other_processes_out() throws Exception {
    Path file = root.resolve(".lock");
    URL[] classes = {NioDisk.class.getProtectionDomain().getCodeSource().getLocation()};
    try (URLClassLoader other = new URLClassLoader(classes, ClassLoader.getPlatformClassLoader())) {
      DiskLock held = new NioDisk().lock(file);
      assertThatThrownBy(() -> lock(other, file)).cause().hasMessageContaining("is locked");
      assertThat(ChildProcess.run("lock", file, Map.of())).startsWith("DiskLockedException");
      lock(other, root.resolve("another.lock")).close();
      held.close();
      lock(other, file).close();
      assertThat(ChildProcess.run("lock", file, Map.of())).isEqualTo("ok");
    }
  }

  private static Closeable lock(ClassLoader loader, Path file) throws Exception {
    Class<?> type = loader.loadClass(NioDisk.class.getName());
    Object disk = type.getConstructor().newInstance();
    return (Closeable) type.getMethod("lock", Path.class).invoke(disk, file);
  }
}
