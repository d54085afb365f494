package io.tidelog.config;

import java.util.List;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;
import org.apache.kafka.common.requests.DescribeConfigsResponse;
import org.apache.kafka.metadata.KafkaConfigSchema;

/**
 * One entry of a DescribeConfigs response.
 *
 * @param type null if it is unknown
 * @param documentation null if there is none
 * @param value the value in effect; null if there is none
 * @param synonyms every value that is set, then the default, in order of precedence; may be empty
 */
public record DescribedConfig(
    String name,
    ConfigDef.Type type,
    String documentation,
    String value,
    List<ConfigValue> synonyms,
    boolean isReadOnly) {

  /** An entry for one of Kafka's config keys that clients may alter. */
  public static DescribedConfig of(
      ConfigDef.ConfigKey key, String value, List<ConfigValue> synonyms) {
    return new DescribedConfig(key.name, key.type, key.documentation, value, synonyms, false);
  }

  /** The protocol's code for the source of the value in effect. */
  public byte source() {
    return code(synonyms.isEmpty() ? ConfigSource.DEFAULT_CONFIG : synonyms.get(0).source());
  }

  /** The entry as the response carries it, without sensitive values. */
  public DescribeConfigsResourceResult toResult(DescribeConfigsRequestData request) {
    DescribeConfigsResourceResult result =
        new DescribeConfigsResourceResult()
            .setName(name)
            .setValue(isSensitive() ? null : value)
            .setIsSensitive(isSensitive())
            .setConfigSource(source())
            .setReadOnly(isReadOnly)
            .setConfigType(code(type));
    if (request.includeSynonyms()) {
      result.setSynonyms(synonyms.stream().map(this::toSynonym).toList());
    }
    // The field's own default is an empty string, not null.
    return result.setDocumentation(request.includeDocumentation() ? documentation : null);
  }

  /** As in Kafka, a config of unknown type is treated as a password. */
  private boolean isSensitive() {
    return type == null || type == ConfigDef.Type.PASSWORD;
  }

  private DescribeConfigsSynonym toSynonym(ConfigValue synonym) {
    return new DescribeConfigsSynonym()
        .setName(synonym.name())
        .setValue(isSensitive() ? null : synonym.value())
        .setSource(code(synonym.source()));
  }

  private static byte code(ConfigDef.Type type) {
    return type == null
        ? DescribeConfigsResponse.ConfigType.UNKNOWN.id()
        : DescribeConfigsResponse.ConfigType.valueOf(type.name()).id();
  }

  private static byte code(ConfigSource source) {
    return KafkaConfigSchema.translateConfigSource(source).id();
  }
}
