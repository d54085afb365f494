package io.tidelog.tiered.inspect;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.scan.DamagedStretch;
import io.tidelog.storage.scan.LogPart;
import io.tidelog.storage.segment.SegmentInspector;
import io.tidelog.storage.segment.SegmentInspector.Item;
import io.tidelog.storage.text.Escape;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.tiered.layout.Manifest;
import io.tidelog.tiered.layout.SegmentKey;
import io.tidelog.tiered.layout.TidelogRemoteStorageManager;
import io.tidelog.tiered.metadata.RemoteSegment;
import io.tidelog.tiered.read.RemoteFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager.IndexType;

/**
 * Checks the objects of finished segments.
 *
 * @param objects the size of each object of a built-in store, by key
 */
record SegmentCheck(RemoteStorageManager manager, Map<String, Long> objects, boolean isDeep) {
  private static final int PIECE_BYTES = 1 << 20;

  /** Anybody who may write to the bucket chooses keys. */
  static Path pathOf(String key) {
    return Path.of(Escape.ofData(key).replaceAll("[^\\x20-\\x7e]", "?"));
  }

  Path pathOf(RemoteSegment segment) {
    return pathOf(keyOf(segment).log());
  }

  private SegmentKey keyOf(RemoteSegment segment) {
    return manager instanceof TidelogRemoteStorageManager builtIn
        ? builtIn.keyOf(segment.toKafka())
        : SegmentKey.of(segment.toKafka());
  }

  List<Finding> of(RemoteSegment segment) {
    List<Finding> findings = new ArrayList<>();
    try {
      OptionalLong crc = OptionalLong.empty();
      if (manager instanceof TidelogRemoteStorageManager builtIn) {
        crc = checkObjects(builtIn, segment, findings);
      } else if (!isDeep) {
        IndexFile.download(manager, segment, IndexType.LEADER_EPOCH).close();
      }
      if (isDeep && findings.isEmpty()) {
        checkBatches(segment, crc, findings);
        for (IndexType type : IndexType.values()) {
          IndexFile.download(manager, segment, type).close();
        }
      }
    } catch (IOException e) {
      findings.add(
          finding(
              FindingKind.REMOTE_UNREADABLE,
              keyOf(segment).log(),
              segment,
              e.getMessage(),
              "a readable segment"));
    }
    return findings;
  }

  /** Returns the CRC of the whole log, if the manifest has one. */
  private OptionalLong checkObjects(
      TidelogRemoteStorageManager builtIn, RemoteSegment segment, List<Finding> findings)
      throws IOException {
    SegmentKey key = keyOf(segment);
    for (String name : List.of(key.log(), key.indexes(), key.manifest())) {
      if (!objects.containsKey(name)) {
        findings.add(
            finding(FindingKind.REMOTE_OBJECT_MISSING, name, segment, "no such object", "one"));
      }
    }
    if (!findings.isEmpty()) {
      return OptionalLong.empty();
    }
    Manifest manifest = builtIn.manifest(key);
    long logBytes = objects.get(key.log());
    long indexesBytes = objects.get(key.indexes());
    if (!manifest.segment().remoteLogSegmentId().id().equals(segment.id())
        || manifest.logBytes() != segment.sizeBytes()) {
      findings.add(corrupt(key.manifest(), segment, "another segment", segment.toString()));
    } else if (logBytes != manifest.storedLogBytes()) {
      findings.add(
          corrupt(key.log(), segment, logBytes + " bytes", "" + manifest.storedLogBytes()));
    } else if (indexesBytes < manifest.indexesBytes()) {
      findings.add(
          corrupt(key.indexes(), segment, indexesBytes + " bytes", "" + manifest.indexesBytes()));
    }
    return manifest.logCrc();
  }

  private void checkBatches(RemoteSegment segment, OptionalLong crc, List<Finding> findings)
      throws IOException {
    List<DamagedStretch> corrupt = new ArrayList<>();
    CRC32C actual = new CRC32C();
    ByteBuffer piece = ByteBuffer.allocate(Math.min(PIECE_BYTES, segment.sizeBytes()));
    try (DiskFile log = RemoteFile.of(manager, segment.toKafka())) {
      SegmentInspector batches =
          new SegmentInspector(
              log,
              new LogPart(0, segment.sizeBytes(), segment.startOffset(), segment.endOffset() + 1),
              null);
      long summed = 0;
      for (Item item = batches.nextBatch(corrupt::add);
          item != null;
          item = batches.nextBatch(corrupt::add)) {
        // While these bytes are still in memory, so that the object is downloaded once.
        while (summed < item.end() && log.read(piece.clear(), summed) > 0) {
          summed += piece.position();
          actual.update(piece.flip());
        }
      }
    }
    String key = keyOf(segment).log();
    for (DamagedStretch range : corrupt) {
      LogPart part = range.part();
      findings.add(
          new Finding(
              FindingKind.REMOTE_OBJECT_CORRUPT,
              pathOf(key),
              part.from(),
              Optional.of(new OffsetRange(part.firstOffset(), part.endOffset()))
                  .filter(lost -> lost.start() < lost.end()),
              range.finding(),
              "a valid batch"));
    }
    // A batch's own CRC covers neither its offset nor its leader epoch.
    if (corrupt.isEmpty() && crc.isPresent() && crc.getAsLong() != actual.getValue()) {
      findings.add(
          corrupt(
              key,
              segment,
              "CRC 0x%08x".formatted(actual.getValue()),
              "0x%08x, as in its manifest".formatted(crc.getAsLong())));
    }
  }

  private static Finding corrupt(String key, RemoteSegment segment, String found, String expected) {
    return finding(FindingKind.REMOTE_OBJECT_CORRUPT, key, segment, found, expected);
  }

  private static Finding finding(
      FindingKind kind, String key, RemoteSegment segment, String found, String expected) {
    OffsetRange offsets = new OffsetRange(segment.startOffset(), segment.endOffset() + 1);
    return new Finding(kind, pathOf(key), 0, Optional.of(offsets), found, expected);
  }
}
