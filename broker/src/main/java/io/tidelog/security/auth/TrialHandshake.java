package io.tidelog.security.auth;

import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import org.apache.kafka.common.security.ssl.SslFactory;

/**
 * A TLS handshake in memory. Nodes have the same authorities and settings, so a node that rejects
 * its own certificate would be rejected by the others.
 */
final class TrialHandshake {
  private TrialHandshake() {}

  /**
   * @param client supplies the stores of the connecting side
   * @param config gives the host, and says whether it is verified
   * @throws SecuritySettingException if either side rejects the other
   */
  static void run(SslFactory client, SslFactory server, ListenerConfig config, String subject)
      throws SecuritySettingException {
    String host = config.nodeUse().ownHost();
    try {
      SSLEngine connecting = TlsContext.clientEngine(client, config, host, 0);
      SSLEngine accepting = server.createSslEngine(host, 0);
      int bytes = 2 * accepting.getSession().getPacketBufferSize();
      ByteBuffer toServer = ByteBuffer.allocate(bytes);
      ByteBuffer toClient = ByteBuffer.allocate(bytes);
      ByteBuffer plain = ByteBuffer.allocate(bytes);
      connecting.beginHandshake();
      accepting.beginHandshake();
      boolean hasAdvanced = true;
      while (hasAdvanced) {
        hasAdvanced =
            step(connecting, toClient, toServer, plain)
                || step(accepting, toServer, toClient, plain);
      }
    } catch (SSLException | RuntimeException e) {
      throw config.invalid(
          subject,
          "the nodes would reject each other's TLS connections to %s: %s"
              .formatted(host, SecuritySettingException.describe(e)));
    }
  }

  /** Returns false if the engine has finished, or waits for the other. */
  private static boolean step(SSLEngine engine, ByteBuffer in, ByteBuffer out, ByteBuffer plain)
      throws SSLException {
    return switch (engine.getHandshakeStatus()) {
      case NEED_TASK -> {
        engine.getDelegatedTask().run();
        yield true;
      }
      case NEED_WRAP -> engine.wrap(ByteBuffer.allocate(0), out).bytesProduced() > 0;
      case NEED_UNWRAP, NEED_UNWRAP_AGAIN -> {
        int consumed = engine.unwrap(in.flip(), plain).bytesConsumed();
        in.compact();
        yield consumed > 0;
      }
      case FINISHED, NOT_HANDSHAKING -> false;
    };
  }
}
