package io.tidelog.console.bytes;

import io.tidelog.storage.config.LogSettings;
import io.tidelog.storage.heal.ColdCheck;
import io.tidelog.storage.ids.OffsetRange;
import io.tidelog.storage.ids.SegmentFiles;
import io.tidelog.storage.ids.TopicId;
import io.tidelog.storage.tools.verify.Finding;
import io.tidelog.storage.tools.verify.FindingKind;
import io.tidelog.storage.tools.verify.Severity;
import io.tidelog.storage.tools.verify.TopicCatalog.Cleanup;
import io.tidelog.storage.tools.verify.TopicCatalog.TopicFacts;
import io.tidelog.storage.tools.verify.Verifier;
import io.tidelog.storage.tools.verify.VerifyOptions;
import io.tidelog.storage.tools.verify.VerifyReport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One run of {@code verify} on one partition, on one thread.
 *
 * <p>A broker appends, rolls, compacts and deletes while its files are read, and a file that is
 * caught in the middle can look wrong. So on a live log a finding counts only if a second pass
 * makes it again.
 */
final class Verification implements Runnable {
  static final int MAX_FINDINGS = 200;

  /** Leaves disk bandwidth to the clients of a live broker. */
  private static final long LIVE_BYTES_PER_SECOND = 256L << 20;

  private static final int CHECK_STEP_BYTES = 4 << 20;

  /** These describe the normal work of a running broker. */
  private static final Set<FindingKind> NORMAL_WHILE_LIVE =
      Set.of(
          FindingKind.IN_USE,
          FindingKind.TORN_TAIL,
          FindingKind.LEFTOVER,
          FindingKind.EPOCHS_STALE,
          FindingKind.SNAPSHOT_TORN,
          FindingKind.SNAPSHOT_AHEAD);

  private static final Logger LOG = LoggerFactory.getLogger(Verification.class);

  private final InspectedLog log;
  private final CountDownLatch cancelled = new CountDownLatch(1);
  private volatile Status status;

  enum State {
    IDLE,
    RUNNING,
    CANCELLED,
    DONE,
    FAILED
  }

  /**
   * A finding.
   *
   * @param file only its name
   * @param segment the base offset in that name, or null
   * @param firstOffset the first offset that it concerns, or null
   */
  record Row(
      String code,
      Severity severity,
      String file,
      String segment,
      long position,
      String firstOffset,
      String lastOffset,
      String found,
      String expected,
      String meaning,
      String advice) {}

  /**
   * Progress, or the result.
   *
   * @param pass 2 while the findings of a live log are confirmed
   * @param findings the worst {@link #MAX_FINDINGS} of {@code findingCount}
   */
  record Status(
      State state,
      int pass,
      long doneBytes,
      long totalBytes,
      int segments,
      long batches,
      int findingCount,
      List<Row> findings,
      String error) {
    static final Status IDLE = of(State.IDLE, 0, 0, 0, null);

    static Status of(State state, int pass, long doneBytes, long totalBytes, String error) {
      return new Status(state, pass, doneBytes, totalBytes, 0, 0, 0, List.of(), error);
    }
  }

  private record Identity(FindingKind kind, Path file, long position) {
    static Identity of(Finding finding) {
      return new Identity(finding.kind(), finding.file(), finding.position());
    }
  }

  Verification(InspectedLog log) {
    this.log = log;
    long totalBytes = log.segments().stream().mapToLong(InspectedSegment::sizeBytes).sum();
    this.status = Status.of(State.RUNNING, 1, 0, totalBytes, null);
  }

  Status status() {
    return status;
  }

  /** The run stops at its next report of progress, after a few megabytes. */
  void cancel() {
    cancelled.countDown();
  }

  @Override
  public void run() {
    try {
      status = verify();
    } catch (IOException | RuntimeException e) {
      if (cancelled.getCount() == 0) {
        status = ended(State.CANCELLED, null);
      } else {
        LOG.warn("The console could not verify {}: {}", log.partition(), e.toString());
        status = ended(State.FAILED, "The partition could not be read: " + e.getMessage());
      }
    } finally {
      if (status.state == State.RUNNING) {
        status = ended(State.FAILED, "Verification ended with an internal error.");
      }
    }
  }

  private Status ended(State state, String error) {
    return Status.of(state, status.pass, status.doneBytes, status.totalBytes, error);
  }

