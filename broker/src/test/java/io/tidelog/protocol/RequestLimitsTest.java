package io.tidelog.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.sun.management.ThreadMXBean;
import io.tidelog.storage.limit.Limit;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestHeader;
import org.junit.jupiter.api.Test;

/** The count relies on how Kafka's generated classes read, so this checks it for every API. */
class RequestLimitsTest {
  private static final String ELEMENTS = "max.elements";
  private static final String MEMORY = "max.memory";

  private final SupportedApis everything = Frames.everything();

  private static RequestLimits limits(long maxElements, long maxBytes) {
    Limit.Reporting silent = new Limit.Reporting(line -> {}, () -> 0);
    return new RequestLimits(
        new Limit("elements", ELEMENTS, maxElements, "", silent),
        new Limit("memory", MEMORY, maxBytes, "", silent));
  }

  /** The reason why a frame is rejected; empty if it is decoded. */
  private String rejection(ByteBuffer frame, long maxElements, long maxBytes) {
    RequestLimits limits = limits(maxElements, maxBytes);
    try {
      new RequestDecoder(everything, limits).decode(frame.duplicate(), Frames.PEER, null, () -> {});
      return "";
    } catch (BadRequestException e) {
      return e.getMessage();
    }
  }

  @Test
  void every_element_of_every_api_and_version_is_counted_once() {
    int withArrays = 0;
    for (ApiKeys api : ApiKeys.values()) {
      for (short version = api.oldestVersion(); version <= api.latestVersion(); version++) {
        if (!everything.supports(api, version)) {
          continue;
        }
        ByteBuffer frame = ByteBuffer.allocate(1 << 20).put(Frames.header(api, version));
        int start = frame.position();
        int elements = write(api.messageType.requestSchemas()[version], frame);
        frame.flip();
        // The walk that finds the keys must follow every schema too.
        new RequestKeys(
                frame.duplicate().position(start), version, limits(elements, Long.MAX_VALUE))
            .check(api);
        assertThat(rejection(frame, elements, Long.MAX_VALUE))
            .as("%s v%d", api, version)
            .doesNotContain(ELEMENTS);
        if (elements > 0) {
          withArrays++;
          assertThat(rejection(frame, elements - 1, Long.MAX_VALUE))
              .as("%s v%d", api, version)
              .contains(ELEMENTS);
        }
      }
    }
    assertThat(withArrays).isGreaterThan(200);
  }

  /** Writes a value with three elements in each array and two unknown tagged fields per struct. */
  private static int write(Type type, ByteBuffer out) {
    int elements = 0;
    String name = type instanceof Type.DocumentedType documented ? documented.typeName() : "";
    if (type instanceof Schema schema) {
      if (type.isNullable()) {
        out.put((byte) 1);
      }
      for (BoundField field : schema.fields()) {
        elements += write(field.def.type, out);
      }
    } else if (type instanceof TaggedFields) {
      out.put(new byte[] {2, 98, 0, 99, 0});
      elements = 1;
    } else if (type.isArray()) {
      out.put(name.contains("COMPACT") ? new byte[] {4} : new byte[] {0, 0, 0, 3});
      for (int i = 0; i < 3; i++) {
        elements += 1 + write(type.arrayElementType().orElseThrow(), out);
      }
    } else if (name.contains("COMPACT")) {
      out.put(new byte[] {2, 'x'});
    } else if (name.contains("STRING")) {
      out.put(new byte[] {0, 1, 'x'});
    } else if (name.contains("BYTES") || name.contains("RECORDS")) {
      out.put(new byte[] {0, 0, 0, 1, 'x'});
    } else {
      // A number, which must not be taken for the length of an array.
      out.put(new byte[type.sizeOf(null) - 1]).put((byte) 2);
    }
    return elements;
  }

