package io.tidelog.it.hostile;

import org.apache.kafka.common.protocol.ApiKeys;

/** One version of an API, sent by one user to a broker listener or a controller listener. */
record Case(boolean isController, ApiKeys api, short version, String user) {
  int portOf(Nodes.Node node) {
    return isController ? node.controller() : node.broker();
  }

  String sender() {
    return user + " to a " + (isController ? "controller" : "broker");
  }
}
