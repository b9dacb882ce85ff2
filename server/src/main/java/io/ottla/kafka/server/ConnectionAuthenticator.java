package io.ottla.kafka.server;

import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.OldestBatches;
import io.ottla.kafka.request.RefusedBatches;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.sasl.SaslSession;
import io.ottla.kafka.wire.Wire;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.service.Services;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.message.SaslAuthenticateRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.SaslAuthenticateResponse;
import org.apache.kafka.common.requests.SaslHandshakeResponse;
import org.jspecify.annotations.Nullable;

/**
 * The caller who uses a connection, with its rights. Until the caller is known, nothing is allowed
 * but asking for versions and showing credentials. Written by the thread that reads the connection;
 * any thread may ask whether the caller may stay.
 */
final class ConnectionAuthenticator {
  /** The size of the largest request before the caller is known. */
  private static final int MOST_BYTES_BEFORE = 64 * 1024;

  private static final Set<ApiKeys> FOR_ANYBODY =
      Set.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

  private static final Principal NOBODY =
      new Principal("nobody", Permissions.NONE, RateLimits.NONE, "", Authentication.NONE);

  private final AuthenticatorChain entrance;
  private final Wire wire;
  private final Services useCases;
  private final SaslSession sasl;
  private final OldestBatches batches = new OldestBatches();
  private final RefusedBatches refusals = new RefusedBatches();
  private final AtomicReference<Optional<Client.ConnectionSession>> session =
      new AtomicReference<>(Optional.empty());
  private volatile @Nullable Known known;
  private boolean refused;

  /**
   * A caller that is known.
   *
   * @param mayStay tells whether the caller's credentials still count
   */
  private record Known(Principal caller, QuotaTracker meter, BooleanSupplier mayStay) {}

  ConnectionAuthenticator(AuthenticatorChain entrance, Wire wire, Services useCases) {
    this.entrance = entrance;
    this.wire = wire;
    this.useCases = useCases;
    this.sasl = new SaslSession(entrance, wire.client().getAddress());
    if (entrance.isOpen()) {
      know(Principal.ANONYMOUS, () -> true);
    }
  }

  private void know(Principal caller, BooleanSupplier mayStay) {
    known = new Known(caller, entrance.quotaTrackerFor(caller), mayStay);
  }

  /** Knows a caller by its certificate, if it has connected with one that counts. */
  void lookAtCertificates() {
    List<X509Certificate> chain = wire.certificates();
    if (known == null && !chain.isEmpty()) {
      Optional<Principal> caller = entrance.authenticate(chain);
      caller.ifPresent(found -> know(found, () -> entrance.authenticate(chain).equals(caller)));
    }
  }

  /** The caller; empty while it is not known. */
  Optional<Principal> principal() {
    return Optional.ofNullable(known).map(Known::caller);
  }

  /** The rights of the caller; none while it is not known. */
  Permissions rights() {
    return principal().map(Principal::permissions).orElse(Permissions.NONE);
  }

  /** Returns whether the caller is known. */
  boolean isKnown() {
    return known != null;
  }

  /** Returns whether the caller's credentials still count, if it has shown any. */
  boolean mayStay() {
    Known now = known;
    return now == null || now.mayStay().getAsBoolean();
  }

  /** Returns the size of the largest request that the caller may send. */
  int limited(int mostBytes) {
    return isKnown() ? mostBytes : Math.min(mostBytes, MOST_BYTES_BEFORE);
  }

  /** Returns whether the caller may use an API at all. */
  boolean allows(ApiKeys key) {
    return isKnown() || FOR_ANYBODY.contains(key);
  }

  /**
   * Returns the caller for a handler.
   *
   * @param id the name that the client gives itself
   */
  Client client(String id) {
    Known now = known;
    return now == null
        ? new Client(id, wire.client().getAddress(), NOBODY, useCases)
        : new Client(
            id, wire.client().getAddress(), now.caller(), useCases, batches, refusals, session);
  }

  /** Ends the share session, as the connection has ended. */
  void endSession() {
    session.getAndSet(Optional.empty()).ifPresent(Client.ConnectionSession::end);
  }

  /** Measures what the caller uses. */
  QuotaTracker meter() {
    Known now = known;
    return now == null ? QuotaTracker.UNLIMITED : now.meter();
  }

  /** Answers a request by which the client shows who it is; null for any other request. */
  @Nullable Response answer(ApiMessage request) throws InterruptedException {
    return switch (request) {
      case SaslHandshakeRequestData asked ->
          new Response.Ready(new SaslHandshakeResponse(sasl.handshake(asked)));
      case SaslAuthenticateRequestData message -> {
        var answer = sasl.authenticate(message);
        refused = answer.errorCode() != Errors.NONE.code();
        knowBySasl();
        yield new Response.Ready(new SaslAuthenticateResponse(answer));
      }
      default -> null;
    };
  }

  /**
   * Answers a message of a client from before Kafka 1.0, which sends it without a head.
   *
   * @throws IOException if the credentials are wrong. Such clients only understand the end of the
   *     connection
   */
  byte[] answerBare(byte[] message) throws IOException, InterruptedException {
    var answer = sasl.authenticate(new SaslAuthenticateRequestData().setAuthBytes(message));
    if (answer.errorCode() != Errors.NONE.code()) {
      throw new IOException(answer.errorMessage());
    }
    knowBySasl();
    return answer.authBytes();
  }

  /** Returns whether the client has sent wrong credentials, so that its connection ends. */
  boolean isRefused() {
    return refused;
  }

  /** Returns whether the client is in the middle of showing who it is. */
  boolean isUnderWay() {
    return sasl.isUnderWay();
  }

  private void knowBySasl() {
    sasl.caller()
        .filter(_ -> !refused && !sasl.isUnderWay())
        .ifPresent(caller -> know(caller, () -> entrance.isStillValid(caller)));
  }
}
