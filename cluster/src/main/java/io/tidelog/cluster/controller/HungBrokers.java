package io.tidelog.cluster.controller;

import io.tidelog.cluster.net.DiskTags.Decision;
import io.tidelog.cluster.net.DiskTags.Report;
import io.tidelog.cluster.net.DiskTags.Stage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.apache.kafka.common.message.BrokerHeartbeatRequestData;
import org.apache.kafka.common.message.BrokerHeartbeatResponseData;
import org.apache.kafka.common.metadata.PartitionChangeRecord;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.metadata.LeaderConstants;
import org.apache.kafka.metadata.PartitionRegistration;
import org.apache.kafka.metadata.Replicas;
import org.apache.kafka.server.common.ApiMessageAndVersion;
import org.apache.kafka.server.common.TopicIdPartition;
import org.jspecify.annotations.NullMarked;

/**
 * The controller's side of the hand-over for a hung disk. Thread-safe.
 *
 * <p>Its invariant: <b>a broker leaves an ISR only if min.insync.replicas healthy members
 * remain.</b> A broker is healthy if a recent heartbeat has reported no stall. So the last replica
 * stays, and nothing moves if all disks hang. A broker that no partition needs is fenced, which
 * hides it from clients.
 */
@NullMarked
public class HungBrokers {
  /** The controller writes at most 10,000 records at once. The next heartbeat continues. */
  private static final int MAX_CHANGES = 5000;

  /** Writes to the metadata log. */
  public interface Writer {
    /** Creates the records on the controller's thread, and completes when they are committed. */
    CompletableFuture<?> write(Function<ControllerState, List<ApiMessageAndVersion>> records);
  }

  private record Heard(long brokerEpoch, long sequence, boolean isStalled, long atMs) {
    boolean isAfter(Heard other) {
      return brokerEpoch == other.brokerEpoch
          ? sequence > other.sequence
          : brokerEpoch > other.brokerEpoch;
    }
  }

  private final LongSupplier clockMs;
  private final long recentMs;
  private final Map<Integer, Heard> latest = new ConcurrentHashMap<>();

  public HungBrokers(LongSupplier clockMs, long sessionMs) {
    this.clockMs = clockMs;
    this.recentMs = sessionMs / 3;
  }

  /** Carries out what a heartbeat reports about the disks, and then passes it to the controller. */
  public CompletableFuture<BrokerHeartbeatResponseData> heartbeat(
      BrokerHeartbeatRequestData request,
      Writer writer,
      Function<BrokerHeartbeatRequestData, CompletableFuture<BrokerHeartbeatResponseData>>
          controller) {
    Report report = Report.of(request);
    Heard heard =
        new Heard(
            request.brokerEpoch(), report.sequence(), report.isStalled(), clockMs.getAsLong());
    if (report.stage() == Stage.SERVING) {
      return controller
          .apply(request)
          .thenApply(response -> {
            note(request.brokerId(), heard); // Only now is the broker known to exist.
            return response;
          });
    }
    Round round = new Round(request.brokerId(), report, heard);
    return writer
        .write(round::decide)
        .thenCompose(
            committed -> controller.apply(round.fences() ? request.setWantFence(true) : request))
        .thenApply(response -> new Decision(round.offset, round.kept).addTo(response));
  }

  /** Returns the broker's latest heartbeat. */
  private Heard note(int brokerId, Heard heard) {
    return latest.merge(brokerId, heard, (known, next) -> known.isAfter(next) ? known : next);
  }

  // The simulation overrides the next two rules, to show that it finds their absence.

  protected boolean isHealthy(int brokerId) {
    Heard heard = latest.get(brokerId);
    return heard != null && !heard.isStalled && clockMs.getAsLong() - heard.atMs <= recentMs;
  }

  protected boolean areEnough(int replicas, int minIsr) {
    return replicas >= Math.max(1, minIsr);
  }

  /** The decision about one report. */
  private final class Round {
    private final int brokerId;
    private final Report report;
    private final Heard heard;
    private final Set<TopicIdPartition> kept = new HashSet<>();
    private final List<ApiMessageAndVersion> changes = new ArrayList<>();
    private long offset;

    Round(int brokerId, Report report, Heard heard) {
      this.brokerId = brokerId;
      this.report = report;
      this.heard = heard;
    }

    List<ApiMessageAndVersion> decide(ControllerState state) {
      state.checkBrokerEpoch(brokerId, heard.brokerEpoch);
      if (note(brokerId, heard).isAfter(heard)) {
        // The broker may acknowledge uncommitted records again.
        throw Errors.REQUEST_TIMED_OUT.exception("A later heartbeat has overtaken this one.");
      }
      offset = state.lastOffset();
      if (report.stage().staysOut()) {
        for (ControllerState.Hosted partition : state.partitionsOf(brokerId)) {
          if (!release(partition)) {
            kept.add(partition.id());
          }
        }
      }
      return changes;
    }

    boolean fences() {
      return report.stage().staysOut() && kept.isEmpty();
    }

    /**
     * Takes the broker out of the ISR if it may, and returns whether the partition can spare it.
     */
    private boolean release(ControllerState.Hosted partition) {
      PartitionRegistration state = partition.state();
      List<Integer> healthy =
          partition.otherElectable().stream().filter(HungBrokers.this::isHealthy).toList();
      if (!Replicas.contains(state.isr, brokerId)) {
        // A stalled broker is no replacement for another stalled one. One that works again leaves
        // no partition with a single copy, whatever min.insync.replicas allows.
        return report.isStalled()
            ? areEnough(partition.otherElectable().size(), partition.minIsr())
            : areEnough(healthy.size(), Math.max(2, partition.minIsr()));
      }
      boolean leads = state.leader == brokerId;
      if (report.stage() != Stage.LEAVING
          || !areEnough(healthy.size(), partition.minIsr())
          || (leads && report.uncommitted().contains(partition.id()))
          || changes.size() == MAX_CHANGES) {
        return false;
      }
      // The ISR keeps its minimum size, so there are no eligible leader replicas to update.
      PartitionChangeRecord change =
          new PartitionChangeRecord()
              .setTopicId(partition.id().topicId())
              .setPartitionId(partition.id().partitionId())
              .setIsr(Replicas.toList(Replicas.copyWithout(state.isr, brokerId)));
      if (leads) {
        change.setLeader(healthy.stream().findFirst().orElse(LeaderConstants.NO_LEADER));
      }
      changes.add(new ApiMessageAndVersion(change, (short) 0));
      return true;
    }
  }
}
