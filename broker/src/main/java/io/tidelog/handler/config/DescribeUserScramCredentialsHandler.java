package io.tidelog.handler.config;

import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import io.tidelog.replica.MetadataCache;
import org.apache.kafka.common.requests.DescribeUserScramCredentialsRequest;

/** DescribeUserScramCredentials: lists the mechanisms and iteration counts of users. */
record DescribeUserScramCredentialsHandler(MetadataCache cache) implements RequestHandler {
  @Override
  public void handle(Request request, Responder responder) {
    DescribeUserScramCredentialsRequest describe =
        request.body(DescribeUserScramCredentialsRequest.class);
    responder.complete(cache.image().scram().describe(describe.data()));
  }
}
