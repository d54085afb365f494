package io.tidelog.registry.node;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tidelog.http.Call;
import io.tidelog.http.Handler;
import io.tidelog.http.Reply;
import io.tidelog.http.Route;
import io.tidelog.http.Routes;
import io.tidelog.http.User;
import io.tidelog.protocol.OneLine;
import io.tidelog.registry.store.Candidate;
import io.tidelog.registry.store.Change;
import io.tidelog.registry.store.Nodes;
import io.tidelog.registry.store.RegistryException;
import io.tidelog.registry.store.SchemaStore;
import io.tidelog.registry.store.Version;
import io.tidelog.registry.store.View;
import io.tidelog.security.acl.Permission;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Confluent's REST API. A subject has the ACLs of {@link View#topicOf its topic}. Each handler
 * checks them before it reads, so that no error reveals a subject that the user may not see.
 */
public final class RegistryApi {
  private static final String TYPE = "application/vnd.schemaregistry.v1+json";
  private static final String SUBJECT = "/subjects/{subject}";
  private static final String VERSION = SUBJECT + "/versions/{version}";

  /** A schema of the largest size, with every character escaped. */
  private static final int MAX_BODY_BYTES = 6 * Candidate.MAX_CHARS + (1 << 20);

  private final SchemaStore store;
  private final Routes routes = new Routes();

  private RegistryApi(SchemaStore store) {
    this.store = store;
  }

  public static List<Route> routesOf(SchemaStore store) {
    RegistryApi api = new RegistryApi(store);
    api.get("/", call -> Map.of()).forAnybody();
    api.get("/contexts", call -> List.of(".")).forAnybody();
    api.get(
            "/v1/metadata/id",
            call -> {
              var clusters =
                  Map.of(
                      "kafka-cluster",
                      store.clusterId(),
                      "schema-registry-cluster",
                      "schema-registry");
              return Map.of("scope", Map.of("path", List.of(), "clusters", clusters));
            })
        .forAnybody();
    api.addSchemas();
    api.addSubjects();
    api.addSettings(Change.Kind.CONFIG, "/config", View::config);
    api.addSettings(
        Change.Kind.MODE,
        "/mode",
        (view, subject, inherits) -> Map.of("mode", view.mode(subject, inherits)));
    return api.routes.all();
  }

  private Route get(String pattern, Handler handler) {
    return add("GET", pattern, handler);
  }

  /** A handler returns JSON, a stream for a list, or the text of a schema. */
  private Route add(String method, String pattern, Handler handler) {
    return routes
        .add(
            Route.Kind.REGISTRY,
            method,
            pattern,
            "",
            call -> {
              String type =
                  call.header("Accept")
                          .filter(all -> all.contains("application/json") && !all.contains(TYPE))
                          .isPresent()
                      ? "application/json"
                      : TYPE;
              try {
                Object result = handler.handle(call);
                return result instanceof Stream<?> items
                    ? list(call, items, type)
                    : Reply.text(
                        200,
                        type,
                        (result instanceof String || result instanceof JsonNode
                                ? result
                                : Nodes.of(result))
                            .toString());
              } catch (RegistryException e) {
                return Reply.text(
                    e.status(),
                    type,
                    Nodes.object()
                        .put("error_code", e.code())
                        .put("message", e.getMessage())
                        .toString());
              }
            })
        .maxBodyBytes(MAX_BODY_BYTES);
  }

  private static Reply list(Call call, Stream<?> all, String type) {
    long limit = call.number("limit", -1, -1, Long.MAX_VALUE);
    Stream<?> page =
        all.skip(call.number("offset", 0, 0, Long.MAX_VALUE))
            .limit(limit <= 0 ? Long.MAX_VALUE : limit);
    return Reply.stream(
        type,
        out -> {
          char before = '[';
          for (Iterator<?> items = page.iterator(); items.hasNext(); before = ',') {
            out.write(
                (before + Nodes.of(items.next()).toString()).getBytes(StandardCharsets.UTF_8));
          }
          out.write((before == '[' ? "[]" : "]").getBytes(StandardCharsets.UTF_8));
        });
  }

  /** Python's clients send "True". */
  private static boolean flag(Call call, String name) {
    return call.text(name, "").equalsIgnoreCase("true");
  }

  /** Whether a user may read a subject. */
  public static Predicate<String> readableBy(User user) {
    return subject -> user.may(Permission.DESCRIBE_TOPIC, View.topicOf(subject));
  }

