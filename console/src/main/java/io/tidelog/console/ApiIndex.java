package io.tidelog.console;

import io.tidelog.http.Route;
import io.tidelog.http.Routes;
import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** Lists the routes, for {@code GET /api} and the API page. */
final class ApiIndex {
  record Entry(
      String method,
      String path,
      String summary,
      boolean needsWritable,
      Map<String, String> params,
      List<Route.Example> examples) {}

  private ApiIndex() {}

  static void register(Routes routes) {
    routes
        .get("/api", "Lists these routes.", call -> Map.of("routes", entries(routes.all())))
        .forAnybody();
  }

  static List<Entry> entries(List<Route> routes) {
    return routes.stream()
        .sorted(Comparator.comparing(Route::pattern))
        .map(route ->
            new Entry(
                route.method(),
                route.pattern(),
                route.summary(),
                route.kind() == Route.Kind.WRITE,
                route.params(),
                route.examples()))
        .toList();
  }
}
