package io.tidelog.registry.node;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.coordinator.group.Groups;
import io.tidelog.disk.WouldBlockException;
import io.tidelog.feature.NodeCall;
import io.tidelog.feature.NodeFeature;
import io.tidelog.feature.RegistrySpec;
import io.tidelog.feature.SchemaIds;
import io.tidelog.health.FeatureReport;
import io.tidelog.health.FeatureReport.Problem;
import io.tidelog.protocol.OneLine;
import io.tidelog.registry.store.AmbiguousMessages;
import io.tidelog.registry.store.Change;
import io.tidelog.registry.store.Level;
import io.tidelog.registry.store.Nodes;
import io.tidelog.registry.store.RegistryException;
import io.tidelog.registry.store.SchemaStore;
import io.tidelog.registry.store.Subjects;
import io.tidelog.registry.store.Unsupported;
import io.tidelog.registry.store.View;
import io.tidelog.replica.CombinedNode;
import io.tidelog.storage.append.RecordRule;
import io.tidelog.storage.config.LogSettings;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The registry of one broker. It follows the topic, even without client requests. Thread-safe. */
public final class NodeRegistry implements NodeFeature, SchemaIds {
  public static final String LEVEL = "tidelog.registry.compatibility.level";

  private static final Logger LOG = LoggerFactory.getLogger(NodeRegistry.class);
  private static final long FOLLOW_EVERY_MS = 1000;
  private static final int MAX_LISTED = 10;

  private final NodeLog log;
  private final SchemaStore store;

  /** Neither is interrupted, because that would close the log's files. */
  private final ScheduledExecutorService follower = thread("tidelog-registry");

  private final ScheduledExecutorService decider = thread("tidelog-registry-writes");

  private volatile List<Problem> problems = List.of();
  private volatile boolean isClosed;

  /** Once the topic has existed, only a write creates it again. */
  private boolean hasSeenTopic;

  /**
   * The state and offset that {@link #unsupported} describes, so an idle registry scans nothing.
   */
  private Subjects inspected;

  private long inspectedTo;
  private List<Problem> unsupported = List.of();

  public NodeRegistry(CombinedNode node, Groups groups, InstantSource clock) {
    this.log = new NodeLog(node, groups, clock, () -> isClosed);
    this.store =
        new SchemaStore(
            log,
            new PooledSchemas(node.cache().limits()),
            Level.of(node.cache().settings().explicit().getOrDefault(LEVEL, "backward")),
            System::nanoTime);
    Future<?> unused =
        follower.scheduleWithFixedDelay(this::follow, 0, FOLLOW_EVERY_MS, TimeUnit.MILLISECONDS);
  }

  private static ScheduledExecutorService thread(String name) {
    return Executors.newSingleThreadScheduledExecutor(task -> {
      Thread thread = new Thread(task, name);
      thread.setDaemon(true);
      return thread;
    });
  }

  public SchemaStore store() {
    return store;
  }

  private void follow() {
    try {
      JsonNode unused =
          Nodes.parse(Nodes.object().toString()); // Loads the classes before the first request.
      if (!hasSeenTopic) {
        log.createIfMissing(); // Before a client's request creates it with a retention.
        hasSeenTopic = true;
      }
      Subjects all = store.catchUp();
      List<Long> skipped = all.unreadableOffsets();
      List<Problem> found = new ArrayList<>();
      store
          .whyReadOnly()
          .ifPresent(why ->
              found.add(
                  new Problem(
                      RegistrySpec.REGISTRY_READ_ONLY,
                      "",
                      "the schema registry serves only reads",
                      "No schema can be registered, because " + why)));
      if (!skipped.isEmpty()) {
        found.add(
            new Problem(
                RegistrySpec.SCHEMAS_UNREADABLE,
                "",
                "the schema registry skips %d of the records in _schemas, the first at offset %d"
                    .formatted(skipped.size(), skipped.get(0)),
                "Their ids are not given again. Read them with `tidelog consume _schemas --from %d`. Produce a valid value or a tombstone with the same key, then run `tidelog schemas take-over`."
                    .formatted(skipped.get(0))));
      }
      if (all != inspected || all.next() != inspectedTo) {
        inspected = all;
        inspectedTo = all.next();
        unsupported =
            Unsupported.in(all).stream().limit(MAX_LISTED).map(NodeRegistry::problemWith).toList();
      }
      found.addAll(unsupported);
      AmbiguousMessages.in(all).stream()
          .limit(MAX_LISTED)
          .map(NodeRegistry::problemWith)
          .forEach(found::add);
      problems = List.copyOf(found);
    } catch (IOException | RuntimeException | Error e) {
      LOG.debug("The schema registry cannot read its topic", e);
      problems =
          List.of(
              new Problem(
                  RegistrySpec.REGISTRY_UNAVAILABLE,
                  "",
                  "the schema registry cannot read _schemas: " + e.getMessage(),
                  "It serves only the ids that it has read. If _schemas exists, give its partition a leader. Otherwise remove what prevents its creation."));
    }
  }

