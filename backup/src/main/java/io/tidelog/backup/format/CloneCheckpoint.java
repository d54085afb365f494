package io.tidelog.backup.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.disk.Disk;
import io.tidelog.storage.checkpoint.MetaProperties;
import io.tidelog.storage.checkpoint.StateFile;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.utils.Utils;

/**
 * The file from which the next round of a clone continues. <b>The directory's logs durably have
 * every run that it lists.</b>
 *
 * <pre>
 * bytes  field
 * 4      CRC-32C of the rest
 * 4      version, 1
 * 8      fingerprint of the directory's files when the round ended
 * 4      count of the first round's ACLs; each follows as 4 bytes of length, and UTF-8
 * rest   a point, without committed offsets
 * </pre>
 */
public final class CloneCheckpoint {
  /** Of a directory without the file. */
  public static final CloneCheckpoint NONE = new CloneCheckpoint(Optional.empty(), 0, Set.of());

  private static final int VERSION = 1;

  private final Optional<Point> point;
  private final long fingerprint;
  private final Set<String> firstAcls;
  private final Map<LogId, LogCopy> logs = new HashMap<>();

  private CloneCheckpoint(Optional<Point> point, long fingerprint, Set<String> firstAcls) {
    this.point = point;
    this.fingerprint = fingerprint;
    this.firstAcls = firstAcls;
    point.ifPresent(one -> one.logs().forEach(log -> logs.put(log.id(), log)));
  }

  /** The checkpoint after this one, of a directory that has these parts of a point's logs. */
  public CloneCheckpoint next(Point of, List<LogCopy> held, Set<String> acls, long ofFiles) {
    ClientView view = of.client().orElseThrow();
    Point part =
        new Point(
            of.number(),
            of.timeMs(),
            of.firstOwn(),
            of.lastPurge(),
            of.origin(),
            List.of(),
            of.metadata(),
            null,
            0,
            held,
            Set.of(),
            Map.of(),
            Optional.of(
                new ClientView(view.scope(), List.of(), List.of(), List.of(), view.producers())));
    return new CloneCheckpoint(Optional.of(part), ofFiles, point.isEmpty() ? acls : firstAcls);
  }

  /** A backup can continue it, and nothing can restore it. */
  public Optional<Point> point() {
    return point;
  }

  /** It counts only while the directory has its identity. */
  public long fingerprint() {
    return fingerprint;
  }

  public Set<String> firstAcls() {
    return firstAcls;
  }

  /** How many of a copy's first runs the directory has. */
  public int heldRunsOf(LogCopy copy) {
    LogCopy held = logs.get(copy.id());
    if (held == null || copy.start() < held.start()) {
      return 0;
    }
    Set<Run> runs = new HashSet<>(held.runs());
    return (int) copy.runs().stream().takeWhile(runs::contains).count();
  }

  private static StateFile fileIn(Disk disk, Path directory) {
    return new StateFile(
        disk, directory.resolve(MetaProperties.CLONE_FILE_NAME), PointFormat.MAX_BYTES);
  }

  public void write(Disk disk, Path directory) throws IOException {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    DataOutputStream out = new DataOutputStream(bytes);
    out.writeInt(0);
    out.writeInt(VERSION);
    out.writeLong(fingerprint);
    out.writeInt(firstAcls.size());
    for (String acl : firstAcls) {
      byte[] text = acl.getBytes(UTF_8);
      out.writeInt(text.length);
      out.write(text);
    }
    out.write(PointFormat.encode(point.orElseThrow()));
    ByteBuffer all = ByteBuffer.wrap(bytes.toByteArray());
    fileIn(disk, directory).replace(all.putInt(0, Run.crcOf(all.duplicate().position(4))));
  }

  /** Throws an IllegalArgumentException if the file is corrupt, or of a later version. */
  public static CloneCheckpoint read(Disk disk, Path directory) throws IOException {
    StateFile file = fileIn(disk, directory);
    if (!file.exists()) {
      return NONE;
    }
    ByteBuffer all = file.read();
    if (all.remaining() < 8 || all.getInt() != Run.crcOf(all) || all.getInt() != VERSION) {
      throw new IllegalArgumentException(
          file.path()
              + " is corrupt, or a later version of Tidelog wrote it. Clone into a new or empty directory.");
    }
    DataInputStream in = new DataInputStream(new ByteArrayInputStream(Utils.toArray(all)));
    long fingerprint = in.readLong();
    Set<String> acls = new TreeSet<>();
    for (int left = in.readInt(); left > 0; left--) {
      acls.add(new String(in.readNBytes(in.readInt()), UTF_8));
    }
    return new CloneCheckpoint(
        Optional.of(PointFormat.decode(in.readAllBytes())), fingerprint, acls);
  }
}
