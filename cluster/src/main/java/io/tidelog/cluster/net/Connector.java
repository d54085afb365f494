package io.tidelog.cluster.net;

/** Opens a broker's connections to other nodes. A simulation passes one without sockets. */
public interface Connector {
  /** Kafka's network client, on one thread for each sender. */
  Connector SOCKETS =
      new Connector() {
        private static final int REQUEST_TIMEOUT_MS = 30_000;

        @Override
        public Sender toControllers(NodeContext context, String name) {
          int attemptMs = context.settings().integer("controller.socket.timeout.ms");
          return new RequestSender(
              name,
              () -> context.clients().toControllers(name, attemptMs),
              context.time(),
              context.fatal());
        }

        @Override
        public Sender toBrokers(NodeContext context, String name) {
          return new RequestSender(
              name,
              () -> context.clients().toBrokers(name, REQUEST_TIMEOUT_MS, -1),
              context.time(),
              context.fatal());
        }
      };

  /** A sender to controller listeners. The name is that of its thread, and its client id. */
  Sender toControllers(NodeContext context, String name);

  /** A sender to inter-broker listeners. */
  Sender toBrokers(NodeContext context, String name);
}