  private View view(Call call) {
    return store.current(readableBy(call.user()));
  }

  private View viewOf(Call call, String subject) {
    View view = view(call);
    view.requireNoAlias(subject);
    return view;
  }

  private static String subject(Call call, Permission needed) {
    String subject = View.subjectOf(call.path("subject"));
    call.user().require(needed, View.topicOf(subject));
    return subject;
  }

  private static String subject(Call call) {
    return subject(call, Permission.DESCRIBE_TOPIC);
  }

  private static JsonNode body(Call call) {
    JsonNode body = Nodes.parse(call.bytes());
    if (!body.isObject()) {
      throw new RegistryException(
          call.bytes().length == 0 ? 422 : 400,
          "The body must be one JSON object, with at most 20,000 tokens and 50 levels.");
    }
    return body;
  }

  private JsonNode change(
      Call call, Change.Kind kind, String subject, int version, String flag, JsonNode body) {
    return store.change(
        new Change(
            kind,
            subject,
            version,
            flag(call, flag),
            body,
            OneLine.of(call.user().principal().toString())),
        readableBy(call.user()));
  }

  private void addSchemas() {
    get("/schemas/types", call -> List.of("JSON", "PROTOBUF", "AVRO")).forAnybody();
    get(
            "/schemas",
            call -> {
              View view = view(call);
              Predicate<Version> isWanted = wanted(call);
              boolean isLatestOnly = flag(call, "latestOnly");
              return view.names(prefix(call), isWanted)
                  .flatMap(name ->
                      isLatestOnly
                          ? view.all().versionsOf(name).descendingMap().values().stream()
                              .filter(isWanted)
                              .limit(1)
                          : view.all().versionsOf(name).values().stream().filter(isWanted))
                  .map(Version::toJson);
            })
        .filtersBy(Permission.DESCRIBE_TOPIC);
    get("/schemas/ids/{id}", this::byId).filtersBy(Permission.DESCRIBE_TOPIC);
    get("/schemas/ids/{id}/schema", call -> byId(call).get("schema").asText())
        .filtersBy(Permission.DESCRIBE_TOPIC);
    get("/schemas/ids/{id}/subjects", call -> usersOfId(call).map(Version::subject).distinct())
        .filtersBy(Permission.DESCRIBE_TOPIC);
    get(
            "/schemas/ids/{id}/versions",
            call ->
                usersOfId(call)
                    .map(one ->
                        Nodes.object().put("subject", one.subject()).put("version", one.number())))
        .filtersBy(Permission.DESCRIBE_TOPIC);
    get("/schemas/guids/{guid}", this::byGuid).filtersBy(Permission.DESCRIBE_TOPIC);
    get(
            "/schemas/guids/{guid}/ids",
            call -> List.of(Map.of("context", ".", "id", byGuid(call).get("id"))))
        .filtersBy(Permission.DESCRIBE_TOPIC);
  }

  private Stream<Version> usersOfId(Call call) {
    View view = view(call);
    int id = id(call, view);
    auditIfHidden(call, view, id);
    return view.withId(id).stream().filter(wanted(call));
  }

  /** The response does not reveal that a forbidden id exists, but the audit log does. */
  private static void auditIfHidden(Call call, View view, int id) {
    if (view.all().withId(id).stream().noneMatch(view::isVisible)) {
      view.all().withId(id).stream()
          .findFirst()
          .ifPresent(hidden ->
              call.user().audit(Permission.DESCRIBE_TOPIC, View.topicOf(hidden.subject())));
    }
  }

  private static int id(Call call, View view) {
    int id =
        call.path("id").matches("[0-9]{1,10}")
            ? (int) Math.min(Integer.MAX_VALUE, Long.parseLong(call.path("id")))
            : 0;
    view.requireDefaultContext(id, call.text("subject", ""));
    return id;
  }

  private static Predicate<Version> wanted(Call call) {
    boolean isDeletedOnly = flag(call, "deletedOnly");
    boolean withDeleted = flag(call, "deleted");
    return version -> isDeletedOnly ? version.isDeleted() : withDeleted || !version.isDeleted();
  }

  private static String prefix(Call call) {
    return call.text("subjectPrefix", "").replaceFirst("^:[.*]:", "");
  }

