package io.tidelog.security.auth;

import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.security.auth.login.AppConfigurationEntry;
import javax.security.auth.login.Configuration;
import org.apache.kafka.common.network.ListenerName;
import org.apache.kafka.common.security.JaasContext;

/**
 * The JAAS configuration of one mechanism on one listener.
 *
 * @param context null if there is none
 * @param source where it is written, or should be, for messages
 */
record Jaas(JaasContext context, String source) {
  private static final String SETTING = "sasl.jaas.config";
  private static final String FILE_PROPERTY = "java.security.auth.login.config";
  private static final String SECTION = "KafkaServer";
  private static final Pattern LINE = Pattern.compile("Line \\d+");

  /**
   * Reads the setting, or else the listener's section of the JAAS file, or else the general one.
   */
  static Jaas load(ListenerConfig config, String mechanism) throws SecuritySettingException {
    String setting = config.prefixed(mechanism, SETTING);
    boolean isSet =
        config.get(ListenerName.saslMechanismPrefix(mechanism) + SETTING, Object.class) != null;
    String source = isSet ? setting : "the JAAS file " + System.getProperty(FILE_PROPERTY, "");
    try {
      if (!isSet && !fileHasSection(config.listener())) {
        return new Jaas(null, setting);
      }
      ListenerName listener = new ListenerName(config.listener());
      return new Jaas(JaasContext.loadServerContext(listener, mechanism, config.values()), source);
    } catch (RuntimeException e) {
      throw config.invalid(source, isSet ? settingProblem(e) : fileProblem(e));
    }
  }

  List<AppConfigurationEntry> entries() {
    return context == null ? List.of() : context.configurationEntries();
  }

  private static boolean fileHasSection(String listener) {
    Configuration file = Configuration.getConfiguration();
    return file.getAppConfigurationEntry(listener.toLowerCase(Locale.ROOT) + "." + SECTION) != null
        || file.getAppConfigurationEntry(SECTION) != null;
  }

  /** Kafka's parser quotes the word that it stopped at, which may be part of a password. */
  private static String settingProblem(RuntimeException failure) {
    String message = String.valueOf(failure.getMessage());
    return (message.contains(" is not allowed") ? message : message.replaceAll("(?s) '.*'", ""))
        + ". Expected: LOGIN_MODULE required name=\"value\" ...;";
  }

  /** So does the JDK's parser. */
  private static String fileProblem(RuntimeException failure) {
    String message = SecuritySettingException.describe(failure);
    if (!message.contains("Configuration Error") || message.contains("No such file")) {
      return message;
    }
    Matcher line = LINE.matcher(message);
    return "it has a syntax error"
        + (line.find() ? " in " + line.group().toLowerCase(Locale.ROOT) : "");
  }
}
