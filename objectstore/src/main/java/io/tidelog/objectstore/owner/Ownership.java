package io.tidelog.objectstore.owner;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tidelog.disk.Disk;
import io.tidelog.metadata.NodeIdentity;
import io.tidelog.storage.checkpoint.InodeFile;
import io.tidelog.storage.checkpoint.StateFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicIdPartition;

/**
 * The rule of ownership for one location, and its files in a node's data directories. A node may
 * write if none of these holds:
 *
 * <ol>
 *   <li>Its files are a copy. An identity file records its own inode, which a copy does not keep.
 *   <li>The last claim names none of its cluster's directories.
 *   <li>Another process with its node id has made a claim that its files do not know. That finds
 *       the snapshot of a whole disk, once the original has written again.
 * </ol>
 *
 * An operator's {@link #takeOver} overrides them, unless the location gets another claim first. The
 * node finishes a take-over before it writes: it starts leader epochs above those in the store.
 *
 * <p>If a copy loses both a tiered partition and {@code __remote_log_metadata} before its take-over
 * has finished, that partition continues after the original's remote segments.
 */
public final class Ownership {
  /** Is in the message of each rejection. */
  public static final String REJECTED = "belongs to another node or cluster";

  private static final int MAX_BYTES = 256;

  /** What a location is for. */
  public enum Use {
    BACKUP("backup", "restored-from"),
    TIER("remote", "remote-taken-from");

    private final String checkpoint;
    private final String identity;
    private final String takenFrom;
    private final String unfinished;

    Use(String prefix, String takenFrom) {
      this.checkpoint = prefix + "-checkpoint";
      this.identity = prefix + "-identity";
      this.takenFrom = takenFrom;
      this.unfinished = prefix + "-take-over";
    }
  }

  private final Use use;
  private final String location;
  private final Disk disk;
  private final List<Path> directories;

  /** Counts while the location has no checkpoint. */
  private volatile Progress assumed = Progress.UNKNOWN;

  /** Empty for a tool, which cannot start leader epochs. */
  private volatile Optional<NewEpochs> epochs = Optional.empty();

  public Ownership(Use use, String location, Disk disk, Collection<Path> directories) {
    this.use = use;
    this.location = location;
    this.disk = disk;
    this.directories = List.copyOf(directories);
  }

  /**
   * At startup. Directories that are new to the location count as originals from now on. But it may
   * be the original's under another name, so they know none of its claims. Only the original of a
   * backup may find its own points without a checkpoint.
   */
  public void begin() {
    boolean isNew = progress().isEmpty();
    boolean knowsNoClaim = isNew && (use == Use.TIER || hasOtherInodes());
    // A mistyped location must not replace the checkpoint of the right one.
    boolean keepsCheckpoint = knowsNoClaim && !hasOtherInodes() && hasCheckpoint();
    if (!isCopy()) {
      for (Path directory : directories) {
        try {
          if (!identityIn(directory).isOriginal().orElse(false)) {
            identityIn(directory).write();
          }
        } catch (IOException full) {
          // The next startup tries again, and the claims still find most copies.
        }
      }
    }
    if (keepsCheckpoint) {
      assumed = new Progress(0, 0);
    } else if (isNew) {
      save(knowsNoClaim ? new Progress(0, 0) : Progress.UNKNOWN);
    }
  }

  /** At the startup of a broker, before it serves. It does not wait for the store. */
  public void startEpochsWith(NewEpochs ofBroker) {
    epochs = Optional.of(ofBroker);
    if (isCopy() || isTakingOver()) {
      ofBroker.tryToStart();
    }
  }

  private boolean hasCheckpoint() {
    return directories.stream().anyMatch(one -> fileIn(one, use.checkpoint).exists());
  }

  private InodeFile identityIn(Path directory) {
    return new InodeFile(disk, directory.resolve(use.identity), false);
  }

  public boolean isCopy() {
    return hasOtherInodes() && progress().isPresent();
  }

  private boolean hasOtherInodes() {
    return InodeFile.areCopies(directories.stream().map(this::identityIn).toList());
  }

