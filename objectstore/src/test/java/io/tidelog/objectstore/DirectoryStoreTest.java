package io.tidelog.objectstore;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.testkit.CrashSweep;
import io.tidelog.testkit.SimDisk;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryStoreTest extends ObjectStoreContract {
  private static final Path ROOT = Path.of("/mount/bucket");

  @TempDir Path directory;

  @Override
  ObjectStore store() {
    return new DirectoryStore(new NioDisk(), directory.resolve("bucket"));
  }

  @Test
  void a_listing_is_in_the_order_of_whole_keys() throws IOException {
    List<String> keys = List.of("a-1/x", "a.b", "a/x", "a/y", "a0");
    for (String key : keys) {
      store().put(key, text(key));
    }

    assertThat(listAll("")).isEqualTo(keys);
  }

  @Test
  void a_full_listing_reads_a_large_directory_only_twice() throws IOException {
    SimDisk disk = new SimDisk(1);
    disk.createDirectories(ROOT);
    for (int i = 0; i < 3500; i++) {
      disk.create(ROOT.resolve("object-" + i)).close();
    }
    AtomicInteger reads = new AtomicInteger();
    Disk counted =
        (Disk)
            Proxy.newProxyInstance(
                Disk.class.getClassLoader(),
                new Class<?>[] {Disk.class},
                (proxy, method, arguments) -> {
                  if (method.getName().equals("list")) {
                    reads.incrementAndGet();
                  }
                  return method.invoke(disk, arguments);
                });

    assertThat(new DirectoryStore(counted, ROOT).listAll("")).hasSize(3500);
    assertThat(reads).hasValue(2);
  }

  @Test
  void a_file_in_place_of_the_directory_is_named() throws IOException {
    Files.writeString(directory.resolve("bucket"), "");

    assertThatThrownBy(store()::check).hasMessageContaining("directory file://" + directory);
  }

  @Test
  void after_a_power_cut_an_object_is_whole_or_absent_and_deleting_it_leaves_nothing()
      throws Exception {
    CrashSweep.<String>of(
            (disk, acknowledge) -> {
              ObjectStore store = new DirectoryStore(disk, ROOT);
              store.put("t/0/a", text("contents"));
              acknowledge.accept("t/0/a");
              store.put("t/1/b", text("contents"));
              acknowledge.accept("t/1/b");
            })
        .afterEachCut((disk, acknowledged) -> {
          ObjectStore store = new DirectoryStore(disk, ROOT);
          store.check();
          List<String> keys = store.list("", "", 9).stream().map(StoredObject::key).toList();
          assertThat(keys).containsAll(acknowledged);
          for (String key : keys) {
            assertThat(read(store, key, 0, 100)).isEqualTo("contents");
          }
          store.delete("t/0/a");
          store.delete("t/1/b");
          assertThat(disk.list(ROOT)).isEmpty();
        });
  }
}