  private JsonNode byId(Call call) {
    return schema(
        call,
        view -> id(call, view),
        view -> view.anyWithId(id(call, view), call.text("subject", "")));
  }

  private JsonNode byGuid(Call call) {
    String guid = call.path("guid");
    return schema(call, view -> view.all().idOfGuid(guid), view -> view.anyWithGuid(guid));
  }

  /** An id never changes its meaning, so consumers get it even while the topic has no leader. */
  private JsonNode schema(Call call, ToIntFunction<View> id, Function<View, Version> version) {
    try {
      store.catchUp();
    } catch (IOException noLeader) {
      if (store
          .known(subject -> true)
          .filter(known -> !known.all().withId(id.applyAsInt(known)).isEmpty())
          .isEmpty()) {
        View unused = view(call);
      }
    }
    View view = store.known(readableBy(call.user())).orElseThrow();
    auditIfHidden(call, view, id.applyAsInt(view));
    return view.toJson(version.apply(view), call.text("format", ""))
        .remove(List.of("subject", "version", "deleted"));
  }

  private void addSubjects() {
    get(
            "/subjects",
            call -> {
              View view = view(call);
              boolean isDeletedOnly = flag(call, "deletedOnly");
              return view.names(prefix(call), wanted(call))
                  .filter(name -> !isDeletedOnly || view.live(name).isEmpty());
            })
        .filtersBy(Permission.DESCRIBE_TOPIC);
    add("POST", SUBJECT, this::lookUp).needs(Permission.DESCRIBE_TOPIC);
    add(
            "DELETE",
            SUBJECT,
            call ->
                change(
                    call,
                    Change.Kind.DELETE,
                    subject(call, Permission.DELETE_TOPIC),
                    0,
                    "permanent",
                    null))
        .needs(Permission.DELETE_TOPIC);
    get(
            SUBJECT + "/versions",
            call -> {
              String subject = subject(call);
              return viewOf(call, subject)
                  .versions(subject, flag(call, "deleted") || flag(call, "deletedOnly"))
                  .stream()
                  .filter(wanted(call))
                  .map(Version::number);
            })
        .needs(Permission.DESCRIBE_TOPIC);
    add("POST", SUBJECT + "/versions", this::register).needs(Permission.WRITE_TOPIC);
    get(
            VERSION,
            call ->
                withVersion(call, (view, version) -> view.toJson(version, call.text("format", ""))))
        .needs(Permission.DESCRIBE_TOPIC);
    get(
            VERSION + "/schema",
            call ->
                withVersion(
                    call,
                    (view, version) ->
                        view.toJson(version, call.text("format", "")).get("schema").asText()))
        .needs(Permission.DESCRIBE_TOPIC);
    get(
            VERSION + "/referencedby",
            call -> withVersion(call, (view, version) -> view.referrerIds(version).stream()))
        .needs(Permission.DESCRIBE_TOPIC);
    add(
            "DELETE",
            VERSION,
            call -> {
              String subject = subject(call, Permission.DELETE_TOPIC);
              int number = View.numberOf(call.path("version"));
              // A retry must not delete the version that is the latest by then.
              int pinned =
                  number < 0
                      ? view(call).version(subject, number, flag(call, "permanent")).number()
                      : number;
              return change(call, Change.Kind.DELETE, subject, pinned, "permanent", null);
            })
        .needs(Permission.DELETE_TOPIC);
    get(SUBJECT + "/metadata", this::byMetadata).needs(Permission.DESCRIBE_TOPIC);
    add("POST", "/compatibility" + SUBJECT + "/versions", call -> check(call, null))
        .needs(Permission.DESCRIBE_TOPIC);
    add("POST", "/compatibility" + VERSION, call -> check(call, call.path("version")))
        .needs(Permission.DESCRIBE_TOPIC);
  }

  private Object withVersion(Call call, BiFunction<View, Version, Object> response) {
    String subject = View.subjectOf(call.path("subject"));
    int number = View.numberOf(call.path("version"));
    View view = view(call);
    Version found = view.all().versionsOf(subject).get(number);
    if (found == null || !view.isVisible(found)) {
      call.user().require(Permission.DESCRIBE_TOPIC, View.topicOf(subject));
    }
    view.requireNoAlias(subject);
    return response.apply(view, view.version(subject, number, flag(call, "deleted")));
  }