  @Test
  void a_million_elements_are_rejected_before_any_is_allocated() {
    ByteBuffer frame = ByteBuffer.allocate(3 << 20).put(Frames.header(ApiKeys.METADATA, (short) 1));
    frame.putInt(1_000_000).clear();
    assertThat(rejection(frame, 10_000, Long.MAX_VALUE)).contains(ELEMENTS, "at least 1000000");

    ThreadMXBean memory = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    long before = memory.getCurrentThreadAllocatedBytes();
    rejection(frame, 10_000, Long.MAX_VALUE);
    assertThat(memory.getCurrentThreadAllocatedBytes() - before).isLessThan(100_000);
  }

  @Test
  void many_different_strings_with_one_hash_code_are_rejected_and_repeated_ones_are_not() {
    OffsetCommitRequestData colliding = new OffsetCommitRequestData().setGroupId("g");
    OffsetCommitRequestData repeated = new OffsetCommitRequestData().setGroupId("g");
    for (int i = 512; i < 1024; i++) {
      String name = Integer.toBinaryString(i).replace("0", "Aa").replace("1", "BB");
      colliding.topics().add(new OffsetCommitRequestData.OffsetCommitRequestTopic().setName(name));
      repeated.topics().add(new OffsetCommitRequestData.OffsetCommitRequestTopic().setName("t"));
    }

    assertThat(rejection(Frames.of(ApiKeys.OFFSET_COMMIT, (short) 9, colliding), 10_000, 1 << 20))
        .contains("same hash code");
    assertThat(rejection(Frames.of(ApiKeys.OFFSET_COMMIT, (short) 9, repeated), 10_000, 1 << 20))
        .isEmpty();
  }

  @Test
  void tagged_fields_of_the_header_count_too() {
    short version = 12;
    RequestHeader header = new RequestHeader(ApiKeys.METADATA, version, "client", 1);
    for (int tag = 0; tag < 200; tag++) {
      header.data().unknownTaggedFields().add(new RawTaggedField(tag, new byte[0]));
    }
    ByteBuffer frame =
        ByteBuffer.allocate(1_000)
            .put(MessageUtil.toByteBufferAccessor(header.data(), header.headerVersion()).buffer())
            .put(
                MessageUtil.toByteBufferAccessor(new MetadataRequestData().setTopics(null), version)
                    .buffer())
            .flip();
    assertThat(rejection(frame, 198, Long.MAX_VALUE)).contains(ELEMENTS);
    assertThat(rejection(frame, 199, Long.MAX_VALUE)).isEmpty();
  }

  @Test
  void copied_bytes_count_as_heap_and_records_do_not() {
    JoinGroupRequestData join = new JoinGroupRequestData();
    join.protocols()
        .add(new JoinGroupRequestData.JoinGroupRequestProtocol().setMetadata(new byte[100_000]));
    assertThat(rejection(Frames.of(ApiKeys.JOIN_GROUP, (short) 5, join), 10, 100_000))
        .contains(MEMORY);

    ProduceRequestData.TopicProduceData topic = new ProduceRequestData.TopicProduceData();
    topic
        .partitionData()
        .add(
            new ProduceRequestData.PartitionProduceData()
                .setRecords(MemoryRecords.readableRecords(ByteBuffer.allocate(100_000))));
    ProduceRequestData produce = new ProduceRequestData();
    produce.topicData().add(topic);
    assertThat(rejection(Frames.of(ApiKeys.PRODUCE, (short) 9, produce), 10, 100_000)).isEmpty();
  }

  @Test
  void the_keys_of_usual_names_and_partitions_do_not_collide() {
    for (String format : List.of("t%d", "topic-%d", "app-%05d-changelog", "orders.%x")) {
      for (int count : new int[] {1_000, 10_000, 12_000, 25_000}) {
        int[] hashes = IntStream.range(0, count).map(i -> format.formatted(i).hashCode()).toArray();
        KeyCollisions collisions = new KeyCollisions();
        assertThatCode(
                () -> {
                  collisions.checkSized(hashes);
                  collisions.checkGrowing(hashes);
                })
            .as("%s %d", format, count)
            .doesNotThrowAnyException();
      }
    }
    int[] partitions = IntStream.range(0, 10_000).toArray();
    KeyCollisions collisions = new KeyCollisions();
    collisions.checkSized(partitions);
    collisions.checkGrowing(partitions);
  }
}
