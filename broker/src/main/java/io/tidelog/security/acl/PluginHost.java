package io.tidelog.security.acl;

import io.tidelog.protocol.ClientName;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.protocol.Responder;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestContext;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps an authorizer that may block off the event loops. Requests keep their order, because a
 * connection starts no further request while one is here, unless its handler admits that.
 * Thread-safe.
 *
 * <p>The invariant: <b>a decision that comes after its timeout allows nothing.</b>
 *
 * <p>Most handlers ask for decisions as they go, so the whole handler runs on a thread of this
 * class, and the plugin gets Kafka's calls in Kafka's order. Listing every API's questions ahead
 * would not do: many depend on earlier decisions, so the plugin would log denials that Kafka never
 * asks for. A second thread for each call could be abandoned after a timeout, but one user whose
 * calls hang would then use up all threads.
 */
final class PluginHost {
  /** Below the request timeout of Kafka's clients, so that they learn the reason. */
  static final long TIMEOUT_MS = 20_000;

  private static final Logger LOG = LoggerFactory.getLogger(PluginHost.class);
  private static final ThreadLocal<Turn> CURRENT = new ThreadLocal<>();

  private final long timeoutMs;
  private final PeerFaults faults = new PeerFaults(LOG::warn, System::nanoTime);
  private final PluginThreads threads = new PluginThreads(PluginHost::newThread);
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, PluginHost::newThread);

  PluginHost(long timeoutMs) {
    this.timeoutMs = timeoutMs;
    timer.setRemoveOnCancelPolicy(true);
  }

  private static Thread newThread(Runnable work) {
    Thread thread = new Thread(work, "tidelog-authorizer");
    thread.setDaemon(true);
    return thread;
  }

  /** Runs a whole handler on a thread for plugins. */
  void handle(Request request, Responder responder, RequestHandler handler) {
    new Turn(request, responder, turn -> handler.handle(request, turn)).submit();
  }

  /** Runs the decisions on a thread for plugins, and then the handler on the request's loop. */
  void handleAfter(Runnable decisions, Request request, Responder responder, LoopHandler handler) {
    Runnable handling =
        () -> {
          try {
            handler.handle(request, responder);
          } catch (Throwable thrown) {
            responder.fail(thrown);
          }
        };
    new Turn(
            request,
            responder,
            turn -> {
              decisions.run();
              onLoop(request, handling);
            })
        .submit();
  }

  private static void onLoop(Request request, Runnable task) {
    try {
      request.loop().execute(task);
    } catch (RejectedExecutionException loopEnded) {
      // The connection closed with its loop.
    }
  }

  /** Makes a call of the plugin. On a thread for plugins, it has the timeout. */
  static <T> T timed(Supplier<T> call) {
    Turn turn = CURRENT.get();
    if (turn == null) {
      return call.get();
    }
    Turn.Wait wait = turn.new Wait();
    try {
      return call.get();
    } finally {
      wait.end();
    }
  }

  /** As in Kafka, the decisions about one request get the same context object. */
  static RequestContext oncePerRequest(
      AuthorizableRequestContext context,
      Function<AuthorizableRequestContext, RequestContext> conversion) {
    Turn turn = CURRENT.get();
    if (turn == null || !turn.request.equals(context)) {
      return conversion.apply(context);
    }
    if (turn.context == null) {
      turn.context = conversion.apply(context);
    }
    return turn.context;
  }

  void close() {
    threads.close();
    timer.shutdownNow();
  }

  /** One request's stay here. A timeout may respond in the place of the handler. */
  private final class Turn implements Responder {
    private final Request request;
    private final Responder responder;
    private final Consumer<Turn> work;
    private final String client;
    private final Runnable task = this::run;
    private final AtomicBoolean hasResponded = new AtomicBoolean();
    private volatile boolean isTimedOut;
    private Wait inQueue;

    /** Null before the first decision. */
    private RequestContext context;

    Turn(Request request, Responder responder, Consumer<Turn> work) {
      this.request = request;
      this.responder = responder;
      this.work = work;
      this.client = ClientName.of(request);
    }

    /** The wait for a thread, or for one decision. Either its end or its timeout takes effect. */
    private final class Wait {
      private final AtomicBoolean isOver = new AtomicBoolean();
      private final Future<?> timeout;

      Wait() {
        requireInTime();
        timeout = timer.schedule(this::expire, timeoutMs, TimeUnit.MILLISECONDS);
      }

      private void expire() {
        if (!isOver.getAndSet(true)) {
          threads.cancel(client, task);
          faults.log(request.peer(), "timeout", () -> "Rejected " + request + ". " + reason());
          reject(new TimeoutException(reason()));
        }
      }

      void end() {
        timeout.cancel(false);
        if (isOver.getAndSet(true)) {
          isTimedOut = true;
        }
        requireInTime();
      }
    }

    private void requireInTime() {
      if (isTimedOut) {
        throw new TimeoutException(reason());
      }
    }

    private String reason() {
      return "The authorizer did not decide within " + timeoutMs + " ms.";
    }

    void submit() {
      inQueue = new Wait();
      threads.execute(client, task);
    }

    private void run() {
      long startNanos = System.nanoTime();
      CURRENT.set(this);
      try {
        inQueue.end();
        work.accept(this);
      } catch (Throwable thrown) {
        reject(thrown);
      } finally {
        CURRENT.remove();
        if (request.quota() != null) {
          request.quota().recordWorkerTime(System.nanoTime() - startNanos);
        }
      }
    }

    private void reject(Throwable cause) {
      if (request.apiKey() == ApiKeys.PRODUCE
          && Errors.maybeUnwrapException(cause) instanceof RetriableException retriable) {
        faults.log(request.peer(), "timeout", () -> "Rejected " + request + ": " + retriable);
        closeConnection(); // Otherwise the requests behind it would overtake its retry.
      } else {
        fail(cause);
      }
    }

    private void respond(Runnable response) {
      if (!hasResponded.getAndSet(true)) {
        response.run();
      }
    }

    @Override
    public void complete(ApiMessage body) {
      respond(() -> responder.complete(body));
    }

    @Override
    public void fail(Throwable cause) {
      respond(() -> responder.fail(cause));
    }

    @Override
    public void none() {
      respond(responder::none);
    }

    @Override
    public void closeConnection() {
      respond(responder::closeConnection);
    }

    @Override
    public void mute(long millis) {
      responder.mute(millis);
    }

    @Override
    public void admitNext() {
      responder.admitNext();
    }

    @Override
    public void setWaitingForOthers(boolean isWaiting) {
      responder.setWaitingForOthers(isWaiting);
    }

    @Override
    public void whenAbandoned(Runnable action) {
      if (request.loop().isCurrent()) {
        responder.whenAbandoned(action);
      } else {
        onLoop(request, () -> whenAbandonedUnlessDone(action));
      }
    }

    private void whenAbandonedUnlessDone(Runnable action) {
      if (!hasResponded.get()) {
        responder.whenAbandoned(action);
      }
    }
  }
}
