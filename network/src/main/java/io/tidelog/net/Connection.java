package io.tidelog.net;

import io.tidelog.net.PartQueue.Progress;
import io.tidelog.protocol.BadRequestException;
import io.tidelog.protocol.EventLoop.Timeout;
import io.tidelog.protocol.FrameBuffer;
import io.tidelog.protocol.Peer;
import io.tidelog.protocol.Request;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.security.auth.SecurityProtocol;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One client's connection: reads frames, dispatches requests and sends responses. Only the thread
 * of its loop uses it. The package documentation has the rules for order and backpressure.
 */
final class Connection implements Loop.Selectable {
  /** The limit for requests that have started but whose responses are not yet written. */
  static final int MAX_UNSENT = 128;

  /**
   * The same for offset commits, which no client batches. With syncs of 20 ms, it lets a consumer
   * commit after each of 25,000 records a second before its heartbeats queue behind the commits.
   */
  static final int MAX_UNSENT_COMMITS = 1024;

  private static final Logger LOG = LoggerFactory.getLogger(Connection.class);

  /** How the system says that the other end has gone, which is no news. */
  private static final List<String> PEER_GONE =
      List.of("Broken pipe", "Connection reset", "Connection timed out");

  /** How often a connection may read before others have their turn. */
  private static final int READS_PER_TURN = 16;

  /** After this time a turn reads and starts nothing more. */
  static final long TURN_NANOS = 1_000_000;

  /**
   * So often a socket may be called writable and take nothing until a slice is held to have been
   * cut short.
   */
  private static final int MAX_FUTILE_WRITES = 8;

  /** How long a client that was sent away has to read its last responses. */
  private static final long LINGER_MS = 5000;

  private final Loop loop;
  private final Service service;
  private final Transport transport;
  private final SelectionKey key;
  private final Peer peer;
  private final Account account;
  private final LoopLoad.Share share;
  private final FrameReader reader;
  private final Outbox outbox;
  private final ResponseQueue responses;

  /** Null on a listener that authenticates nobody. */
  private final Login login;

  private final FramePace pace;
  private final Coalescing.Depth depth = new Coalescing.Depth();
  private Retries retries = Retries.UNKNOWN;
  private long lastMoveNanos;
  private int futileWrites;
  private boolean inTurn;
  private int readsLeft;

  /** The loop's clock when this turn last read it. */
  private long nowNanos;

  private long turnEndNanos;

  /** The round in which the connection last had a turn. All turns of a round share their time. */
  private long turnRound = -1;

  private long turnNanosLeft;
  private boolean isQueued;
  private boolean isStarved;

  /** The last turn ended with a request that has begun to arrive and has to wait. */
  private boolean isHeldBack;

  /** Ends the time in which nothing is read or started; null unless the connection is muted. */
  private Timeout unmute;

  private long mutedUntilNanos;

  /**
   * Nothing more is read or started; the connection closes when what is under way has been sent.
   */
  private boolean isClosing;

  private boolean isOpen = true;

  Connection(
      Loop loop, SocketChannel channel, SelectionKey key, Account account, LoopLoad.Share share) {
    this.loop = loop;
    this.service = loop.service();
    this.key = key;
    this.peer = account.peer();
    this.account = account;
    this.share = share;
    ListenerSecurity security = service.security();
    SecurityProtocol protocol = security == null ? SecurityProtocol.PLAINTEXT : security.protocol();
    this.reader =
        new FrameReader(
            service.pool(),
            service.limits().maxFrameBytes(),
            protocol,
            account::clientReceiveBytes);
    this.login = security == null ? null : new Login(loop, this, reader, security);
    this.transport = login == null ? new SocketTransport(channel) : login.newTransport(channel);
    this.outbox = new Outbox(loop.scratch(), transport);
    this.responses = new ResponseQueue(loop, service.events(), outbox);
    this.lastMoveNanos = loop.nanoTime();
    this.pace = new FramePace(lastMoveNanos);
  }

  /** The loop knows the connection, so it may close from here on. */
  void start() {
    if (login != null) {
      login.start();
    }
    account.whenEvicted(this::evicted);
  }

  /** Called on any thread. The budget has logged the reason. */
  private void evicted() {
    if (!loop.isCurrent()) {
      try {
        loop.execute(this::evicted);
      } catch (RejectedExecutionException e) {
        LOG.debug("The connection from {} has closed with its listener", peer);
      }
      return;
    }
    if (isOpen && login != null) {
      login.countFailure();
    }
    close();
  }

  /** The socket has bytes for us, or room for ours. */
  @Override
  public void selected() {
    boolean isReadable = key.isReadable();
    futileWrites += key.isWritable() ? 1 : 0;
    takeTurn(isReadable);
  }

