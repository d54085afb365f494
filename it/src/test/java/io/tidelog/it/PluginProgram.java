package io.tidelog.it;

import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.server.log.remote.storage.LogSegmentData;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentId;
import org.apache.kafka.server.log.remote.storage.RemoteLogSegmentMetadata;
import org.apache.kafka.server.log.remote.storage.RemoteStorageManager;

/** Uploads a file through the plugin for Kafka, and prints what the plugin reads back. */
final class PluginProgram {
  private PluginProgram() {}

  /** The arguments are the file, and the plugin's settings as NAME=VALUE. */
  public static void main(String[] args) throws Exception {
    Path file = Path.of(args[0]);
    Map<String, String> settings = new HashMap<>();
    for (int i = 1; i < args.length; i++) {
      String[] setting = args[i].split("=", 2);
      settings.put(setting[0], setting[1]);
    }
    RemoteLogSegmentId id =
        RemoteLogSegmentId.generateNew(new TopicIdPartition(Uuid.randomUuid(), 0, "t"));
    RemoteLogSegmentMetadata segment =
        new RemoteLogSegmentMetadata(id, 0, 0, 0, 1, 0, (int) Files.size(file), Map.of(0, 0L));
    try (RemoteStorageManager plugin =
        Class.forName("io.tidelog.tiered.layout.TidelogRemoteStorageManager")
            .asSubclass(RemoteStorageManager.class)
            .getConstructor()
            .newInstance()) {
      plugin.configure(settings);
      plugin.copyLogSegmentData(
          segment,
          new LogSegmentData(file, file, file, Optional.empty(), file, ByteBuffer.allocate(0)));
      try (InputStream in = plugin.fetchLogSegment(segment, 0)) {
        System.out.println(new String(in.readAllBytes(), StandardCharsets.UTF_8));
      }
      plugin.deleteLogSegmentData(segment);
    }
  }
}
