package io.tidelog.it.matrix;

import java.util.Map;

/**
 * One login of a client. A client program reads a JSON array of these. For each it produces the
 * name to the topic, consumes it again, and prints {@code attempt NAME consumed VALUE} or {@code
 * attempt NAME failed REASON}.
 *
 * @param protocol the {@code security.protocol}
 * @param mechanism null without SASL
 * @param secret a password, a token, or the Kerberos service name
 * @param authority the PEM file of the CA
 * @param certificate the PEM file of the client's certificate, or null
 * @param key the PEM file of its key, or null
 * @param librdkafka the same as librdkafka's configs, but for a token
 * @param java the same as configs of the Java client
 */
record LoginAttempt(
    String name,
    String topic,
    String bootstrap,
    String protocol,
    String mechanism,
    String user,
    String secret,
    String authority,
    String certificate,
    String key,
    Map<String, String> librdkafka,
    Map<String, String> java) {}
