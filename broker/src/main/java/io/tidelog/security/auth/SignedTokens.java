package io.tidelog.security.auth;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import javax.security.auth.callback.Callback;
import javax.security.auth.callback.UnsupportedCallbackException;
import javax.security.auth.login.AppConfigurationEntry;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.security.auth.AuthenticateCallbackHandler;
import org.apache.kafka.common.security.oauthbearer.BrokerJwtValidator;
import org.apache.kafka.common.security.oauthbearer.ClientJwtValidator;
import org.apache.kafka.common.security.oauthbearer.DefaultJwtValidator;
import org.apache.kafka.common.security.oauthbearer.JwtValidator;
import org.apache.kafka.common.security.oauthbearer.JwtValidatorException;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerExtensionsValidatorCallback;
import org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallback;
import org.apache.kafka.common.security.oauthbearer.internals.secured.CloseableVerificationKeyResolver;
import org.apache.kafka.common.security.oauthbearer.internals.secured.ConfigurationUtils;
import org.apache.kafka.common.security.oauthbearer.internals.secured.JaasOptionsUtils;
import org.apache.kafka.common.security.oauthbearer.internals.secured.RefreshingHttpsJwks;
import org.apache.kafka.common.security.oauthbearer.internals.secured.RefreshingHttpsJwksVerificationKeyResolver;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.jose4j.http.Get;
import org.jose4j.jwk.HttpsJwks;
import org.jose4j.jwk.JsonWebKey;
import org.jose4j.jwk.JsonWebKeySet;
import org.jose4j.jwt.consumer.ErrorCodes;
import org.jose4j.jwt.consumer.InvalidJwtException;
import org.jose4j.keys.resolvers.JwksVerificationKeyResolver;
import org.jose4j.lang.JoseException;
import org.jose4j.lang.UnresolvableKeyException;

/**
 * Validates OAUTHBEARER tokens with Kafka's {@link JwtValidator}. It takes the place of Kafka's
 * OAuthBearerValidatorCallbackHandler, which writes rejected tokens to the log and keeps its key
 * cache and refresh thread for the life of the JVM.
 */
final class SignedTokens implements AuthenticateCallbackHandler {
  static final String JWKS_URL = "sasl.oauthbearer.jwks.endpoint.url";
  private static final String VALIDATOR = "sasl.oauthbearer.jwt.validator.class";
  private static final String ALLOWED_URLS = "org.apache.kafka.sasl.oauthbearer.allowed.urls";

  private Consumer<String> rejections = reason -> {};
  private CloseableVerificationKeyResolver keys;
  private JwtValidator validator;

  /** A handler for one login that shares this one's validator. It needs no closing. */
  SignedTokens reportingTo(Consumer<String> rejections) {
    SignedTokens view = new SignedTokens();
    view.validator = validator;
    view.rejections = rejections;
    return view;
  }

  /** Whether the settings name a validator that brings its own keys. */
  static boolean hasCustomValidator(ListenerConfig config, String mechanism) {
    return isCustom(config.get(mechanism, VALIDATOR, Class.class));
  }

  private static boolean isCustom(Class<?> validator) {
    return validator != DefaultJwtValidator.class && validator != BrokerJwtValidator.class;
  }

  @Override
  public void configure(Map<String, ?> values, String mechanism, List<AppConfigurationEntry> jaas) {
    ConfigurationUtils settings = new ConfigurationUtils(values, mechanism);
    Class<?> chosen = settings.get(VALIDATOR);
    if (ClientJwtValidator.class.isAssignableFrom(chosen)) {
      throw new ConfigException(VALIDATOR + " names a class that does not verify signatures");
    }
    if (isCustom(chosen)) {
      Map<String, Object> withChosen = new HashMap<>(values);
      withChosen.put(VALIDATOR, chosen);
      validator =
          ConfigurationUtils.getConfiguredInstance(
              withChosen, mechanism, jaas, VALIDATOR, JwtValidator.class);
      return;
    }
    try {
      keys =
          keys(settings, jaas.isEmpty() ? Map.of() : JaasOptionsUtils.getOptions(mechanism, jaas));
    } catch (IOException | JoseException | IllegalArgumentException e) {
      throw new ConfigException(JWKS_URL + ": " + SecuritySettingException.describe(e));
    }
    validator = new DefaultJwtValidator(keys);
    validator.configure(values, mechanism, jaas);
    try {
      keys.configure(values, mechanism, jaas);
    } catch (RuntimeException e) {
      throw new ConfigException(JWKS_URL + ": " + SecuritySettingException.describe(e));
    }
  }

