package io.tidelog.console.pages;

import io.tidelog.console.backend.Clusters;
import io.tidelog.console.records.Decoders;
import io.tidelog.console.records.RecordsApi;
import io.tidelog.http.Routes;
import io.tidelog.http.Source;

/** The entry point of this package. */
public final class Pages {
  private Pages() {}

  public static void register(Routes routes, Source source, Decoders decoders) {
    Clusters clusters = Clusters.open(routes, source);
    new OverviewApi(clusters).register(routes);
    new TopicsApi(clusters).register(routes);
    RecordsApi.register(routes, clusters, decoders, source.clock());
    new GroupsApi(clusters).register(routes);
    new TransactionsApi(clusters, source.clock()).register(routes);
    source
        .live()
        .ifPresent(broker -> {
          new BrokerApi(broker, source.clock()).register(routes);
          if (broker.node().cluster().isPresent()) {
            new ClusterApi(clusters).register(routes);
          }
          new ActivityApi(clusters).register(routes);
          new TopicChangesApi(clusters).register(routes);
          new DeleteRecordsApi(clusters).register(routes);
          new ProduceApi(clusters, decoders, source.clock()).register(routes);
          new GroupChangesApi(clusters).register(routes);
          new UsersApi(clusters, broker.settings()).register(routes);
          new AclsApi(clusters, broker).register(routes);
          new QuotasApi(clusters).register(routes);
          new SchemasApi(broker).register(routes);
        });
  }
}
