package io.tidelog.bench.cluster;

/** The load of an idle cluster, whose work is counted in seconds. */
final class NoClients extends Clients {
  @Override
  void start() {}

  @Override
  String unit() {
    return "s";
  }

  @Override
  double count(Window window) {
    return window.seconds;
  }
}
