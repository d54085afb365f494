package io.tidelog.schemas;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tidelog.schemas.source.SchemaSource;
import io.tidelog.schemas.source.SchemasTopic;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class WithheldSchemaTest {
  @Test
  void an_id_with_two_schemas_is_asked_for_once_and_blocks_no_other_id() throws IOException {
    int[] ids = {7, 7, 8};
    AtomicInteger reads = new AtomicInteger();
    SchemasTopic.Log log =
        (offset, visitor) -> {
          reads.incrementAndGet();
          for (int i = (int) offset; i < ids.length; i++) {
            String key =
                "{\"keytype\":\"SCHEMA\",\"subject\":\"s\",\"version\":%d}".formatted(i + 1);
            String value = "{\"id\":%d,\"schema\":\"text %d\"}".formatted(ids[i], i);
            if (!visitor.visit(i, key.getBytes(UTF_8), value.getBytes(UTF_8))) {
              return;
            }
          }
        };
    SchemaSource source =
        new CachedSource(new SchemasTopic().in(log), InstantSource.fixed(Instant.EPOCH));

    assertThatThrownBy(() -> source.byId(7)).hasMessageContaining("several schemas");
    reads.set(0);
    assertThatThrownBy(() -> source.byId(7)).hasMessageContaining("several schemas");
    assertThat(reads).hasValue(0);
    assertThat(source.byId(8).orElseThrow().text()).isEqualTo("text 2");
  }
}
