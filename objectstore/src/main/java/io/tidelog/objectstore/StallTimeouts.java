package io.tidelog.objectstore;

import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import software.amazon.awssdk.http.ExecutableHttpRequest;
import software.amazon.awssdk.http.HttpExecuteRequest;
import software.amazon.awssdk.http.HttpExecuteResponse;
import software.amazon.awssdk.http.SdkHttpClient;
import software.amazon.awssdk.utils.ThreadFactoryBuilder;

/**
 * Aborts an upload whose connection has taken no bytes for a time. A socket has no write timeout,
 * and the SDK's timeouts limit a whole request, however well it advances.
 */
final class StallTimeouts implements SdkHttpClient {
  private final SdkHttpClient client;
  private final long timeoutMs;
  private final ScheduledThreadPoolExecutor timer;
  private final ThreadFactory aborters =
      new ThreadFactoryBuilder().threadNamePrefix("tidelog-store-abort").build();

  StallTimeouts(SdkHttpClient client, long timeoutMs) {
    this.client = client;
    this.timeoutMs = timeoutMs;
    this.timer =
        new ScheduledThreadPoolExecutor(
            1,
            new ThreadFactoryBuilder().threadNamePrefix("tidelog-store-timeouts").build(),
            new ThreadPoolExecutor.DiscardPolicy());
    timer.setRemoveOnCancelPolicy(true);
  }

  @Override
  public ExecutableHttpRequest prepareRequest(HttpExecuteRequest request) {
    return request.contentStreamProvider().isEmpty()
        ? client.prepareRequest(request)
        : new Upload(request);
  }

  private final class Upload implements ExecutableHttpRequest {
    private final ExecutableHttpRequest request;
    private volatile long advancedNs;
    private volatile boolean hasStalled;

    Upload(HttpExecuteRequest plain) {
      request =
          client.prepareRequest(
              HttpExecuteRequest.builder()
                  .request(plain.httpRequest())
                  .contentStreamProvider(
                      () -> watched(plain.contentStreamProvider().orElseThrow().newStream()))
                  .build());
    }

    private InputStream watched(InputStream body) {
      return new FilterInputStream(body) {
        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
          advancedNs = System.nanoTime();
          return super.read(target, offset, length);
        }
      };
    }

    @Override
    public HttpExecuteResponse call() throws IOException {
      advancedNs = System.nanoTime();
      long periodMs = Math.max(1, timeoutMs / 10);
      Future<?> checks =
          timer.scheduleWithFixedDelay(this::check, periodMs, periodMs, TimeUnit.MILLISECONDS);
      try {
        return request.call();
      } catch (IOException | RuntimeException e) {
        if (hasStalled) {
          throw new IOException("the upload made no progress for " + timeoutMs + " ms", e);
        }
        throw e;
      } finally {
        checks.cancel(false);
      }
    }

    private void check() {
      if (!hasStalled
          && System.nanoTime() - advancedNs >= TimeUnit.MILLISECONDS.toNanos(timeoutMs)) {
        hasStalled = true;
        // Closing a TLS socket writes an alert, which can block. The timer serves all uploads.
        aborters.newThread(this::abort).start();
      }
    }

    @Override
    public void abort() {
      request.abort();
    }
  }

  @Override
  public String clientName() {
    return client.clientName();
  }

  @Override
  public void close() {
    timer.shutdownNow();
    client.close();
  }
}
