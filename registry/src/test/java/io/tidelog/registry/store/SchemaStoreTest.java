package io.tidelog.registry.store;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.tidelog.testkit.Sample;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Registries on a log in memory, which fails, is compacted and is restored. */
class SchemaStoreTest {
  private static final class AnyHeap implements SchemaHeap {
    @Override
    public void use(long bytes) {}

    @Override
    public Optional<String> reject(long bytes) {
      return Optional.empty();
    }

    @Override
    public long loadableBytes() {
      return Long.MAX_VALUE;
    }
  }

  private MemoryLog log = new MemoryLog();
  private long nanos;

  /** It gives up after one attempt. */
  private SchemaStore start() {
    return new SchemaStore(log, new AnyHeap(), Level.NONE, () -> nanos += 60_000_000_000L);
  }

  private static String schema(int number) {
    return "{\"type\":\"fixed\",\"name\":\"F\",\"size\":" + (number + 1) + "}";
  }

  private static JsonNode register(SchemaStore store, String subject, int number) {
    return store.change(
        new Change(
            Change.Kind.REGISTER,
            subject,
            0,
            false,
            Nodes.object().put("schema", schema(number)),
            "test"),
        any -> true);
  }

  private static boolean isReplacedBy(Version old, JsonNode added) {
    return old.isDeleted()
        && old.subject().equals(added.get("subject").asText())
        && old.id() == added.get("id").asInt();
  }

  private static List<Version> stateOf(SchemaStore store) {
    Subjects all = store.current(any -> true).all();
    return all.names().stream().flatMap(name -> all.versionsOf(name).values().stream()).toList();
  }

  @Test
  void no_id_is_given_twice_no_version_is_lost_or_revived_and_all_agree() {
    for (int seed = 0;
        seed < Integer.getInteger("tidelog.runs", Sample.isLongRun() ? 20 : 6);
        seed++) {
      Random random = new Random(seed);
      log = new MemoryLog();
      log.faults = () -> random.nextInt(12);
      SchemaStore[] stores = {start(), start(), start()};
      Map<Integer, String> given = new HashMap<>();
      List<Version> expected = List.of();
      for (int step = 0; step < 150; step++) {
        String place = "seed " + seed + ", step " + step;
        int index = random.nextInt(stores.length);
        String subject = "s" + random.nextInt(3);
        int choice = random.nextInt(20);
        try {
          if (choice < 8) {
            JsonNode added = register(stores[index], subject, random.nextInt(40));
            assertThat(stateOf(start()))
                .as(place)
                .containsAll(expected.stream().filter(old -> !isReplacedBy(old, added)).toList())
                .anyMatch(one -> one.toJson().equals(added) && !one.isDeleted());
          } else if (choice < 15) {
            Change change =
                new Change(
                    Change.Kind.DELETE,
                    subject,
                    random.nextInt(3),
                    random.nextBoolean(),
                    null,
                    "test");
            stores[index].change(change, any -> true);
            assertThat(stateOf(start()))
                .as(place)
                .noneMatch(one ->
                    one.subject().equals(subject)
                        && (change.version() == 0 || change.version() == one.number())
                        && (change.flag() || !one.isDeleted()));
          } else if (choice < 19) {
            log.compact(random.nextLong(log.end + 1));
            log.epoch += random.nextInt(2);
            stores[index] = random.nextBoolean() ? start() : stores[index];
            assertThat(stateOf(stores[index])).as(place).isEqualTo(expected);
          }
        } catch (RegistryException rejectedOrInDoubt) {
          assertThat(rejectedOrInDoubt.code())
              .as(place)
              .isIn(40401, 40402, 40404, 40405, 40406, 40407, 50001);
        }
        expected = stateOf(start());
        assertThat(stateOf(stores[index])).as(place).isEqualTo(expected);
        for (Version one : expected) {
          assertThat(given.computeIfAbsent(one.id(), id -> one.content().text()))
              .as(place)
              .isEqualTo(one.content().text());
        }
      }
    }
  }

  @Test
  void a_restore_leaves_a_gap_once() {
    register(start(), "s", 1);
    log.epoch += 1000;
    assertThat(register(start(), "s", 2).get("id").asInt()).isEqualTo(10_002);
    assertThat(register(start(), "s", 3).get("id").asInt()).isEqualTo(10_003);
  }

  @Test
  void a_log_that_has_lost_its_end_waits_for_an_operator_and_gives_no_id_again() {
    SchemaStore store = start();
    register(store, "s", 1);
    long kept = log.end;
    register(store, "s", 2);
    log.records.tailMap(log.end = kept).clear();
    log.epoch++;

    assertThatThrownBy(() -> register(store, "s", 3))
        .hasMessageContaining("lacks schemas with ids up to 2");
    store.change(
        new Change(Change.Kind.MODE, "", 0, true, Nodes.object().put("mode", "READWRITE"), "test"),
        any -> true);
    assertThat(register(start(), "s", 3).get("id").asInt()).isEqualTo(3);
  }

  private void addForeign(int version, int id) {
    log.add(
        "{\"keytype\":\"SCHEMA\",\"subject\":\"s\",\"version\":" + version + ",\"magic\":1}",
        Nodes.object()
            .put("subject", "s")
            .put("version", version)
            .put("id", id)
            .put("schema", schema(id))
            .put("ts", 5)
            .put("deleted", false)
            .toString(),
        null);
  }

  @Test
  void a_record_that_cannot_be_parsed_is_reported_and_keeps_its_id_and_its_version()
      throws IOException {
    addForeign(1, 4);
    log.add(
        "{\"keytype\":\"SCHEMA\",\"subject\":\"s\",\"version\":2,\"magic\":1}",
        "{\"id\":77,\"schema\":",
        null);
    SchemaStore store = start();
    assertThat(store.catchUp().unreadableOffsets()).containsExactly(1L);
    JsonNode added = register(store, "s", 9);
    assertThat(added.get("id").asInt()).isGreaterThan(77);
    assertThat(added.get("version").asInt()).isEqualTo(3);
  }

  @Test
  void
      it_continues_the_topic_of_another_registry_with_its_keys_and_fields_but_never_writes_beside_one() {
    addForeign(1, 4);
    log.groups = List.of("schema-registry");
    SchemaStore store = start();
    assertThat(register(store, "s", 4).get("id").asInt()).isEqualTo(4);
    assertThatThrownBy(() -> register(store, "s", 9))
        .hasMessageContaining("consumer group schema-registry");

    log.groups = List.of();
    store.change(new Change(Change.Kind.DELETE, "s", 1, false, null, "test"), any -> true);
    SchemaLog.Entry written = log.records.get(log.end - 2);
    assertThat(written.key()).isEqualTo(log.records.get(0L).key());
    assertThat(new String(written.value(), UTF_8)).contains("\"deleted\":true", "\"ts\":5");

    addForeign(2, 5);
    assertThatThrownBy(() -> register(store, "s", 9))
        .hasMessageContaining("serves only reads", "take-over");
    store.change(
        new Change(Change.Kind.MODE, "", 0, true, Nodes.object().put("mode", "READWRITE"), "test"),
        any -> true);
    assertThat(register(store, "s", 9).get("id").asInt()).isEqualTo(6);
  }
}
