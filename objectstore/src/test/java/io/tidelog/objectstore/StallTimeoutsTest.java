package io.tidelog.objectstore;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;

class StallTimeoutsTest {
  private final CompletableFuture<Void> testEnded = new CompletableFuture<>();

  @Test
  void a_socket_that_is_slow_to_close_does_not_keep_other_uploads_stalled() {
    HttpExecuteRequest upload =
        HttpExecuteRequest.builder()
            .request(
                SdkHttpRequest.builder()
                    .method(SdkHttpMethod.PUT)
                    .uri(URI.create("https://127.0.0.1/a"))
                    .build())
            .contentStreamProvider(InputStream::nullInputStream)
            .build();
    try (StallTimeouts client = new StallTimeouts(new Stalling(), 10)) {
      for (int i = 0; i < 2; i++) {
        assertThatThrownBy(client.prepareRequest(upload)::call).hasMessageContaining("no progress");
      }
    } finally {
      testEnded.complete(null);
    }
  }

  /** A request stalls until it is aborted, and the abort then blocks. */
  private final class Stalling implements SdkHttpClient {
    @Override
    public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
      CompletableFuture<Void> aborted = new CompletableFuture<>();
      return new ExecutableHttpRequest() {
        @Override
        public HttpExecuteResponse call() throws IOException {
          aborted.orTimeout(30, TimeUnit.SECONDS).join();
          throw new IOException("Socket closed");
        }

        @Override
        public void abort() {
          aborted.complete(null);
          testEnded.join();
        }
      };
    }

    @Override
    public void close() {}
  }
}