  /** There are responses to send, or the last turn ended early. */
  void takeQueuedTurn() {
    isQueued = false;
    takeTurn(false);
  }

  /** An error of ours ended this connection's turn. */
  @Override
  public void failed(Throwable cause) {
    close();
    LOG.error("Closed the connection from {} after an internal error", peer, cause);
  }

  /** A handler has responded. */
  void completed(InFlightRequest inFlight) {
    responses.completed(inFlight);
    advance();
  }

  /** A response may be ready to send, or a request to start. */
  void advance() {
    if (!inTurn) {
      queueTurn();
    }
  }

  /** Queues a response of the login, which has waited until all earlier responses were sent. */
  void sendFrame(ByteBuffer frame) {
    outbox.addFrame(frame);
  }

  /** Reads and starts nothing for this long. Responses are still sent. */
  void mute(long millis) {
    long untilNanos = loop.nanoTime() + TimeUnit.MILLISECONDS.toNanos(millis);
    if (!isOpen || (isMuted() && untilNanos - mutedUntilNanos <= 0)) {
      return;
    }
    cancelMute();
    mutedUntilNanos = untilNanos;
    unmute = loop.schedule(this::endMute, millis);
  }

  private void endMute() {
    unmute = null;
    lastMoveNanos = loop.nanoTime();
    pace.restart(lastMoveNanos);
    queueTurn();
  }

  private void cancelMute() {
    if (isMuted()) {
      unmute.cancel();
      unmute = null;
    }
  }

  private boolean isMuted() {
    return unmute != null;
  }

  Peer peer() {
    return peer;
  }

  Account account() {
    return account;
  }

  /** Tries again to get memory to read into; returns whether that is settled. */
  boolean feed() {
    try {
      if (isOpen && !isHeldBack && !reader.makeRoom()) {
        return false;
      }
    } catch (NoMemoryException e) {
      lost(e);
    }
    isStarved = false;
    pace.resume(loop.nanoTime());
    if (isOpen) {
      account.holdsReceiveBuffer(reader.pooledBytes());
      declareInterest();
    }
    return true;
  }

  /** Stops reading, and closes when what is under way has been sent. */
  void drain() {
    isClosing = true;
    queueTurn();
  }

  /** Like {@link #drain}, but closes at once if a fetch could still deliver records. */
  void drainWithoutRecords() {
    if (responses.hasFetch()) {
      close();
    } else {
      drain();
    }
  }

  void endIfRevoked() {
    if (login != null) {
      login.endIfRevoked();
    }
  }

  /** Called on any thread. */
  void drainIfHarmless() {
    try {
      loop.execute(() -> {
        if (retries.areHarmless()) {
          drain();
        }
      });
    } catch (RejectedExecutionException e) {
      LOG.debug("The connection from {} has closed with its listener", peer);
    }
  }

  /** Whether the node has waited so long for the client. */
  boolean isIdle(long nowNanos, long idleNanos) {
    return waitsForClient() && nowNanos - lastMoveNanos > idleNanos;
  }

  /** Whether a request that began before this time still has no response. */
  boolean hasWaitedSince(long nanos) {
    return responses.hasWaitedSince(nanos);
  }

  private boolean waitsForClient() {
    return responses.isPeersTurn()
        && !isStarved
        && !isMuted()
        && (login == null || !login.isBusy());
  }

  /**
   * Whether the client keeps pooled memory from others: hardly any more of its frame comes, or came
   * before it had to wait for memory, or its frame cannot start because it reads no responses.
   */
  boolean isStalled(long nowNanos) {
    if (reader.pooledBytes() == 0 || isMuted()) {
      return false;
    }
    return isHeldBack
        ? reader.pooledBytes() > BufferPool.LARGEST_SMALL_BYTES
            && isIdle(nowNanos, FramePace.PERIOD_NANOS)
        : isInsideFrame() && pace.isTooSlow(nowNanos, reader.frameBytes());
  }

  /** Closes a connection from which no more is expected. */
  void closeSilent(String reason) {
    logClosed(reason);
    close();
  }

  private void logClosed(String reason) {
    if (isInsideFrame()) {
      warnClosed(reason + " in the middle of a request, after " + reader.progress());
    } else {
      LOG.debug("Closed the connection from {}: {}", peer, reason);
    }
  }

  private void warnClosed(String reason) {
    if (login != null && login.isUnfinished()) {
      login.rejected(reason);
    } else {
      service
          .closings()
          .log(peer, "closed", () -> "Closed the connection from " + peer + ": " + reason);
    }
  }

