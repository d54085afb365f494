package io.tidelog.storage.tools.verify;

import io.tidelog.disk.DiskFile;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.scan.CorruptLogException;
import io.tidelog.storage.segment.AbortedTransaction;
import io.tidelog.storage.segment.TxnIndexWalk;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;

/** Compares the {@code .txnindex} of a segment with the aborted transactions of its log. */
final class TxnIndexCheck {
  private static final int ENTRY_BYTES = 34;

  private final PartitionContext context;
  private final FindingList sink;
  private final SegmentFacts segment;
  private final Path file;
  private final FindingList findings = new FindingList();
  private final List<AbortedTransaction> entries = new ArrayList<>();

  /** By last stable offset, the numbers of the entries in which it is beyond the marker. */
  private final Map<Long, List<Integer>> ahead = new TreeMap<>();

  private boolean isRead = true;

  TxnIndexCheck(PartitionContext context, FindingList sink, SegmentFacts segment) {
    this.context = context;
    this.sink = sink;
    this.segment = segment;
    this.file = context.files().path(segment.baseOffset(), SegmentFiles.TXN_INDEX);
  }

  /** The valid entries of the index. */
  List<AbortedTransaction> entries() {
    return entries;
  }

  /** Reads the index. */
  void read() {
    if (!context.files().has(file.getFileName().toString())) {
      return;
    }
    try (DiskFile opened = context.disk().openReadOnly(file)) {
      if (opened.sizeBytes() > Integer.MAX_VALUE) {
        findings.add(IndexEntries.tooLarge(FindingKind.TXN_INDEX_WRONG, opened));
        isRead = false;
        return;
      }
      TxnIndexWalk walk = new TxnIndexWalk(opened);
      while (isRead && walk.next()) {
        add(walk);
      }
    } catch (CorruptLogException unsound) {
      findings.add(FindingKind.TXN_INDEX_WRONG, unsound);
    } catch (NoSuchFileException goneMeanwhile) {
      isRead = false;
    } catch (IOException unreadable) {
      isRead = false;
      sink.add(Unreadable.finding(file, unreadable));
    }
  }

  /** An out-of-order entry ends the read: what follows is meaningless and may be huge. */
  private void add(TxnIndexWalk walk) {
    AbortedTransaction found = walk.transaction();
    long least =
        entries.isEmpty() ? segment.baseOffset() : entries.get(entries.size() - 1).lastOffset() + 1;
    if (found.lastOffset() < least) {
      tell(walk.position(), text(found), "a marker at offset %d or later".formatted(least));
      isRead = false;
    } else {
      if (found.lastStableOffset() > found.decidedBelow()) {
        ahead
            .computeIfAbsent(found.lastStableOffset(), none -> new ArrayList<>())
            .add(entries.size());
      }
      entries.add(found);
    }
  }

  /**
   * That of another producer explains a last stable offset beyond a marker, on Kafka's followers.
   */
  void transactionBegins(long producerId, long offset) {
    for (int i : ahead.getOrDefault(offset, List.of())) {
      if (entries.get(i).producerId() != producerId) {
        entries.set(i, entries.get(i).asOfItsMarker());
      }
    }
  }

  /**
   * Compares the index with the expected entries. Aborts below the log start offset may be absent.
   *
   * @param aborted the transactions whose markers are, or were, in the segment
   */
  void compare(List<AbortedTransaction> aborted) {
    Map<Long, AbortedTransaction> expected = new TreeMap<>();
    aborted.forEach(transaction -> expected.put(transaction.lastOffset(), transaction));
    long at = 0;
    for (AbortedTransaction found : entries) {
      AbortedTransaction right = expected.remove(found.lastOffset());
      if (!matches(found, right) && isVisible(found)) {
        tell(
            at,
            text(found),
            right == null ? "no entry, because the log has no such abort marker" : text(right));
      }
      at += ENTRY_BYTES;
    }
    if (isRead) {
      long end = at;
      expected.values().stream()
          .filter(this::isVisible)
          .forEach(missing -> tell(end, "no entry", text(missing)));
    }
  }

  /** Beside missing offsets, the replay returns an entry as the file has it. */
  private static boolean matches(AbortedTransaction found, AbortedTransaction right) {
    return right != null && (found.equals(right) || found.equals(right.asOfItsMarker()));
  }

  private boolean isVisible(AbortedTransaction aborted) {
    return aborted.lastOffset() >= context.start();
  }

  private static String text(AbortedTransaction transaction) {
    return "producer %d, offsets %d to %d, last stable offset %d"
        .formatted(
            transaction.producerId(),
            transaction.firstOffset(),
            transaction.lastOffset(),
            transaction.lastStableOffset());
  }

  private void tell(long position, String found, String expected) {
    findings.add(Finding.of(FindingKind.TXN_INDEX_WRONG, file, position, found, expected));
  }

  /** Reports the findings, unless the index is still being written. */
  void tell() {
    OptionalLong next = context.files().nextBase(segment.baseOffset());
    boolean isActive = next.isEmpty();
    if (isActive && context.state().stop() == Stop.RUNNING) {
      return;
    }
    if (context.state().isReadAgain(context.partition(), next.orElse(Long.MAX_VALUE))) {
      findings.all().stream()
          .limit(1)
          .forEach(first ->
              sink.add(
                  Finding.of(
                      FindingKind.INDEX_STALE,
                      file,
                      first.position(),
                      first.found(),
                      first.expected())));
    } else {
      sink.add(findings);
    }
  }
}
