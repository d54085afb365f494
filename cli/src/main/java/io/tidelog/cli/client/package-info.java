/**
 * Job: what the commands that connect to a broker share: options, profiles, client configs, the
 * admin client, offset lookups and error messages. They use only Kafka's protocol, so they also
 * work with Kafka.
 *
 * <p>Start reading at: {@link io.tidelog.cli.client.BrokerOptions}.
 *
 * <p>Uses: cli.terminal, cluster.net, config, disk, feature, health, schemas, schemas.source,
 * storage.text, Kafka's clients, picocli.
 *
 * <p>Threads: the main thread. A survey, the probe of several addresses and a producer's timeout
 * have their own.
 */
package io.tidelog.cli.client;
