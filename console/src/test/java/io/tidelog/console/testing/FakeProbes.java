package io.tidelog.console.testing;

import io.tidelog.health.BackupStatus;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.Reporting;
import io.tidelog.metrics.BackupProbe;
import io.tidelog.metrics.RemoteProbe;
import io.tidelog.metrics.ShareProbe;
import io.tidelog.metrics.ShareWindow;
import io.tidelog.replica.Features;
import io.tidelog.storage.segment.Segment;
import io.tidelog.tiered.log.TierFindings;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/** Makes a broker report states of share partitions and tiered storage that take long to reach. */
public final class FakeProbes {
  public final List<ShareWindow> windows = new CopyOnWriteArrayList<>();
  public final List<RemoteProbe.Uploads> uploads = new CopyOnWriteArrayList<>();
  public final List<RemoteProbe.Segment> segments = new CopyOnWriteArrayList<>();
  public final RemoteProbe.Counters orders = new RemoteProbe.Counters();
  public volatile String storeError;

  private FakeProbes() {}

  private static final class Backup implements BackupProbe {
    @Override
    public long healingBytes() {
      return 0;
    }

    @Override
    public long ageMs() {
      return 4500;
    }

    @Override
    public boolean isWriter() {
      return true;
    }

    @Override
    public long uploadedBytes() {
      return 100;
    }

    @Override
    public long requests() {
      return 4;
    }
  }

  public static FakeProbes in(TestConsole console) {
    FakeProbes fake = new FakeProbes();
    Features features = console.broker().internals().node().features();
    Remote remote = fake.new Remote();
    features.add(fake.new Shares());
    features.add(new Backup());
    features.add(remote);
    features.add((Reporting) () -> TierFindings.of(remote, List.of()));
    features.add(
        (Reporting)
            () ->
                new FeatureReport(
                    Set.of(),
                    List.of(),
                    new BackupStatus(1, 7, 4500, false, "", OptionalInt.empty())));
    return fake;
  }

  /** Offset 7 of orders-0, in this state and at its second delivery. */
  public static ShareWindow window(
      String group, ShareWindow.State state, long blockedMs, String error) {
    var range = new ShareWindow.Range(7, 7, state, 2, null, -1);
    return new ShareWindow(
        group, "orders", 0, 7, 2_007, blockedMs, 1, 0, 0, 0, error, List.of(range));
  }

  /** A partition of orders with 3 MiB to upload. */
  public static RemoteProbe.Uploads uploads(int partition, long waitingMs, String error) {
    return new RemoteProbe.Uploads(
        "orders", partition, 4, 400, 0, 1, 3 << 20, 0, 0, waitingMs, error);
  }

  private final class Shares implements ShareProbe {
    @Override
    public List<ShareWindow> windows(Predicate<String> groups, int maxRanges) {
      return windows.stream().filter(one -> groups.test(one.group())).toList();
    }

    @Override
    public int sessions() {
      return 1;
    }

    @Override
    public Counters counters() {
      return new Counters();
    }
  }

  private final class Remote implements RemoteProbe {
    @Override
    public String storeError() {
      return storeError;
    }

    @Override
    public List<Uploads> uploads() {
      return uploads;
    }

    @Override
    public Map<String, Counters> counters() {
      return Map.of("orders", orders);
    }

    @Override
    public List<Segment> segments(String topic, int partition) {
      return segments;
    }

    @Override
    public CompletableFuture<Void> runNow() {
      return CompletableFuture.completedFuture(null);
    }
  }
}