  private static CloseableVerificationKeyResolver keys(
      ConfigurationUtils settings, Map<String, Object> jaasOptions)
      throws IOException, JoseException {
    if (System.getProperty(ALLOWED_URLS) != null) {
      settings.validateUrl(JWKS_URL);
    }
    URI url = URI.create(settings.validateString(JWKS_URL));
    if ("file".equalsIgnoreCase(url.getScheme())) {
      return fileKeys(Path.of(url));
    }
    HttpsJwks endpoint = new HttpsJwks(url.toString());
    JaasOptionsUtils options = new JaasOptionsUtils(jaasOptions);
    if (options.shouldCreateSSLSocketFactory(url.toURL())) {
      Get get = new Get();
      get.setSslSocketFactory(options.createSSLSocketFactory());
      endpoint.setSimpleHttpGet(get);
    }
    long refreshMs = settings.validateLong("sasl.oauthbearer.jwks.endpoint.refresh.ms", true, 1L);
    endpoint.setDefaultCacheDuration(refreshMs);
    return new RefreshingHttpsJwksVerificationKeyResolver(
        new RefreshingHttpsJwks(
            Time.SYSTEM,
            endpoint,
            refreshMs,
            settings.validateLong("sasl.oauthbearer.jwks.endpoint.retry.backoff.ms"),
            settings.validateLong("sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms")));
  }

  /** Reads the file at each login, so that new keys apply at once. */
  private static CloseableVerificationKeyResolver fileKeys(Path file)
      throws IOException, JoseException {
    if (read(file).isEmpty()) {
      throw new IOException(file + " holds no keys");
    }
    return (signature, context) -> {
      try {
        return new JwksVerificationKeyResolver(read(file)).resolveKey(signature, context);
      } catch (IOException | JoseException e) {
        throw new UnresolvableKeyException("No matching key in " + file, e);
      }
    };
  }

  private static List<JsonWebKey> read(Path file) throws IOException, JoseException {
    return new JsonWebKeySet(Files.readString(file)).getJsonWebKeys();
  }

  @Override
  public void handle(Callback[] callbacks) throws UnsupportedCallbackException {
    for (Callback callback : callbacks) {
      if (callback instanceof OAuthBearerValidatorCallback token) {
        validate(token);
      } else if (callback instanceof OAuthBearerExtensionsValidatorCallback extensions) {
        extensions.inputExtensions().map().keySet().forEach(extensions::valid);
      } else {
        throw new UnsupportedCallbackException(callback);
      }
    }
  }

  private void validate(OAuthBearerValidatorCallback callback) {
    try {
      callback.token(validator.validate(callback.tokenValue()));
    } catch (JwtValidatorException e) {
      rejections.accept("an OAUTHBEARER token: " + reason(e));
      callback.error("invalid_token", null, null);
    }
  }

  /** The exception's own message may quote the token. */
  private static String reason(JwtValidatorException failure) {
    if (!(failure.getCause() instanceof InvalidJwtException jwt)) {
      return "it is malformed, lacks a required claim, or failed a custom check";
    }
    if (jwt.hasExpired()) {
      return "it has expired";
    }
    if (jwt.hasErrorCode(ErrorCodes.AUDIENCE_INVALID)
        || jwt.hasErrorCode(ErrorCodes.AUDIENCE_MISSING)) {
      return "its audience is not in sasl.oauthbearer.expected.audience";
    }
    if (jwt.hasErrorCode(ErrorCodes.ISSUER_INVALID)
        || jwt.hasErrorCode(ErrorCodes.ISSUER_MISSING)) {
      return "its issuer is not sasl.oauthbearer.expected.issuer";
    }
    if (jwt.hasErrorCode(ErrorCodes.EXPIRATION_MISSING)
        || jwt.hasErrorCode(ErrorCodes.ISSUED_AT_MISSING)) {
      return "it lacks the claim exp or iat";
    }
    return jwt.hasErrorCode(ErrorCodes.NOT_YET_VALID)
        ? "it is not valid yet"
        : "it is malformed, or not signed by a key of " + JWKS_URL;
  }

  @Override
  public void close() {
    Utils.closeQuietly(validator, "the token validator");
    Utils.closeQuietly(keys, "the JWKS refresh");
  }
}