  /** A user who may not read the subject finds the versions that a readable schema refers to. */
  private JsonNode lookUp(Call call) {
    String subject = View.subjectOf(call.path("subject"));
    View view = view(call);
    boolean withDeleted = flag(call, "deleted");
    boolean mayRead = view.mayRead().test(subject);
    Predicate<Version> isWanted =
        version -> (withDeleted || !version.isDeleted()) && (mayRead || view.isVisible(version));
    Optional<Version> found =
        view.all().versionsOf(subject).values().stream().anyMatch(isWanted)
            ? new Candidate(view, subject, body(call), flag(call, "normalize")).find(isWanted)
            : Optional.empty();
    if (found.isEmpty()) {
      call.user().require(Permission.DESCRIBE_TOPIC, View.topicOf(subject));
      view.requireNoAlias(subject);
      List<Version> unused = view.versions(subject, withDeleted);
      throw new RegistryException(RegistryException.NO_SCHEMA, "Schema not found");
    }
    return view.toJson(found.get(), call.text("format", ""));
  }

  private JsonNode register(Call call) {
    String subject = subject(call, Permission.WRITE_TOPIC);
    JsonNode body = body(call);
    if (body.path("id").asInt() > 0) {
      call.user().require(Permission.ALTER_CLUSTER_CONFIGS); // All subjects share the ids.
    }
    return change(call, Change.Kind.REGISTER, subject, 0, "normalize", body);
  }

  private JsonNode byMetadata(Call call) {
    String subject = subject(call);
    List<String> keys = call.texts("key");
    List<String> values = call.texts("value");
    return viewOf(call, subject).versions(subject, flag(call, "deleted")).stream()
        .map(Version::toJson)
        .filter(json ->
            keys.size() == values.size()
                && IntStream.range(0, keys.size())
                    .allMatch(i ->
                        values
                            .get(i)
                            .equals(
                                json.path("metadata")
                                    .path("properties")
                                    .path(keys.get(i))
                                    .textValue())))
        .reduce((older, newer) -> newer)
        .orElseThrow(() -> new RegistryException(RegistryException.NO_SCHEMA, "Schema not found"));
  }

  /**
   * @param version null for those that a registration would check
   */
  private JsonNode check(Call call, String version) {
    String subject = subject(call);
    int number = version == null ? -1 : View.numberOf(version);
    JsonNode body = body(call);
    View view = view(call);
    boolean isNew = view.live(subject).isEmpty();
    if (isNew && number > 0) {
      throw RegistryException.noVersion(number);
    }
    ObjectNode result = Nodes.object();
    List<String> problems;
    try {
      Candidate candidate = new Candidate(view, subject, body, flag(call, "normalize"));
      problems =
          version == null || isNew
              ? candidate.problems()
              : candidate.problemsWith(List.of(view.version(subject, number, false)));
      if (flag(call, "warnings")) { // Only on request, since clients may reject unknown fields.
        result.set("warnings", Nodes.of(candidate.warnings()));
      }
    } catch (RegistryException e) {
      if (e.code() != RegistryException.INVALID_SCHEMA || !flag(call, "verbose")) {
        throw e;
      }
      problems = List.of(e.getMessage());
    }
    result.put("is_compatible", problems.isEmpty());
    return flag(call, "verbose") ? result.set("messages", Nodes.of(problems)) : result;
  }

  private interface Setting {
    Object of(View view, String subject, boolean inherits);
  }

  private void addSettings(Change.Kind kind, String path, Setting setting) {
    get(path, call -> setting.of(view(call), "", true)).forAnybody();
    get(
            path + "/{subject}",
            call -> {
              String subject = subject(call);
              return setting.of(view(call), subject, flag(call, "defaultToGlobal"));
            })
        .needs(Permission.DESCRIBE_TOPIC);
    for (String method : List.of("PUT", "DELETE")) {
      add(
              method,
              path,
              call -> {
                call.user().require(Permission.ALTER_CLUSTER_CONFIGS);
                return change(call, kind, "", 0, "force", method.equals("PUT") ? body(call) : null);
              })
          .needs(Permission.ALTER_CLUSTER_CONFIGS);
      add(
              method,
              path + "/{subject}",
              call ->
                  change(
                      call,
                      kind,
                      subject(call, Permission.ALTER_TOPIC_CONFIGS),
                      0,
                      "force",
                      method.equals("PUT") ? body(call) : null))
          .needs(Permission.ALTER_TOPIC_CONFIGS);
    }
  }
}
