package io.tidelog.broker.node;

import io.tidelog.config.ClusterSettings;
import io.tidelog.config.Printable;
import io.tidelog.config.ServerSettings;
import io.tidelog.disk.Disk;
import io.tidelog.disk.NioDisk;
import io.tidelog.metadata.MetadataDirectory;
import io.tidelog.metadata.MetadataReplay;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * Decides what a single address in controller.quorum.bootstrap.servers means, when no other setting
 * asks for a cluster. Kafka's file for a single node has its own address there. A node that is to
 * join another has that node's, and must not become a second cluster.
 */
final class LoneBootstrapServer {
  static final String SETTING = "controller.quorum.bootstrap.servers";

  enum Meaning {
    /** There is no address, or it is this node's. */
    ALONE,
    /** The address is another node's. */
    JOIN,
    /** The address is not this node's, but the node runs alone, with a warning. */
    IGNORED
  }

  private LoneBootstrapServer() {}

  static Meaning meaningIn(Map<String, String> values) {
    List<String> items = ClusterSettings.items(values.getOrDefault(SETTING, ""));
    InetSocketAddress address = items.isEmpty() ? null : ClusterParser.serverAt(items.get(0));
    if (address == null) {
      return Meaning.ALONE;
    }
    ServerSettings settings = new ServerSettings(values);
    if (isOwn(address, settings)) {
      return Meaning.ALONE;
    }
    // Kafka's stock file with other ports. Without a cluster id it could not join anything.
    boolean isLeftOver =
        address.getHostString().equalsIgnoreCase("localhost") && settings.clusterId().isEmpty();
    return isLeftOver || hasRunAlone(settings) ? Meaning.IGNORED : Meaning.JOIN;
  }

  static String warning(Map<String, String> values) {
    return "This node runs alone, although %s=%s is not its own controller listener. To join that controller, set cluster.id and use an empty directory. Otherwise remove the setting."
        .formatted(SETTING, Printable.of(values.get(SETTING)));
  }

  private static boolean isOwn(InetSocketAddress address, ServerSettings settings) {
    String host = address.getHostString();
    List<Listener> named = new ArrayList<>(Listener.parse("listeners", settings.text("listeners")));
    List<String> names = Listener.names(settings.text("controller.listener.names"));
    List<Listener> controllers =
        named.stream().filter(each -> names.contains(each.name())).toList();
    String advertised = settings.explicit().getOrDefault("advertised.listeners", "");
    if (!advertised.isEmpty()) {
      named.addAll(Listener.parse("advertised.listeners", advertised));
    }
    boolean isOwnName =
        host.equalsIgnoreCase("localhost")
            || named.stream()
                .anyMatch(each -> host.equalsIgnoreCase(each.address().getHostString()));
    if (controllers.isEmpty()) {
      return isOwnName || Listener.isThisMachine(host);
    }
    boolean isOwnPort =
        named.stream()
            .filter(each -> names.contains(each.name()))
            .anyMatch(each -> each.address().getPort() == address.getPort());
    return (isOwnName && isOwnPort) || controllers.stream().anyMatch(each -> each.accepts(address));
  }

  /** Earlier releases ignored the address, so a directory may already be a single node's. */
  private static boolean hasRunAlone(ServerSettings settings) {
    Disk disk = new NioDisk();
    for (Path data : NodeSettings.parseDirectories(settings)) {
      MetadataDirectory log = MetadataDirectory.in(disk, data);
      if (disk.isDirectory(log.path())) {
        boolean hadRaftClient = disk.exists(log.path().resolve(MetadataDirectory.QUORUM_STATE));
        try {
          return hadRaftClient ? isOnlyNodeIn(log.read(), settings) : log.hasRecords();
        } catch (IOException startupReportsIt) {
          return !hadRaftClient;
        }
      }
    }
    return false;
  }

  private static boolean isOnlyNodeIn(MetadataReplay replay, ServerSettings settings) {
    List<Integer> nodes = new ArrayList<>(replay.quorum().voterIds());
    nodes.addAll(replay.image().cluster().brokers().keySet());
    nodes.addAll(replay.image().cluster().controllers().keySet());
    String own = settings.explicit().getOrDefault("node.id", settings.explicit().get("broker.id"));
    return !nodes.isEmpty() && nodes.stream().allMatch(id -> id.toString().equals(own));
  }
}