  /**
   * Throws unless this node may write.
   *
   * @param last the location's; null if it has none
   * @param own what this node would write
   * @param node this one; with a replaced disk, it cannot know the claims of its id
   * @param hasFollowed whether this process has already continued from an earlier claim
   */
  public void require(Claim last, Claim own, NodeIdentity node, boolean hasFollowed)
      throws IOException {
    if (isCopy()) {
      epochs.ifPresent(NewEpochs::tryToStart);
      throw rejected("this node runs on a copy of the owner's files", last);
    }
    if (last == null || isTakenFrom(last)) {
      return;
    }
    if (!last.hasOwnerOf(own)) {
      throw rejected("this node is restored, empty or of another cluster", last);
    }
    boolean isUnknown =
        !last.isStopped()
            && last.number() > known().begun()
            && node.directoryIds().values().stream()
                .anyMatch(id -> last.directories().contains(id.toString()));
    if (last.nodeId() == own.nodeId()
        && !last.process().equals(own.process())
        && (hasFollowed || isUnknown)) {
      epochs.ifPresent(NewEpochs::tryToStart);
      throw rejected("a second node with these data directories has written to it", last);
    }
  }

  /** Whether a claim is this node's or its cluster's, and not one that it has taken over. */
  public boolean isOwn(Claim last, Claim own, NodeIdentity node) {
    try {
      require(last, own, node, false);
      return !isTakenFrom(last);
    } catch (IOException rejected) {
      return false;
    }
  }

  private IOException rejected(String reason, Claim last) {
    return new IOException(
        "%s %s: %s%s. Use another location. If this node replaces the owner, run `tidelog take-over` on it."
            .formatted(location, REJECTED, reason, last == null ? "" : "; " + last.describe()));
  }

  /** Whether an operator has let this node continue after a claim. */
  private boolean isTakenFrom(Claim last) throws IOException {
    for (Path directory : directories) {
      StateFile mark = fileIn(directory, use.takenFrom);
      if (mark.exists() && mark.read().equals(markOf(last))) {
        return true;
      }
    }
    return false;
  }

  private static ByteBuffer markOf(Claim claim) {
    return UTF_8.encode(claim.number() + " " + claim.process() + "\n");
  }

  /**
   * Makes these directories the owner. Their node may be running.
   *
   * @param last the location's claim; null if it has none
   */
  public void takeOver(Claim last) throws IOException {
    // First, so that no crash leaves an owner that continues in the original's leader epochs.
    for (Path directory : directories) {
      fileIn(directory, use.unfinished).replace(ByteBuffer.allocate(0));
    }
    continueAfter(last);
  }

  /** Whether this broker has yet to call {@link #finishTakeOver}. */
  public boolean isTakingOver() {
    return epochs.isPresent()
        && directories.stream().anyMatch(directory -> fileIn(directory, use.unfinished).exists());
  }

  /**
   * Call it after {@link #require} has succeeded. Blocks.
   *
   * @param stored the last leader epochs of what the original has written to the location
   */
  public void finishTakeOver(Map<TopicIdPartition, Integer> stored) throws IOException {
    epochs.orElseThrow().startAbove(stored);
    for (Path directory : directories) {
      fileIn(directory, use.unfinished).remove();
    }
  }

  /** Like {@link #takeOver}, for directories that have new leader epochs already. */
  public void continueAfter(Claim last) throws IOException {
    // It never rises, or a crash before the mark would make the original's claim this node's own.
    long begun = progress().map(Progress::begun).orElse(0L);
    save(new Progress(0, last == null ? 0 : Math.min(begun, last.number())));
    for (Path directory : directories) {
      if (last != null) {
        fileIn(directory, use.takenFrom).replace(markOf(last));
      }
      identityIn(directory).write();
    }
  }

  /** The location has had a claim with this number, unless it is the wrong one or not mounted. */
  public long storedNumber() {
    return known().stored();
  }

  /** Another node has made a claim, so an empty location would be the wrong one. */
  public void expectClaims() {
    Progress known = known();
    if (known.stored() == 0) {
      save(new Progress(1, known.begun()));
    }
  }

  /** Call it before a claim is written, because a write that fails may still arrive. */
  public void willClaim(long number) {
    save(new Progress(number - 1, number));
  }

  public void claimed(long number) {
    save(new Progress(number, number));
  }

  private Optional<Progress> progress() {
    return Progress.read(disk, directories, use.checkpoint, location);
  }

  private Progress known() {
    return progress().orElse(assumed);
  }

  private void save(Progress progress) {
    progress.write(disk, directories, use.checkpoint, location);
  }

  private StateFile fileIn(Path directory, String name) {
    return new StateFile(disk, directory.resolve(name), MAX_BYTES);
  }
}
