package io.tidelog.tiered.layout;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.luben.zstd.Zstd;
import io.tidelog.objectstore.Content;
import io.tidelog.objectstore.StoredObject;
import io.tidelog.storage.segment.AbortedTransaction;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata.CustomMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadataUpdate;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentState;
import org.apache.kafka.server.log.remote.storage.RemoteResourceNotFoundException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageException;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class LayoutTest {
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final String STEM =
      "a-b.c-AAAAAAAAAAEAAAAAAAAAAg/3/00000000000000000100-AAAAAAAAAAkAAAAAAAAAAA";

  private final StoredSegments store = new StoredSegments();
  private final TidelogRemoteStorageManager manager = store.newManager();
  private final SegmentKey key = new SegmentKey(STEM);
  private RemoteLogSegmentMetadata segment;

  @BeforeEach
  void upload() throws Exception {
    segment = store.upload(100, 8, 25, new AbortedTransaction(1, 100, 103, 104));
  }

  private static byte[] all(InputStream in) throws IOException {
    try (in) {
      return in.readAllBytes();
    }
  }

  private void changeManifest(Consumer<ObjectNode> change) throws IOException {
    ObjectNode manifest = (ObjectNode) JSON.readTree(store.bytesOf(key.manifest()));
    change.accept(manifest);
    store.put(key.manifest(), Content.of(JSON.writeValueAsBytes(manifest)));
  }

  @Test
  void the_manifests_checksum_needs_no_read_of_its_own() throws Exception {
    store.localDisk.countOnly(file -> true);
    RemoteLogSegmentMetadata large = store.upload(200, 8, 100_000);

    long bytes = large.segmentSizeInBytes();
    assertThat(store.localDisk.take().readBytes()).isBetween(bytes, bytes + bytes / 10);
    CRC32C stored = new CRC32C();
    stored.update(store.bytesOf(SegmentKey.of(large).log()));
    assertThat(manager.manifest(SegmentKey.of(large)).logCrc()).hasValue(stored.getValue());
  }

  @Test
  void a_segment_is_three_objects_with_the_names_and_fields_of_aivens_plugin() throws Exception {
    assertThat(store.list("", "", 9))
        .extracting(StoredObject::key)
        .containsExactly(STEM + ".indexes", STEM + ".log", STEM + ".rsm-manifest");
    changeManifest(json -> json.withObject("/remoteLogSegmentMetadata").remove("crc32c"));
    assertThat(JSON.readTree(store.bytesOf(key.manifest())))
        .isEqualTo(
            JSON.readTree(
                """
                {"version": "1", "compression": false,
                 "chunkIndex": {"type": "fixed", "originalChunkSize": 4194304,
                   "originalFileSize": 800, "transformedChunkSize": 4194304,
                   "finalTransformedChunkSize": 800},
                 "segmentIndexes": {"offset": {"position": 0, "size": 16},
                   "timestamp": {"position": 16, "size": 24},
                   "producerSnapshot": {"position": 40, "size": 3},
                   "leaderEpoch": {"position": 43, "size": 2},
                   "transaction": {"position": 45, "size": 34}},
                 "remoteLogSegmentMetadata": {
                   "remoteLogSegmentId": {"id": "AAAAAAAAAAkAAAAAAAAAAA",
                     "topicIdPartition": {"topicId": "AAAAAAAAAAEAAAAAAAAAAg",
                       "topicPartition": {"topic": "a-b.c", "partition": 3}}},
                   "startOffset": 100, "endOffset": 115, "maxTimestampMs": 1150, "brokerId": 1,
                   "eventTimestampMs": 1000, "segmentLeaderEpochs": {"7": 100}}}\
                """));
    assertThat(all(manager.fetchIndex(segment, IndexType.LEADER_EPOCH))).containsExactly(4, 5);
  }

  @Test
  void the_key_and_the_manifest_give_back_the_segment() throws Exception {
    assertThat(manager.manifest(key).segment()).isEqualTo(segment);
    assertThat(SegmentKey.parse(key.log()))
        .contains(new SegmentKey.Parsed(segment.remoteLogSegmentId(), 100, ".log"));
    assertThat(SegmentKey.parse("_tidelog/owner/1")).isEmpty();
  }

  @Test
  void deletion_removes_all_objects_also_of_an_unfinished_upload() throws Exception {
    store.delete(key.manifest());
    manager.deleteLogSegmentData(segment);

    assertThat(store.list("", "", 9)).isEmpty();
  }

  @Test
  void a_corrupt_index_fails_but_the_others_are_served() throws Exception {
    store.flip(key.indexes(), 50, 1);

    assertThatThrownBy(() -> all(manager.fetchIndex(segment, IndexType.TRANSACTION)))
        .hasMessageContainingAll("TRANSACTION", STEM, "CRC");
    assertThat(all(manager.fetchIndex(segment, IndexType.OFFSET))).hasSize(16);
  }

  @Test
  void only_a_segment_without_aborts_says_that_its_transaction_index_does_not_exist()
      throws Exception {
    RemoteLogSegmentMetadata without = store.upload(200, 1, 1);
    assertThatThrownBy(() -> manager.fetchIndex(without, IndexType.TRANSACTION))
        .isInstanceOf(RemoteResourceNotFoundException.class);

    store.delete(key.indexes());
    assertTransactionIndexFails("does not exist");
    changeManifest(json -> json.withObject("/segmentIndexes").putNull("transaction"));
    assertTransactionIndexFails("is corrupt");
    store.put(key.manifest(), Content.of(new byte[] {'{'}));
    assertTransactionIndexFails("not JSON");
    store.delete(key.manifest());
    assertTransactionIndexFails("does not exist");
  }

  private void assertTransactionIndexFails(String message) {
    assertThatThrownBy(() -> store.newManager().fetchIndex(segment, IndexType.TRANSACTION))
        .isExactlyInstanceOf(RemoteStorageException.class)
        .hasMessageContainingAll(STEM, message);
  }

  @Test
  void an_encrypted_segment_is_rejected() throws Exception {
    changeManifest(json -> json.putObject("encryption").put("aad", "AA=="));

    assertThatThrownBy(() -> manager.fetchLogSegment(segment, 0)).hasMessageContaining("encrypted");
  }

  @Test
  void any_range_is_read_from_compressed_chunks() throws Exception {
    byte[] log = store.bytesOf(key.log());
    ByteArrayOutputStream frames = new ByteArrayOutputStream();
    ByteBuffer sizes = ByteBuffer.allocate(17).putInt(3).putInt(10).put((byte) 2);
    for (int at = 0; at < log.length; at += 300) {
      byte[] frame = Zstd.compress(Arrays.copyOfRange(log, at, Math.min(at + 300, log.length)));
      frames.write(frame);
      if (at < 600) {
        sizes.putShort((short) (frame.length - 10));
      } else {
        sizes.putInt(frame.length);
      }
    }
    store.put(key.log(), Content.of(frames.toByteArray()));
    changeManifest(json ->
        json.put("compression", true)
            .putObject("chunkIndex")
            .put("type", "variable")
            .put("originalChunkSize", 300)
            .put("originalFileSize", 800)
            .put(
                "transformedChunks",
                Base64.getEncoder().encodeToString(Zstd.compress(sizes.array()))));

    assertThat(manager.manifest(key).storedLogBytes()).isEqualTo(frames.size());
    for (int[] range : new int[][] {{0, 799}, {299, 300}, {300, 599}, {650, 5000}}) {
      assertThat(all(manager.fetchLogSegment(segment, range[0], range[1])))
          .isEqualTo(Arrays.copyOfRange(log, range[0], Math.min(range[1] + 1, 800)));
    }
  }

  @Test
  void the_custom_metadata_of_aivens_plugin_moves_the_keys() {
    assertThat(stemWith("\3\0\1\7\1\10\10prefix/\2\4\4x/y")).isEqualTo("x/y");
    assertThat(stemWith("\1\1\5\5old-")).isEqualTo("old-" + STEM);
    assertThat(stemWith("of another plugin")).isEqualTo(STEM);
  }

  private String stemWith(String fields) {
    Optional<CustomMetadata> custom = Optional.of(new CustomMetadata(fields.getBytes(UTF_8)));
    RemoteLogSegmentMetadataUpdate finished =
        new RemoteLogSegmentMetadataUpdate(
            segment.remoteLogSegmentId(),
            0,
            custom,
            RemoteLogSegmentState.COPY_SEGMENT_FINISHED,
            1);
    return manager.keyOf(segment.createWithUpdates(finished)).stem();
  }
}