  /** Health shows a problem only with Describe on its topic, as the registry shows a subject. */
  private static Problem problemWith(AmbiguousMessages.Found found) {
    return new Problem(
        RegistrySpec.SCHEMAS_AMBIGUOUS,
        View.topicOf(found.subject()),
        "consumers may read the Protobuf message %s of subject %s, version %d, as another message"
            .formatted(OneLine.of(found.message()), OneLine.of(found.subject()), found.version()),
        "It follows a map, and with normalize=true clients disagree on its index. Only records whose own type is such a nested message are affected. Turn off normalize.schemas in the producer, or declare the message before the map.");
  }

  private static Problem problemWith(Unsupported found) {
    return new Problem(
        RegistrySpec.SCHEMAS_UNSUPPORTED,
        found.topic(),
        "the schema registry does not support %s in %s"
            .formatted(OneLine.of(found.feature()), OneLine.of(found.subject())),
        "Another registry has stored this in _schemas. `tidelog schemas inspect` lists each case with its effect.");
  }

  @Override
  public FeatureReport report() {
    return FeatureReport.of(RegistrySpec.CHECK, problems.stream());
  }

  @Override
  public List<NodeCall> calls() {
    return List.of(
        NodeLog.DECIDE.servedBy(lines ->
            CompletableFuture.supplyAsync(
                () -> NodeLog.linesOf(decide(lines)),
                task -> {
                  if (isClosed) {
                    task.run(); // It fails at once, and the sender tries the next leader.
                  } else {
                    decider.execute(task);
                  }
                })));
  }

  private JsonNode decide(List<String> lines) {
    try {
      return Nodes.object().set("response", store.decide(Change.of(NodeLog.jsonOf(lines))));
    } catch (RegistryException e) {
      return Nodes.object().put("code", e.code()).put("message", e.getMessage());
    } catch (IOException e) {
      return Nodes.object().put("code", NodeLog.TRY_AGAIN).put("message", e.getMessage());
    }
  }

  @Override
  public RecordRule ruleFor(String topic, LogSettings.SchemaValidation parts) {
    return new SchemaRule(store, topic, parts);
  }

  /** Records of any registry pass, so that a copy of the topic and a repair work. */
  @Override
  public RecordRule ruleForOwnTopic() {
    return (record, mayWait) -> {
      if (!mayWait) {
        throw new WouldBlockException(); // A value can have megabytes of JSON.
      }
      return Subjects.canRead(
              record.hasKey() ? Utils.toArray(record.key()) : null,
              record.hasValue() ? Utils.toArray(record.value()) : null)
          ? null
          : "_schemas belongs to the schema registry, and this is not a registry record. Register a schema with `tidelog schemas register`";
    };
  }

  @Override
  public Phase shutdownPhase() {
    return Phase.LAST_WRITES;
  }

  @Override
  public void close() {
    isClosed = true;
    store.close();
    try {
      for (ScheduledExecutorService thread : List.of(follower, decider)) {
        thread.shutdown();
        thread.awaitTermination(5, TimeUnit.SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
