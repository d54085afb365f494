package io.tidelog.console.pages;

import io.tidelog.activity.ClientRow;
import io.tidelog.console.backend.Cluster;
import io.tidelog.console.backend.Clusters;
import io.tidelog.console.backend.Missing;
import io.tidelog.http.Call;
import io.tidelog.http.Routes;
import io.tidelog.lag.Cause;
import io.tidelog.lag.Explanation;
import io.tidelog.lag.GroupAges;
import io.tidelog.lag.GroupFacts;
import io.tidelog.lag.GroupProblems;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Why a group is behind, and who uses a topic. Only a running broker knows. */
final class ActivityApi {
  private static final int SHOWN_PROBLEMS = 5;

  private final Clusters clusters;

  record CauseRow(
      String cause,
      boolean problem,
      String summary,
      List<String> evidence,
      @Nullable String next,
      Cause.@Nullable Place record,
      @Nullable String toSkip) {}

  record LagSample(long agoMs, long lag) {}

  /**
   * The explanation of a group.
   *
   * @param partitions those in which a record waits
   * @param history the oldest first
   */
  record Explained(
      List<CauseRow> causes,
      @Nullable Long lagMs,
      @Nullable Long commitAgoMs,
      List<GroupAges.Age> partitions,
      List<LagSample> history) {}

  record ProblemRow(String id, String cause, String summary) {}

  record Problems(List<ProblemRow> groups, int total, int unexamined, List<Missing> missing) {}

  record Client(
      String clientId,
      String user,
      String address,
      String library,
      String version,
      int connections,
      long idleMs,
      ClientRow.@Nullable Flow written,
      ClientRow.@Nullable Flow read,
      @Nullable String lastError,
      @Nullable Long lastErrorAgoMs) {}

  record TopicClients(List<Client> clients, int total, List<Missing> missing) {}

  ActivityApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    routes
        .get("/api/group/explanation", "Says why a group is behind.", this::explain)
        .needs(Permission.DESCRIBE_GROUP)
        .filtersBy(Permission.DESCRIBE_TOPIC)
        .param("id", "The group id.")
        .example("/api/group/explanation?id=billing");
    routes
        .get("/api/group-problems", "Lists the first groups that have a problem.", this::problems)
        .filtersBy(Permission.DESCRIBE_GROUP);
    Listing.paged(
            routes
                .get(
                    "/api/topics/{topic}/clients",
                    "Lists the clients that have lately used a topic, on all nodes.",
                    this::clients)
                .needs(Permission.DESCRIBE_TOPIC)
                .needs(Permission.DESCRIBE_CLUSTER))
        .example("/api/topics/orders/clients");
  }

  private Explained explain(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    GroupFacts facts = cluster.facts(cluster.group(call.text("id")));
    return new Explained(
        Explanation.of(facts, Explanation.PATIENCE_MS).stream()
            .map(one -> row(one, facts.group()))
            .toList(),
        facts.lagMs(),
        facts.commitAgoMs(),
        facts.partitions().stream()
            .filter(part -> part.committed() != null && part.lagMs() != null && part.lagMs() > 0)
            .map(part -> new GroupAges.Age(part.topic(), part.partition(), part.lagMs()))
            .toList(),
        facts.history().stream().map(one -> new LagSample(one.agoMs(), one.lag())).toList());
  }

  private Problems problems(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    GroupProblems found = cluster.groupProblems();
    List<String> ids =
        found.groups().stream().map(GroupProblems.Marked::group).limit(SHOWN_PROBLEMS).toList();
    List<ProblemRow> rows = new ArrayList<>();
    new TreeMap<>(cluster.headlines(ids))
        .forEach((id, cause) -> {
          if (cause.kind().isProblem()) {
            rows.add(new ProblemRow(id, cause.kind().label(), cause.summary()));
          }
        });
    int total = found.groups().size() - ids.size() + rows.size();
    return new Problems(rows, total, found.unexamined(), cluster.missing());
  }

  private static CauseRow row(Cause cause, String group) {
    return new CauseRow(
        cause.kind().label(),
        cause.kind().isProblem(),
        cause.summary(),
        cause.evidence(),
        cause.next(),
        cause.record(),
        cause.skipCommand(group, List.of()));
  }

  private TopicClients clients(Call call) throws IOException {
    Cluster cluster = clusters.of(call.user());
    String topic = call.path("topic");
    List<Client> all = cluster.clients(topic).stream().map(one -> client(one, topic)).toList();
    Comparator<Client> connectedFirst = Comparator.comparing(one -> one.connections == 0);
    return new TopicClients(
        Listing.of(call).pageOf(all, connectedFirst), all.size(), cluster.missing());
  }

  private static Client client(ClientRow row, String topic) {
    ClientRow.TopicUse use =
        row.topics().stream()
            .filter(one -> one.topic().equals(topic))
            .findFirst()
            .orElse(new ClientRow.TopicUse(topic, null, null));
    return new Client(
        row.caller().clientId(),
        row.user(),
        row.caller().host(),
        row.library(),
        row.version(),
        row.connections(),
        row.idleMs(),
        use.written(),
        use.read(),
        row.lastError() == null ? null : row.lastError().describe(),
        row.lastError() == null ? null : Long.valueOf(row.lastError().agoMs()));
  }
}
