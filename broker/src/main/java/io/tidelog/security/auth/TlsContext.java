package io.tidelog.security.auth;

import io.tidelog.protocol.Peer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLEngine;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.security.ssl.SslFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The current certificates of one listener. Each handshake first checks whether a store's file has
 * changed, which costs far less than the handshake and needs no timer. Thread-safe.
 */
final class TlsContext implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(TlsContext.class);

  /** Tells versions of a file apart, also if it was renamed into place with an old timestamp. */
  private record FileVersion(Object key, FileTime modified, long sizeBytes) {
    static final FileVersion MISSING = new FileVersion(null, null, -1);
  }

  private ListenerConfig config;
  private List<FileVersion> versions;
  private SslFactory factory;

  TlsContext(ListenerConfig config) throws SecuritySettingException {
    this.config = config;
    this.versions = readVersions();
    this.factory = new TlsLoader(config).load();
  }

  synchronized SSLEngine newEngine(Peer peer) {
    if (!readVersions().equals(versions)) {
      reload();
    }
    return factory.createSslEngine(peer.remote().getHostString(), peer.remote().getPort());
  }

  /** Checks a dynamic config. Kafka's rules apply: by default the certificate keeps its names. */
  synchronized void validate(ListenerConfig next) throws SecuritySettingException {
    new TlsLoader(next).load().close();
    try {
      factory.validateReconfiguration(next.values());
    } catch (ConfigException e) {
      throw next.invalid("the new stores", e);
    }
  }

  synchronized void use(ListenerConfig next) {
    config = next;
    reload();
  }

  @Override
  public synchronized void close() {
    factory.close();
  }

  private void reload() {
    // Before loading, so that a write during the load is noticed by the next handshake.
    versions = readVersions();
    try {
      SslFactory loaded = new TlsLoader(config).load();
      factory.close();
      factory = loaded;
      LOG.info("Listener {} reloaded its TLS certificates", config.listener());
    } catch (SecuritySettingException e) {
      LOG.error("The previous TLS certificates stay in use. {}", e.getMessage());
    }
  }

  private List<FileVersion> readVersions() {
    List<FileVersion> found = new ArrayList<>();
    for (String setting : List.of(TlsLoader.KEYSTORE, TlsLoader.TRUSTSTORE)) {
      String location = config.get(setting, String.class);
      if (location != null) {
        found.add(versionOf(location));
      }
    }
    return found;
  }

  private static FileVersion versionOf(String location) {
    try {
      BasicFileAttributes file = Files.readAttributes(Path.of(location), BasicFileAttributes.class);
      return new FileVersion(file.fileKey(), file.lastModifiedTime(), file.size());
    } catch (IOException | InvalidPathException e) {
      return FileVersion.MISSING; // Loading it reports the cause.
    }
  }
}
