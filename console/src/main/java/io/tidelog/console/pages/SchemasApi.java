package io.tidelog.console.pages;

import io.tidelog.broker.node.BrokerInternals;
import io.tidelog.http.Call;
import io.tidelog.http.HttpException;
import io.tidelog.http.Routes;
import io.tidelog.registry.node.NodeRegistry;
import io.tidelog.registry.node.RegistryApi;
import io.tidelog.registry.store.RegistryException;
import io.tidelog.registry.store.Version;
import io.tidelog.registry.store.View;
import io.tidelog.schemas.source.Registered.Reference;
import io.tidelog.security.acl.Permission;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** The subjects of the node's schema registry, as far as it has read them. */
final class SchemasApi {
  private record Row(String subject, String type, int version, int id, String level) {}

  private record Rows(boolean isOn, List<Row> subjects, int total) {}

  private record Listed(int version, int id, boolean isDeleted) {}

  private record Shown(
      int version, int id, String guid, String type, String schema, List<Reference> references) {
    static Shown of(Version one) {
      return new Shown(
          one.number(),
          one.id(),
          one.guid(),
          one.content().type(),
          one.content().text(),
          one.content().references());
    }
  }

  /**
   * @param before the version that {@code shown} is compared with; null for the first
   */
  private record Subject(
      String level, String mode, List<Listed> versions, Shown shown, Shown before) {}

  private final BrokerInternals broker;

  SchemasApi(BrokerInternals broker) {
    this.broker = broker;
  }

  void register(Routes routes) {
    Listing.sorted(
            routes
                .get(
                    "/api/schemas", "Lists the subjects of the node's schema registry.", this::list)
                .filtersBy(Permission.DESCRIBE_TOPIC),
            "subject")
        .param("q", "Only subjects that contain this text.")
        .example("/api/schemas");
    routes
        .get(
            "/api/schemas/subject",
            "Returns the versions of a subject, and the schemas of two of them.",
            this::describe)
        .needs(Permission.DESCRIBE_TOPIC)
        .param("name", "The subject.")
        .param("version", "The default is the latest.")
        .param("against", "The version to compare it with. The default is the one before.")
        .example("/api/schemas/subject?name=orders-value");
  }

  private Optional<View> view(Call call) {
    return broker
        .node()
        .features()
        .find(NodeRegistry.class)
        .map(registry -> registry.store().current(RegistryApi.readableBy(call.user())));
  }

  private static <T> T orError(Supplier<T> result) {
    try {
      return result.get();
    } catch (RegistryException e) {
      throw new HttpException(
          e.status() == 404 ? 404 : e.status() < 500 ? 400 : 503, e.getMessage());
    }
  }

  private Rows list(Call call) {
    Listing listing = Listing.of(call);
    return orError(() ->
        view(call)
            .map(view -> {
              List<String> names =
                  view.names("", one -> !one.isDeleted()).filter(listing::matches).toList();
              return new Rows(
                  true,
                  listing.pageOf(names, Comparator.<String>naturalOrder()).stream()
                      .map(name -> view.version(name, -1, false))
                      .map(one ->
                          new Row(
                              one.subject(),
                              one.content().type(),
                              one.number(),
                              one.id(),
                              view.level(one.subject()).name()))
                      .toList(),
                  names.size());
            })
            .orElse(new Rows(false, List.of(), 0)));
  }

  private Subject describe(Call call) {
    String name = call.text("name");
    call.user().require(Permission.DESCRIBE_TOPIC, View.topicOf(name));
    return orError(() -> {
      View view =
          view(call).orElseThrow(() -> HttpException.notFound("This node has no schema registry."));
      List<Version> versions = view.versions(name, true);
      Version shown =
          view.version(
              name,
              call.integer("version", -1, 1, Integer.MAX_VALUE),
              call.has("version") || view.live(name).isEmpty());
      Version before =
          call.has("against")
              ? view.version(name, call.integer("against", 1, 1, Integer.MAX_VALUE), true)
              : versions.stream()
                  .filter(one -> one.number() < shown.number())
                  .reduce((older, newer) -> newer)
                  .orElse(null);
      return new Subject(
          view.level(name).name(),
          view.mode(name, true),
          versions.stream()
              .map(one -> new Listed(one.number(), one.id(), one.isDeleted()))
              .toList(),
          Shown.of(shown),
          before == null ? null : Shown.of(before));
    });
  }
}
