package io.tidelog.storage.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;

import io.tidelog.storage.checkpoint.MetaProperties.ZooKeeperIdentity;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Version 0 of meta.properties, which brokers in ZooKeeper mode write. */
class ZooKeeperMetaPropertiesTest {
  private static Optional<ZooKeeperIdentity> read(String text) throws IOException {
    return MetaProperties.readZooKeeperIdentity(
        OneFile.of(MetaProperties.FILE_NAME, OneFile.bytes(text)), OneFile.FOLDER);
  }

  @Test
  void a_version_0_file_is_recognized_with_or_without_a_cluster_id() throws IOException {
    assertThat(read("#\n#Mon Nov 30\ncluster.id=abc\nversion=0\nbroker.id=1001\n"))
        .contains(new ZooKeeperIdentity(1001, Optional.of("abc")));
    assertThat(read("version=0\nbroker.id=0\n"))
        .contains(new ZooKeeperIdentity(0, Optional.empty()));
  }

  @Test
  void a_kraft_file_or_a_corrupt_file_is_not_recognized() throws IOException {
    for (String text :
        List.of(
            "version=1\ncluster.id=abc\nnode.id=0\n",
            "version=0\ncluster.id=abc\nnode.id=0\n",
            "version=0\nbroker.id=x\n",
            "broker.id=1\n",
            "")) {
      assertThat(read(text)).as(text).isEmpty();
    }
  }

  @Test
  void a_directory_without_the_file_is_not_recognized() throws IOException {
    assertThat(
            MetaProperties.readZooKeeperIdentity(OneFile.of("other", new byte[0]), OneFile.FOLDER))
        .isEmpty();
  }
}