  void close() {
    if (!isOpen) {
      return;
    }
    isOpen = false;
    cancelMute();
    if (login != null) {
      login.close();
    }
    key.cancel();
    try {
      transport.close();
    } catch (IOException e) {
      LOG.debug("Closing the connection from {} failed", peer, e);
    }
    reader.close();
    responses.discard();
    account.leave();
    share.close();
    service.retrying().remove(this);
    loop.forget(this);
    peer.closed();
  }

  private void takeTurn(boolean isReadable) {
    inTurn = true;
    if (turnRound != loop.round()) {
      turnRound = loop.round();
      turnNanosLeft = TURN_NANOS;
    }
    nowNanos = loop.nanoTime();
    turnEndNanos = nowNanos + turnNanosLeft;
    if (isHeldBack) {
      pace.restart(nowNanos);
    }
    boolean mayHaveMore =
        isOpen && (isReadable || ((isHeldBack || transport.hasUnread()) && !isStarved));
    readsLeft = mayHaveMore ? READS_PER_TURN : 0;
    runTurn(mayHaveMore);
  }

  /** The loop has made the writes for which this turn has paused. */
  void resumeTurn() {
    nowNanos = loop.nanoTime();
    runTurn(false);
  }

  private void runTurn(boolean beginsWithRead) {
    boolean pauses = false;
    try {
      for (boolean reads = beginsWithRead; isOpen; reads = true) {
        if (reads) {
          readsLeft = receive() ? readsLeft - 1 : 0;
        }
        work();
        if (readsLeft == 0 || loop.hasWrites()) {
          break;
        }
      }
      pauses = loop.hasWrites();
      if (pauses) {
        loop.resumeAfterWrites(this);
      } else if (isOpen) {
        reader.rest();
        isHeldBack = mustWait();
        if (isHeldBack) {
          reader.setAside();
        }
        declareInterest();
        settleAccount();
      }
    } catch (IOException e) {
      lost(e);
    } finally {
      inTurn = pauses;
      turnNanosLeft = turnEndNanos - nowNanos;
    }
  }

  /** May close this connection or others. */
  private void settleAccount() {
    if (waitsForClient()) {
      account.waitsForClientSince(lastMoveNanos);
    } else {
      account.waitsForNode();
    }
    account.holdsReceiveBuffer(reader.pooledBytes());
    account.holds(heapBytes());
  }

  private long heapBytes() {
    long bytes = responses.heapBytes() + reader.heapBytes() + transport.heapBytes();
    return login == null ? bytes : bytes + login.heapBytes();
  }

  private boolean isTurnOver() {
    return nowNanos - turnEndNanos >= 0;
  }

  /** Reads once; returns whether more may be waiting. */
  private boolean receive() throws IOException {
    if (reader.hasNext() || isClosing || isMuted() || isTurnOver() || mustWait()) {
      return false;
    }
    if (!reader.makeRoom()) {
      isStarved = true;
      pace.pause(loop.nanoTime());
      loop.starve(this);
      return false;
    }
    boolean beginsFrame = !reader.isInsideFrame();
    // What is read ahead may have to wait, so it never takes the second half of the pool.
    int read = reader.read(transport, !service.pool().isScarce() && responses.admitsAnother());
    if (read < 0) {
      ended();
      return false;
    }
    nowNanos = loop.nanoTime();
    lastMoveNanos = nowNanos;
    if (beginsFrame) {
      pace.restart(lastMoveNanos);
    }
    pace.received(read, lastMoveNanos);
    service.events().received(read);
    return reader.filledItsRoom();
  }

  /** The client has half-closed. It may still read the responses to its produce requests. */
  private void ended() {
    logClosed("the client disconnected");
    isClosing = true;
    if (!responses.awaitsOnlyAppends()) {
      close();
    }
  }

  /** Dispatches requests and sends responses until neither can continue, or a write is due. */
  private void work() throws IOException {
    do {
      while (!isTurnOver() && canStart()) {
        startNext();
        nowNanos = loop.nanoTime();
        if (loop.hasWrites()) {
          return;
        }
      }
      send();
    } while (isOpen && !isTurnOver() && canStart());
  }

  private boolean canStart() {
    return reader.hasNext() && !isClosing && admitsNext();
  }

  /** Whether the next request has begun to arrive, and the rest of it must stay in the socket. */
  private boolean mustWait() {
    if (!reader.hasApiKey()) {
      return false;
    }
    if (reader.hasNext()) {
      return !admitsNext();
    }
    if (responses.progress() == Progress.BLOCKED) {
      return false; // The node waits for the client, which may read only after it has written.
    }
    // An append can still end in a wait or a throttle, which would hold back a half-read request.
    return !admitsNext() || (service.pool().isScarce() && responses.holdsBuffer());
  }

