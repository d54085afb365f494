package io.tidelog.schemas;

import static io.tidelog.schemas.Known.bytes;
import static io.tidelog.schemas.Known.decode;
import static io.tidelog.schemas.Known.json;
import static io.tidelog.schemas.Known.text;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.schemas.source.Registered.Reference;
import io.tidelog.schemas.source.SchemaSource;
import io.tidelog.schemas.source.SchemasTopic;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SchemasTest {
  @TempDir Path directory;
  private long nowMs;

  private Schemas schemas(SchemaSource... sources) {
    return new Schemas(List.of(sources), () -> Instant.ofEpochMilli(nowMs));
  }

  private Path write(String name, String text) throws IOException {
    Files.createDirectories(directory.resolve(name).getParent());
    return Files.writeString(directory.resolve(name), json(text));
  }

  @Test
  void what_has_no_prefix_is_left_alone() {
    Known source = new Known();
    for (String hex : List.of("", "00000000", "0100000001", "0000000000000007")) {
      assertThat(schemas(source).decode(bytes(hex), null)).isNull();
    }
    assertThat(source.lookUps).isZero();
  }

  @Test
  void the_latest_version_of_a_subject_is_looked_up_again_after_ten_seconds() throws Exception {
    Known source = new Known().add("'int'");
    Schemas schemas = schemas(source);
    assertThat(schemas.has("s1")).isTrue();

    source.all.clear();
    nowMs += CachedSource.RETRY_MS;

    assertThat(schemas.has("s1")).isFalse();
  }

  @Test
  void a_file_comes_first_and_then_each_source() throws Exception {
    Schemas schemas = schemas(new Known().add("'int'"), new Known().add("'float'").add("'string'"));
    SchemaFile file = SchemaFile.read(write("a.avsc", "['null','boolean']"), null);

    assertThat(text(schemas.decode(bytes("0000000001 00"), file))).isEqualTo("null");
    assertThat(text(schemas.decode(bytes("0201"), file))).isEqualTo("true");
    assertThat(text(schemas.decode(bytes("0000000001 08"), file))).isEqualTo("4");
    assertThat(text(schemas.decode(bytes("0000000002 00"), null))).isEqualTo("\"\"");
    assertThat(schemas.decode(bytes("0000000003"), null).error())
        .isEqualTo("schema 3 is not available: it is not in memory; it is not in memory");
  }

  @Test
  void avro_without_a_prefix_may_start_with_a_zero() throws Exception {
    SchemaFile file = SchemaFile.read(write("a.avsc", "\ufeff'double'"), null);
    assertThat(text(schemas().decode(bytes("000000001000f03f"), file))).startsWith("1.00001");
  }

  @Test
  void a_file_imports_from_its_source_tree() throws Exception {
    write("shop/b.proto", "syntax = 'proto3'; message B { int32 n = 1; }");
    Path proto =
        write(
            "shop/a.proto",
            "syntax = 'proto3'; import 'shop/b.proto'; message X {} message A { B b = 1; }");
    assertThat(
            SchemaFile.read(proto, "A").encoder(null).encode(json("{'b':{'n':1}}").getBytes(UTF_8)))
        .asHexString()
        .isEqualTo("0A020801");

    write("json/n.json", "{'type':'number'}");
    write("outside.json", "{'maximum':5}");
    write("json/b.json", "{'$id':'https://example.org/b.json','minimum':0}");
    Path schema =
        write(
            "json/a.json",
            "{'allOf':[{'$ref':'n.json'},{'$ref':'../outside.json'},{'$ref':'https://example.org/b.json'}]}");
    Encoder encoder = SchemaFile.read(schema, null).encoder(null);
    assertThat(encoder.encode(" 1 ".getBytes(UTF_8))).asString().isEqualTo("1");
    assertThatThrownBy(() -> encoder.encode("true".getBytes(UTF_8))).hasMessageContaining("number");
    assertThatThrownBy(() -> encoder.encode("6".getBytes(UTF_8))).hasMessageContaining("maximum");
    assertThatThrownBy(() -> encoder.encode("-1".getBytes(UTF_8))).hasMessageContaining("minimum");
  }

  @Test
  void references_are_followed_and_a_cycle_ends() {
    Known source =
        new Known()
            .add("{'type':'array','items':'B'}", new Reference("B", "s2", 1))
            .add(
                "{'type':'record','name':'B','fields':[{'name':'c','type':'C'}]}",
                new Reference("C", "s3", 1))
            .add("{'type':'enum','name':'C','symbols':['X']}", new Reference("B", "s2", 1))
            .add("'D'", new Reference("D", "s9", 1));
    assertThat(text(decode(source.schemas(), "020000"))).isEqualTo(json("[{'c':'X'}]"));
    assertThat(source.schemas().decode(bytes("0000000004"), null).error())
        .endsWith("it refers to version 1 of subject s9, which is not in memory");
  }

  @Test
  void a_source_that_is_down_is_asked_again_later_and_known_schemas_stay() {
    Known source = new Known().add("'int'").add("'int'").add("'int'");
    Schemas schemas = schemas(source);
    assertThat(text(decode(schemas, "02"))).isEqualTo("1");

    source.isDown = true;
    nowMs += CachedSource.KEEP_MS;
    assertThat(schemas.decode(bytes("0000000002 02"), null).error()).endsWith("memory is down");
    assertThat(schemas.decode(bytes("0000000003 02"), null).error()).endsWith("memory is down");
    assertThat(text(decode(schemas, "02"))).isEqualTo("1");
    assertThat(source.lookUps).isEqualTo(2);

    source.isDown = false;
    nowMs += CachedSource.RETRY_MS;
    assertThat(text(schemas.decode(bytes("0000000002 02"), null))).isEqualTo("1");
  }

  @Test
  void binary_data_that_looks_like_many_ids_does_not_flood_a_source() {
    Known source = new Known();
    Schemas schemas = schemas(source);
    for (int id = 1; id < 1000; id++) {
      assertThat(schemas.decode(ByteBuffer.allocate(8).putInt(1, id), null).error()).isNotNull();
    }
    assertThat(source.lookUps).isEqualTo(CachedSource.MAX_MISSES);
  }

  @Test
  void what_one_user_may_read_is_not_cached_for_another() {
    Schemas shared = schemas();
    assertThat(text(decode(shared.and(new Known().add("'int'")), "02"))).isEqualTo("1");
    assertThat(decode(shared.and(new Known()), "02").error()).isNotNull();
  }

  private static List<String> stored(String subject, int version, int id, boolean isDeleted) {
    return List.of(
        "{'keytype':'SCHEMA','subject':'%s','version':%d,'magic':1}".formatted(subject, version),
        "{'subject':'%s','version':%d,'id':%d,'schema':'%s','deleted':%s}"
            .formatted(subject, version, id, subject + version, isDeleted));
  }

  @Test
  void the_topic_follows_deletions_contexts_and_compaction() throws IOException {
    NavigableMap<Long, List<String>> log = new TreeMap<>();
    SchemaSource topic =
        new SchemasTopic()
            .in((from, visitor) -> {
              for (var record : log.tailMap(from, true).entrySet()) {
                List<byte[]> parts =
                    record.getValue().stream().map(part -> json(part).getBytes(UTF_8)).toList();
                if (!visitor.visit(record.getKey(), parts.get(0), parts.get(1))) {
                  break;
                }
              }
            });
    log.put(0L, List.of("not JSON", ""));
    log.put(1L, stored("a", 1, 1, false));
    log.put(2L, stored("a", 2, 2, false));
    log.put(3L, stored(":.other:a", 1, 1, false));
    assertThat(topic.byId(1).orElseThrow().text()).isEqualTo("a1");
    assertThat(topic.bySubject("a", SchemaSource.LATEST).orElseThrow().id()).isEqualTo(2);

    log.remove(2L);
    log.put(4L, stored("a", 2, 2, true));
    assertThat(topic.byId(2).orElseThrow().text()).isEqualTo("a2");
    assertThat(topic.bySubject("a", SchemaSource.LATEST).orElseThrow().id()).isEqualTo(1);

    log.put(
        5L, List.of("{'keytype':'DELETE_SUBJECT','subject':'a'}", "{'subject':'a','version':2}"));
    assertThat(topic.bySubject("a", SchemaSource.LATEST)).isEmpty();
    assertThat(topic.bySubject("a", 1)).isPresent();
    assertThat(topic.byId(3)).isEmpty();
  }

  @Test
  void avro_that_also_matches_without_its_first_five_bytes_is_read_whole() throws Exception {
    SchemaFile file =
        SchemaFile.read(
            write(
                "a.avsc",
                "{'type':'record','name':'R','fields':[{'name':'n','type':'int'},{'name':'s','type':'string'}]}"),
            null);
    // The first space is also the length of the rest.
    String value = json("{'n':0,'s':'Your order has a note'}");
    ByteBuffer bytes = ByteBuffer.wrap(file.encoder(null).encode(value.getBytes(UTF_8)));
    assertThat(text(schemas().decode(bytes, file))).isEqualTo(value);
  }

  @Test
  void a_header_has_the_guid_and_the_message_indexes_and_wins_over_a_prefix() {
    Schemas schemas =
        new Known()
            .add("syntax = 'proto3'; message A {} message B { int32 x = 1; }")
            .add("'bytes'")
            .schemas();
    String guid = "01" + "00".repeat(15);
    assertThat(schemas.decode(bytes("0803"), bytes(guid + "01 0202"), null).name()).isEqualTo("B");
    ByteBuffer likePrefix = bytes("0000000001 00");
    assertThat(text(schemas.decode(likePrefix, bytes(guid + "02"), null)))
        .isEqualTo("\"AAAAAAEA\"");
    assertThat(schemas.decode(likePrefix, bytes(guid + "03"), null).error())
        .contains("-000000000003 is not available");
    assertThat(schemas.decode(likePrefix, bytes(guid), null).error()).contains("its header");
  }
}