  private Status verify() throws IOException {
    VerifyReport report = pass(1);
    List<Finding> findings = log.live() == null ? report.findings() : whileLive(report);
    if (log.live() != null && !findings.isEmpty()) {
      Set<Identity> first = findings.stream().map(Identity::of).collect(Collectors.toSet());
      report = pass(2);
      findings = whileLive(report).stream().filter(it -> first.contains(Identity.of(it))).toList();
      reportToBroker(findings);
    }
    List<Row> rows =
        findings.stream()
            .sorted(Comparator.comparing(Finding::severity).reversed())
            .limit(MAX_FINDINGS)
            .map(Verification::row)
            .toList();
    return new Status(
        State.DONE,
        status.pass,
        report.logBytes(),
        report.logBytes(),
        report.segments(),
        report.batches(),
        findings.size(),
        rows,
        null);
  }

  /** The broker checks each corrupt segment as its scrub would, so that its health knows too. */
  private void reportToBroker(List<Finding> findings) throws IOException {
    Set<Path> corrupt =
        findings.stream()
            .filter(finding -> finding.severity() == Severity.DAMAGE)
            .map(Finding::file)
            .collect(Collectors.toSet());
    for (InspectedSegment segment : log.segments()) {
      if (corrupt.contains(segment.path(SegmentFiles.LOG))) {
        ColdCheck check = new ColdCheck(log.live(), segment.baseOffset(), log.endOf(segment));
        for (int bytes; (bytes = check.step(CHECK_STEP_BYTES)) > 0; ) {
          pauseFor(bytes);
        }
      }
    }
  }

  private VerifyReport pass(int pass) throws IOException {
    status = Status.of(State.RUNNING, pass, 0, status.totalBytes, null);
    VerifyOptions options = VerifyOptions.batches().withThreads(1).withListener(this::progress);
    if (log.live() != null) {
      LogSettings settings = log.settings();
      TopicId id = log.live().topicId();
      Cleanup cleanup = settings.compacts() ? Cleanup.COMPACT : Cleanup.DELETE;
      int partitions = log.partition().partition() + 1;
      TopicFacts facts = new TopicFacts(id, partitions, cleanup, settings.indexIntervalBytes());
      options = options.withTopics(topic -> Optional.of(facts));
    }
    return Verifier.verify(log.folder().disk(), log.folder().directory(), options);
  }

  private void progress(long doneBytes, long totalBytes) {
    long newBytes = doneBytes - status.doneBytes;
    status = Status.of(State.RUNNING, status.pass, doneBytes, totalBytes, null);
    pauseFor(newBytes);
  }

  private void pauseFor(long newBytes) {
    long pauseMicros = log.live() == null ? 0 : newBytes * 1_000_000 / LIVE_BYTES_PER_SECOND;
    try {
      if (cancelled.await(pauseMicros, TimeUnit.MICROSECONDS)) {
        throw new CancellationException();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      cancel();
      throw new CancellationException();
    }
  }

  private List<Finding> whileLive(VerifyReport report) {
    List<Finding> findings = new ArrayList<>();
    for (Finding finding : report.findings()) {
      if (finding.kind() == FindingKind.TORN_TAIL && wasAppendedBefore(finding)) {
        findings.add(
            new Finding(
                FindingKind.BATCH_DAMAGED,
                finding.file(),
                finding.position(),
                finding.offsets(),
                finding.found(),
                finding.expected()));
      } else if (!NORMAL_WHILE_LIVE.contains(finding.kind())) {
        findings.add(finding);
      }
    }
    return findings;
  }

  /**
   * Files alone cannot distinguish a corrupt last batch from an append in progress; a broker can.
   */
  private boolean wasAppendedBefore(Finding finding) {
    return log.segments().stream()
        .anyMatch(segment ->
            segment.path(SegmentFiles.LOG).equals(finding.file())
                && finding.position() < segment.sizeBytes());
  }

  private static Row row(Finding finding) {
    String name = String.valueOf(finding.file().getFileName());
    int dot = name.indexOf('.');
    OptionalLong base =
        dot < 0 ? OptionalLong.empty() : SegmentFiles.baseOffset(name, name.substring(dot));
    Optional<OffsetRange> offsets = finding.offsets();
    return new Row(
        finding.kind().code(),
        finding.severity(),
        name,
        base.isPresent() ? Long.toString(base.getAsLong()) : null,
        finding.position(),
        offsets.map(range -> Long.toString(range.start())).orElse(null),
        offsets.map(range -> Long.toString(range.end() - 1)).orElse(null),
        finding.found(),
        finding.expected(),
        finding.kind().meaning(),
        finding.kind().advice());
  }
}