  private boolean admitsNext() {
    if (isMuted()) {
      return false;
    }
    short apiKey = reader.nextApiKey();
    return login == null || login.passes(apiKey)
        ? responses.admits(apiKey) && (responses.isEmpty() || account.mayPipeline())
        : login.isReady() && responses.isEmpty();
  }

  private void startNext() {
    pace.restart(nowNanos);
    try {
      short apiKey = reader.nextApiKey();
      ByteBuffer frame = reader.next();
      loop.started(this, depth, responses.size(), frame.remaining(), nowNanos);
      if (login == null) {
        account.loggedIn(peer.principal()); // So silent connections go before those that work.
      }
      if (login == null || !login.intercept(apiKey, frame)) {
        start(decode(frame));
      }
    } catch (BadFrameException | BadRequestException e) {
      if (!(e instanceof BadRequestException bad && bad.isLogged())) {
        warnClosed(e.getMessage());
      }
      service.events().badInput();
      isClosing = true;
    }
  }

  private Request decode(ByteBuffer frame) throws BadRequestException {
    FrameBuffer claim = reader.claim();
    boolean isDecoded = false;
    try {
      Request request = service.decoder().decode(frame, peer, loop, claim);
      isDecoded = true;
      return request;
    } finally {
      if (!isDecoded) {
        claim.release();
      }
    }
  }

  private void start(Request request) {
    share.started(request.apiKey(), nowNanos);
    InFlightRequest inFlight = new InFlightRequest(request, this, nowNanos);
    account.waitsForNode();
    if (!account.admits(heapBytes() + inFlight.heapBytes())) {
      request.releaseBuffer();
      isClosing = true;
      return;
    }
    noteRetries(request);
    inFlight.limitWait();
    responses.add(inFlight);
    try {
      service.dispatcher().dispatch(request, inFlight);
    } catch (Throwable thrown) {
      inFlight.handlerThrew(thrown);
    }
  }

  private void noteRetries(Request request) {
    Retries before = retries;
    retries = before.after(request);
    if (isOpen && retries.areHarmless() && !before.areHarmless()) {
      service.retrying().add(this);
    }
  }

  private void send() throws IOException {
    if (!isOpen) {
      return;
    }
    if (responses.send() > 0) {
      nowNanos = loop.nanoTime();
      lastMoveNanos = nowNanos;
      futileWrites = 0;
      account.madeProgress();
    } else if (futileWrites > MAX_FUTILE_WRITES) {
      throw new IOException(Part.SHORT_FILE);
    }
    isClosing |= responses.endsHere();
    if (isClosing && responses.isEmpty()) {
      if (responses.sendsClientAway()) {
        linger();
      } else {
        close();
      }
    }
  }

  /**
   * Closing a socket with unread requests resets it. A client whose next write fails drops the
   * responses that it has not read, and a producer without idempotence then repeats their records.
   */
  private void linger() throws IOException {
    if (key.channel() instanceof SocketChannel socket && !socket.socket().isOutputShutdown()) {
      socket.shutdownOutput();
      loop.schedule(this::close, LINGER_MS);
    }
  }

  /** Says what the loop should wake this connection for. */
  private void declareInterest() {
    boolean wantsBytes =
        !isClosing
            && !isStarved
            && !isHeldBack
            && !isMuted()
            && !reader.hasNext()
            && !transport.isPaused();
    boolean wantsRoom = responses.progress() == Progress.BLOCKED;
    int interest =
        (wantsBytes ? SelectionKey.OP_READ : 0) | (wantsRoom ? SelectionKey.OP_WRITE : 0);
    if (key.interestOps() != interest) {
      key.interestOps(interest);
    }
    if (responses.progress() == Progress.TURN_OVER
        || (wantsBytes && transport.hasUnread())
        || (isTurnOver() && canStart())) {
      queueTurn();
    }
  }

  void queueTurn() {
    if (isOpen && !isQueued) {
      isQueued = true;
      loop.queue(this);
    }
  }

  /** Closes at once, with one log line. */
  void lost(IOException cause) {
    String reason = Objects.requireNonNullElseGet(cause.getMessage(), cause::toString);
    if (key.channel() instanceof SocketChannel socket && socket.socket().isOutputShutdown()) {
      closeSilent("the client was disconnected while its event loop was blocked");
    } else if (PEER_GONE.stream().anyMatch(reason::startsWith)) {
      closeSilent("the connection was lost (" + reason + ")");
    } else {
      warnClosed(reason);
      close();
    }
  }

  private boolean isInsideFrame() {
    return reader.isInsideFrame() && !reader.hasNext() && !isHeldBack;
  }
}
