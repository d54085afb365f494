import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.avro.AvroSchema;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.CachedSchemaRegistryClient;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.entities.SchemaReference;
import org.apache.flink.avro.registry.confluent.shaded.io.confluent.kafka.schemaregistry.client.rest.exceptions.RestClientException;
import org.apache.flink.avro.shaded.org.apache.avro.Schema;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericData;
import org.apache.flink.avro.shaded.org.apache.avro.generic.GenericDatumReader;
import org.apache.flink.avro.shaded.org.apache.avro.io.DecoderFactory;

/**
 * Confluent's Java client, as Flink relocates it: JavaClient.java URL. It prints "ok" at its end.
 */
class JavaClient {
  static final String PART =
      "{\"type\":\"record\",\"name\":\"Part\",\"fields\":[{\"name\":\"a\",\"type\":\"int\"}]}";
  static String url;

  static CachedSchemaRegistryClient client() {
    return new CachedSchemaRegistryClient(url, 10);
  }

  static AvroSchema schema(String moreFields) {
    String text =
        "{'type':'record','name':'R','fields':[{'name':'part','type':'Part'}" + moreFields + "]}";
    return new AvroSchema(
        text.replace('\'', '"'),
        List.of(new SchemaReference("Part", "java/part", 1)),
        Map.of("Part", PART),
        null);
  }

  static void fails(int code, Callable<?> call) throws Exception {
    try {
      throw new AssertionError("expected " + code + ", got " + call.call());
    } catch (RestClientException e) {
      assert e.getErrorCode() == code && ("" + code).startsWith("" + e.getStatus()) : e;
    }
  }

  public static void main(String[] arguments) throws Exception {
    url = arguments[0];
    client().register("java/part", new AvroSchema(PART));
    int first = client().register("java-value", schema(""));
    int second =
        client().register("java-value", schema(",{'name':'b','type':'int','default':7}"), true);
    assert client().getId("java-value", schema("")) == first;
    assert client().getLatestSchemaMetadata("java-value").getId() == second;
    assert client().getAllSubjects().contains("java/part");
    assert client().getAllVersionsById(first).size() == 1;

    Schema writer = (Schema) client().getSchemaById(first).rawSchema();
    Schema reader = (Schema) client().getSchemaById(second).rawSchema();
    Object read =
        new GenericDatumReader<>(writer, reader)
            .read(null, DecoderFactory.get().binaryDecoder(new byte[] {2}, null));
    assert GenericData.get().toString(read).equals("{\"part\": {\"a\": 1}, \"b\": 7}") : read;

    AvroSchema broken = schema(",{'name':'c','type':'int'}");
    assert client().testCompatibilityVerbose("java-value", broken).get(0).contains("c");
    fails(40901, () -> client().register("java-value", broken));
    fails(40401, () -> client().getAllVersions("none"));
    fails(40402, () -> client().getSchemaMetadata("java-value", 9));
    fails(40403, () -> client().getSchemaById(999_999));
    fails(40408, () -> client().getCompatibility("java-value"));
    fails(42203, () -> client().updateCompatibility("java-value", "SOME"));
    fails(42206, () -> client().deleteSubject("java/part"));
    assert client().setMode("READONLY", "java-value").equals("READONLY");
    fails(42205, () -> client().deleteSubject("java-value"));
    client().deleteMode("java-value");
    fails(40405, () -> client().deleteSubject("java-value", true));
    assert client().deleteSubject("java-value").equals(List.of(1, 2));
    System.out.println("ok");
  }
}
