package io.tidelog.handler.txn;

import io.tidelog.protocol.Peer;
import io.tidelog.protocol.PeerFaults;
import io.tidelog.protocol.Request;
import io.tidelog.protocol.RequestHandler;
import io.tidelog.storage.producer.EndTransactionMarker;
import io.tidelog.storage.producer.EndTransactionMarker.Outcome;
import io.tidelog.storage.producer.TransactionProtocol;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedMap;
import java.util.SequencedSet;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.requests.EndTxnRequest;
import org.apache.kafka.common.requests.TxnOffsetCommitRequest;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import org.apache.kafka.server.common.TransactionVersion;
import org.jspecify.annotations.NullMarked;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Drops a request of transaction version 1 that arrives after its retry. Such a producer keeps its
 * epoch, so the request would act on its next transaction.
 *
 * <p>A client retries on a new connection. So a request is late if its sender has already used a
 * newer connection than the one that carries it. That connection is closed, and a client that still
 * uses it retries on a new one.
 *
 * <p>An offset commit that its producer gives up has no retry. So if a transaction aborts before
 * its first offset commit has arrived, that producer's offset commits are late on all connections
 * that are open at that time. Thread-safe.
 */
@NullMarked
final class LateRequests {
  /** Beyond this number, the sender that has been idle for the longest time is forgotten. */
  private static final int MAX_SENDERS = 10_000;

  private static final KafkaPrincipal ANYONE = new KafkaPrincipal("", "");
  private static final Logger LOG = LoggerFactory.getLogger(LateRequests.class);

  private final PeerFaults faults = new PeerFaults(LOG::info, System::nanoTime);

  /** The serial number of the oldest connection that each sender may use. Guarded by this. */
  private final SequencedMap<Sender, Long> oldest = new LinkedHashMap<>();

  /** The producers whose open transaction has sent an offset commit. Guarded by this. */
  private final SequencedSet<Claim> withOffsets = new LinkedHashSet<>();

  /** A client can have a connection for each of these at the same time. */
  private enum Receiver {
    TRANSACTION_COORDINATOR,
    GROUP_COORDINATOR,
    LEADER
  }

  /** A marker has a coordinator epoch, because a new coordinator may have an older connection. */
  private record Claim(Receiver receiver, long producerId, short epoch, int coordinatorEpoch) {
    Claim(Receiver receiver, long producerId, short epoch) {
      this(receiver, producerId, epoch, -1);
    }
  }

  /** With the principal, no other user can close a producer's connections. */
  private record Sender(KafkaPrincipal principal, Claim claim) {}

  RequestHandler guard(RequestHandler handler) {
    return (request, responder) -> {
      List<Claim> claims = claims(request);
      if (claims.isEmpty() || admit(request, claims)) {
        handler.handle(request, responder);
      } else {
        faults.log(
            request.peer(),
            "late request",
            () ->
                "Dropped "
                    + request
                    + ", which may belong to an earlier transaction. A client that still needs it retries on a new connection.");
        responder.closeConnection();
      }
    };
  }

  /**
   * A transaction that had added a group ends. If it aborts and no offset commit has arrived, the
   * producer has given one up, which may still come on any open connection.
   */
  void ended(EndTransactionMarker marker) {
    if (marker.protocol() == TransactionProtocol.V2) {
      return;
    }
    Claim claim = new Claim(Receiver.GROUP_COORDINATOR, marker.producerId(), marker.epoch());
    synchronized (this) {
      if (!withOffsets.remove(claim) && marker.outcome() == Outcome.ABORT) {
        remember(new Sender(ANYONE, claim), Peer.nextSerialNumber());
      }
    }
  }

  private synchronized boolean admit(Request request, List<Claim> claims) {
    long connection = request.peer().serialNumber();
    for (Claim claim : claims) {
      Sender sender = new Sender(request.peer().principal(), claim);
      if (connection < oldest.getOrDefault(sender, 0L)
          || connection < oldest.getOrDefault(new Sender(ANYONE, claim), 0L)) {
        return false;
      }
      remember(sender, connection);
      if (claim.receiver() == Receiver.GROUP_COORDINATOR) {
        withOffsets.addLast(claim);
        limit(withOffsets);
      }
    }
    return true;
  }

  private void remember(Sender sender, long connection) {
    oldest.putLast(sender, connection);
    limit(oldest.sequencedKeySet());
  }

  private static void limit(SequencedSet<?> byLastUse) {
    if (byLastUse.size() > MAX_SENDERS) {
      byLastUse.removeFirst();
    }
  }

  /** Empty for transaction version 2, whose epochs fence a late request. */
  private static List<Claim> claims(Request request) {
    short version = request.version();
    return switch (request.body().data()) {
      case AddPartitionsToTxnRequestData add
          when version < AddPartitionsToTxnHandler.FIRST_VERSION_OF_BROKERS ->
          one(
              Receiver.TRANSACTION_COORDINATOR,
              add.v3AndBelowProducerId(),
              add.v3AndBelowProducerEpoch());
      case AddOffsetsToTxnRequestData add ->
          one(Receiver.TRANSACTION_COORDINATOR, add.producerId(), add.producerEpoch());
      case EndTxnRequestData end
          when version <= EndTxnRequest.LAST_STABLE_VERSION_BEFORE_TRANSACTION_V2 ->
          one(Receiver.TRANSACTION_COORDINATOR, end.producerId(), end.producerEpoch());
      case TxnOffsetCommitRequestData commit
          when version <= TxnOffsetCommitRequest.LAST_STABLE_VERSION_BEFORE_TRANSACTION_V2 ->
          one(Receiver.GROUP_COORDINATOR, commit.producerId(), commit.producerEpoch());
      case WriteTxnMarkersRequestData write ->
          write.markers().stream()
              .filter(each -> each.transactionVersion() < TransactionVersion.TV_2.featureLevel())
              .map(each ->
                  new Claim(
                      Receiver.LEADER,
                      each.producerId(),
                      each.producerEpoch(),
                      each.coordinatorEpoch()))
              .toList();
      default -> List.of();
    };
  }

  private static List<Claim> one(Receiver receiver, long producerId, short epoch) {
    return List.of(new Claim(receiver, producerId, epoch));
  }
}
