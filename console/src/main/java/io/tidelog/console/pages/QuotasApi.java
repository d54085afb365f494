package io.tidelog.console.pages;

import static io.tidelog.console.pages.TopicChangesApi.required;

import io.tidelog.console.backend.Clusters;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Routes;
import io.tidelog.protocol.OneLine;
import io.tidelog.security.acl.Permission;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Lists, sets and deletes client quotas. The broker validates their names and values. */
final class QuotasApi {
  private static final Logger LOG = LoggerFactory.getLogger(QuotasApi.class);

  private final Clusters clusters;

  /**
   * The quotas of one entity.
   *
   * @param entity the names by type: user, client-id or ip. A null name stands for the default.
   * @param quotas the values by name. In a change, null deletes a quota.
   */
  record Entry(Map<String, String> entity, Map<String, Double> quotas) {}

  record Entries(List<Entry> entries, int total, boolean mayAlter) {}

  QuotasApi(Clusters clusters) {
    this.clusters = clusters;
  }

  void register(Routes routes) {
    Listing.paged(
            routes
                .get("/api/quotas", "Lists the client quotas.", this::list)
                .needs(Permission.DESCRIBE_CLUSTER_CONFIGS))
        .param("q", "Keeps the users, client ids and addresses that contain this text.");
    routes
        .write("PATCH", "/api/quotas", "Sets or deletes quotas of one entity.", this::alter)
        .needs(Permission.ALTER_CLUSTER_CONFIGS)
        .example(
            "/api/quotas",
            "{\"entity\": {\"user\": \"carol\"}, \"quotas\": {\"producer_byte_rate\": 1048576}}");
  }

  private Entries list(Call call) {
    Listing listing = Listing.of(call);
    List<Entry> entries =
        new SecurityAdmin(clusters, call)
            .quotas().entrySet().stream()
                .map(one ->
                    new Entry(new TreeMap<>(one.getKey().entries()), new TreeMap<>(one.getValue())))
                .filter(entry ->
                    entry.entity.values().stream()
                        .anyMatch(
                            name -> listing.matches(Objects.requireNonNullElse(name, "<default>"))))
                .toList();
    Comparator<Entry> order =
        by(ClientQuotaEntity.USER)
            .thenComparing(by(ClientQuotaEntity.CLIENT_ID))
            .thenComparing(by(ClientQuotaEntity.IP));
    return new Entries(
        listing.pageOf(entries, order),
        entries.size(),
        call.user().may(Permission.ALTER_CLUSTER_CONFIGS));
  }

  /** The names of this type come first, then its default, then the entries without it. */
  private static Comparator<Entry> by(String type) {
    return Comparator.comparing((Entry entry) -> !entry.entity.containsKey(type))
        .thenComparing(
            entry -> entry.entity.get(type), Comparator.nullsLast(Comparator.naturalOrder()));
  }

  private Object alter(Call call) {
    Entry change = call.body(Entry.class);
    Map<String, String> entity = required("entity", change.entity);
    if (entity.containsValue("*")) {
      throw HttpException.badRequest(
          "Invalid value for entity: * is no wildcard here. Use the default, which is null.");
    }
    if (String.valueOf(entity.get(ClientQuotaEntity.USER)).startsWith("User:")) {
      throw HttpException.badRequest("Invalid value for user: expected the name without User:.");
    }
    if (required("quotas", change.quotas).isEmpty()) {
      throw HttpException.badRequest("Invalid value for quotas: expected at least one.");
    }
    new SecurityAdmin(clusters, call).alterQuotas(new ClientQuotaEntity(entity), change.quotas);
    LOG.info(
        "{} changed the quotas of {}: {}",
        OneLine.of(call.user().principal().toString()),
        OneLine.of(entity.toString()),
        OneLine.of(change.quotas.toString()));
    return null;
  }
}
