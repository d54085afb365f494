package io.tidelog.security.auth;

import java.io.Closeable;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.security.auth.kerberos.KerberosPrincipal;
import org.apache.kafka.common.network.ChannelBuilders;
import org.apache.kafka.common.security.auth.AuthenticationContext;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.common.security.auth.KafkaPrincipalBuilder;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;
import org.apache.kafka.common.security.ssl.SslPrincipalMapper;
import org.apache.kafka.common.utils.Utils;

/** Names the client of a connection, with Kafka's mapping rules or a custom principal builder. */
final class Principals {
  private static final String SSL_RULES = "ssl.principal.mapping.rules";
  private static final String KERBEROS_RULES = "sasl.kerberos.principal.to.local.rules";

  private final Map<String, Object> values;
  private final SslPrincipalMapper sslRules;
  private final KerberosShortNamer kerberosRules;

  Principals(ListenerConfig config, boolean usesKerberos) throws SecuritySettingException {
    values = config.values();
    String setting = SSL_RULES;
    try {
      sslRules = SslPrincipalMapper.fromRules(config.get(SSL_RULES, String.class));
      setting = KERBEROS_RULES;
      kerberosRules = usesKerberos ? kerberosRules(config) : null;
      setting = "principal.builder.class";
      close(newBuilder());
    } catch (RuntimeException e) {
      throw config.invalid(config.nameOf(setting), e);
    }
  }

  /** Each login gets its own builder, as in Kafka, so a builder need not be thread-safe. */
  KafkaPrincipal build(AuthenticationContext context) {
    KafkaPrincipalBuilder builder = newBuilder();
    try {
      return Objects.requireNonNull(builder.build(context), "the principal builder returned null");
    } finally {
      close(builder);
    }
  }

  private KafkaPrincipalBuilder newBuilder() {
    return ChannelBuilders.createPrincipalBuilder(values, kerberosRules, sslRules);
  }

  private static void close(KafkaPrincipalBuilder builder) {
    if (builder instanceof Closeable closeable) {
      Utils.closeQuietly(closeable, "the principal builder");
    }
  }

  private static KerberosShortNamer kerberosRules(ListenerConfig config) {
    List<?> rules = config.get(KERBEROS_RULES, List.class);
    return KerberosShortNamer.fromUnparsedRules(
        defaultRealm(), rules.stream().map(String::valueOf).toList());
  }

  private static String defaultRealm() {
    try {
      return new KerberosPrincipal("any").getRealm();
    } catch (IllegalArgumentException noDefaultRealm) {
      return "";
    }
  }
}
