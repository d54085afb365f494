package io.tidelog.cluster.net;

import java.nio.channels.SelectionKey;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.common.Reconfigurable;
import org.apache.kafka.common.memory.MemoryPool;
import org.apache.kafka.common.network.ChannelBuilder;
import org.apache.kafka.common.network.ChannelMetadataRegistry;
import org.apache.kafka.common.network.KafkaChannel;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Gives each new connection the key store and trust store of the latest dynamic broker config. */
final class RenewingChannels implements ChannelBuilder {
  private static final Logger LOG = LoggerFactory.getLogger(RenewingChannels.class);

  private final ChannelBuilder channels;
  private final LongSupplier version;
  private final Supplier<Map<String, ?>> configs;
  private long applied;

  /**
   * @param channels configured with the static settings; it must be reconfigurable
   * @param version 0 at first; it changes when the dynamic configs are written
   */
  RenewingChannels(
      ChannelBuilder channels, LongSupplier version, Supplier<Map<String, ?>> configs) {
    this.channels = channels;
    this.version = version;
    this.configs = configs;
  }

  @Override
  public KafkaChannel buildChannel(
      String id,
      SelectionKey key,
      int maxReceiveSize,
      MemoryPool pool,
      ChannelMetadataRegistry registry) {
    long latest = version.getAsLong();
    if (latest != applied) {
      applied = latest;
      try {
        ((Reconfigurable) channels).reconfigure(configs.get());
      } catch (RuntimeException mayQuoteSecrets) {
        LOG.error(
            "Connections to other nodes keep the previous key store and trust store, because the new ones cannot be used.");
      }
    }
    return channels.buildChannel(id, key, maxReceiveSize, pool, registry);
  }

  @Override
  public void configure(Map<String, ?> values) {
    channels.configure(values);
  }

  @Override
  public void close() {
    channels.close();
  }
}
