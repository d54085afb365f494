package io.tidelog.console.metrics;

import io.tidelog.console.metrics.Exposition.Row;
import io.tidelog.metrics.ShareProbe;
import io.tidelog.metrics.ShareWindow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/** The metrics of the share partitions that this broker leads. */
final class ShareFamilies {
  private ShareFamilies() {}

  static void write(Exposition out, ShareProbe shares, Predicate<String> showsGroup)
      throws IOException {
    ShareProbe.Counters total = shares.counters();
    out.counter(
        "tidelog_share_records_acquired_total",
        "Deliveries of records to share consumers.",
        total.acquired.doubleValue());
    out.counter(
        "tidelog_share_records_accepted_total",
        "Records that consumers accepted.",
        total.accepted.doubleValue());
    out.counter(
        "tidelog_share_records_released_total",
        "Records that consumers released.",
        total.released.doubleValue());
    out.counter(
        "tidelog_share_records_rejected_total",
        "Records that consumers rejected.",
        total.rejected.doubleValue());
    out.counter(
        "tidelog_share_records_renewed_total",
        "Locks that consumers renewed.",
        total.renewed.doubleValue());
    out.counter(
        "tidelog_share_records_expired_total", "Locks that expired.", total.expired.doubleValue());
    out.counter(
        "tidelog_share_records_exhausted_total",
        "Records that reached the delivery limit.",
        total.exhausted.doubleValue());
    out.counter(
        "tidelog_share_dead_letters_total",
        "Dead letters that were written.",
        total.deadLetters.doubleValue());
    out.counter(
        "tidelog_share_dead_letter_errors_total",
        "Failed attempts to write dead letters.",
        total.deadLetterErrors.doubleValue());
    out.counter(
        "tidelog_share_state_write_errors_total",
        "Failed writes to the share coordinator.",
        total.stateWriteErrors.doubleValue());
    out.gauge("tidelog_share_sessions", "Open share sessions.", shares.sessions());
    List<Row<ShareWindow>> windows =
        Exposition.rows(
            shares.windows(showsGroup, 0),
            one ->
                Labels.of("consumergroup", CoordinatorFamilies.labelOf(one.group()))
                    .add("topic", one.topic())
                    .add("partition", Integer.toString(one.partition())));
    List<Row<Long>> records = new ArrayList<>();
    for (Row<ShareWindow> row : windows) {
      records.add(new Row<>(row.labels().add("state", "acquired"), row.value().acquired()));
      records.add(new Row<>(row.labels().add("state", "available"), row.value().available()));
      records.add(new Row<>(row.labels().add("state", "delayed"), row.value().delayed()));
      records.add(new Row<>(row.labels().add("state", "archiving"), row.value().archiving()));
    }
    out.gauge(
        "tidelog_share_in_flight_records",
        "Records that were delivered and are not finished.",
        records,
        Long::doubleValue);
    out.gauge(
        "tidelog_share_blocked_seconds",
        "How long the first unfinished record has kept new ones from being delivered; otherwise 0.",
        windows,
        window -> Math.max(0, window.blockedMs()) / Exposition.MS_PER_SECOND);
  }
}
