package io.tidelog.cli.cluster;

import io.tidelog.cli.client.BrokerAdmin;
import io.tidelog.cli.client.BrokerOptions;
import io.tidelog.cli.client.OutputOptions;
import io.tidelog.cli.terminal.CommandException;
import io.tidelog.cli.terminal.ExitCode;
import io.tidelog.cli.terminal.Output;
import io.tidelog.cli.terminal.Row;
import io.tidelog.cli.terminal.Streams;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import org.apache.kafka.clients.admin.FeatureMetadata;
import org.apache.kafka.clients.admin.FeatureUpdate;
import org.apache.kafka.clients.admin.FeatureUpdate.UpgradeType;
import org.apache.kafka.clients.admin.FinalizedVersionRange;
import org.apache.kafka.clients.admin.UpdateFeaturesOptions;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.InvalidUpdateVersionException;
import org.apache.kafka.common.protocol.Errors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code tidelog cluster features}. */
@Command(
    name = "features",
    description = {
      "List the feature levels, or turn share groups on or off.",
      "",
      "This also works on a single node. Turning share groups off keeps their state.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  tidelog cluster features",
      "  tidelog cluster features --enable share-groups"
    })
final class FeaturesCommand implements Callable<Integer> {
  private static final String SHARE_GROUPS = "share-groups";
  private static final String SHARE_VERSION = "share.version";
  private static final short WITH_DEAD_LETTERS = 2;

  private final Streams streams;

  @Option(
      names = "--enable",
      paramLabel = "FEATURE",
      description = "Turn a feature on: share-groups. Every node must support it.")
  private String enable;

  @Option(
      names = "--disable",
      paramLabel = "FEATURE",
      description = "Turn a feature off: share-groups. Running share consumers fail.")
  private String disable;

  @Mixin private OutputOptions format;
  @Mixin private BrokerOptions broker;

  FeaturesCommand(Streams streams) {
    this.streams = streams;
  }

  @Override
  public Integer call() {
    if (enable != null && disable != null) {
      throw CommandException.usage("Give either --enable or --disable.");
    }
    String feature = enable != null ? enable : disable;
    if (feature != null && !feature.equals(SHARE_GROUPS)) {
      throw CommandException.usage(
          "The only feature that can be turned on or off is " + SHARE_GROUPS + ".");
    }
    Output output = format.open(streams);
    try (BrokerAdmin admin = BrokerAdmin.open(broker)) {
      if (feature == null) {
        list(admin, output);
      } else {
        set(admin, enable != null, output);
      }
    }
    return ExitCode.OK;
  }

  private static void list(BrokerAdmin admin, Output output) {
    FeatureMetadata features =
        admin.await(
            "the features could not be read", admin.admin().describeFeatures().featureMetadata());
    List<Row> rows = new ArrayList<>();
    new TreeMap<>(features.supportedFeatures())
        .forEach((name, supported) -> {
          FinalizedVersionRange level = features.finalizedFeatures().get(name);
          rows.add(
              Row.of("feature")
                  .with("name", name)
                  .with("level", level == null ? 0 : (int) level.maxVersionLevel())
                  .with("maxLevel", (int) supported.maxVersion()));
        });
    output.table(rows);
  }

  private void set(BrokerAdmin admin, boolean isOn, Output output) {
    FeatureUpdate update =
        isOn
            ? new FeatureUpdate(WITH_DEAD_LETTERS, UpgradeType.UPGRADE)
            : new FeatureUpdate((short) 0, UpgradeType.SAFE_DOWNGRADE);
    String state = isOn ? "on" : "off";
    KafkaFuture<Void> result =
        admin
            .admin()
            .updateFeatures(Map.of(SHARE_VERSION, update), new UpdateFeaturesOptions())
            .all();
    try {
      admin.await("share groups could not be turned " + state, result);
    } catch (CommandException failure) {
      if (isOn && isUnsupported(result)) {
        throw CommandException.failed(
            failure.getMessage()
                + " Upgrade every node first, and remove the nodes that are gone for good.");
      }
      throw failure;
    }
    output.result(
        Row.of("feature").with("name", SHARE_VERSION).with("level", (int) update.maxVersionLevel()),
        "Share groups are " + state + ".");
  }

  private static boolean isUnsupported(KafkaFuture<Void> failed) {
    return failed
        .toCompletionStage()
        .toCompletableFuture()
        .handle((done, cause) ->
            Errors.maybeUnwrapException(cause) instanceof InvalidUpdateVersionException)
        .getNow(false);
  }
}
