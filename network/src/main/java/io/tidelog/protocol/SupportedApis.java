package io.tidelog.protocol;

import java.util.EnumMap;
import java.util.Map;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersionCollection;
import org.apache.kafka.common.protocol.ApiKeys;

/** The APIs and versions that a broker accepts and advertises. ApiVersions is always among them. */
public final class SupportedApis {
  /**
   * Produce is accepted from v3, but some librdkafka releases disable features unless v0 is
   * advertised (KAFKA-18659).
   */
  private static final short PRODUCE_ADVERTISED_FROM = 0;

  private final Map<ApiKeys, VersionRange> ranges;

  private record VersionRange(short lowest, short highest) {}

  private SupportedApis(Map<ApiKeys, VersionRange> ranges) {
    this.ranges = ranges;
  }

  /** Starts with ApiVersions alone. */
  public static Builder builder() {
    return new Builder().add(ApiKeys.API_VERSIONS);
  }

  /** Whether the broker accepts this version of the API. */
  public boolean supports(ApiKeys api, short version) {
    VersionRange range = ranges.get(api);
    return range != null && version >= range.lowest && version <= range.highest;
  }

  /** Explains, for a log line, why a request is not accepted. */
  String describeUnsupported(ApiKeys api, short version) {
    VersionRange range = ranges.get(api);
    String rejected = api.name + " v" + version + " is not supported";
    return range == null
        ? rejected
        : rejected + "; the supported versions are v" + range.lowest + " to v" + range.highest;
  }

  /** A new list of the version ranges for an ApiVersions response. */
  public ApiVersionCollection advertised() {
    ApiVersionCollection advertised = new ApiVersionCollection(ranges.size());
    ranges.forEach((api, range) ->
        advertised.add(
            new ApiVersion()
                .setApiKey(api.id)
                .setMinVersion(api == ApiKeys.PRODUCE ? PRODUCE_ADVERTISED_FROM : range.lowest)
                .setMaxVersion(range.highest)));
    return advertised;
  }

  /** Collects APIs. Adding one twice throws {@link IllegalArgumentException}. */
  public static final class Builder {
    private final Map<ApiKeys, VersionRange> ranges = new EnumMap<>(ApiKeys.class);

    private Builder() {}

    /** Adds every version up to the one in {@link PinnedVersions}. */
    public Builder add(ApiKeys api) {
      return add(api, api.oldestVersion(), PinnedVersions.highest(api));
    }

    /** Adds the versions from {@code lowest} to {@code highest}. */
    Builder add(ApiKeys api, int lowest, int highest) {
      if (lowest < api.oldestVersion() || highest > api.latestVersion() || lowest > highest) {
        throw new IllegalArgumentException(
            "Cannot support %s v%d to v%d: Kafka defines v%d to v%d"
                .formatted(api.name, lowest, highest, api.oldestVersion(), api.latestVersion()));
      }
      if (ranges.putIfAbsent(api, new VersionRange((short) lowest, (short) highest)) != null) {
        throw new IllegalArgumentException(api.name + " was added twice");
      }
      return this;
    }

    public SupportedApis build() {
      return new SupportedApis(new EnumMap<>(ranges));
    }
  }
}
