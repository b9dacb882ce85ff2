package io.ottla.kafka.server;

import io.ottla.kafka.request.Client;
import io.ottla.kafka.request.OldestBatchTracker;
import io.ottla.kafka.request.RejectedBatchTracker;
import io.ottla.kafka.request.Response;
import io.ottla.kafka.sasl.SaslSession;
import io.ottla.kafka.wire.TransportLayer;
import io.ottla.platform.memory.Claimant;
import io.ottla.platform.result.ServiceException;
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
import java.util.concurrent.ConcurrentHashMap;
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
 * Authenticates a connection and holds its principal. Before authentication, only ApiVersions and
 * SASL requests are allowed. Updated by the connection's reader thread; any thread may check
 * whether the credentials are still valid.
 */
final class ConnectionAuthenticator {
  /** Kafka's default {@code socket.request.max.bytes}. */
  private static final int MAX_REQUEST_BYTES = 100 << 20;

  /** Kafka's default {@code sasl.server.max.receive.size}. */
  private static final int MAX_UNAUTHENTICATED_BYTES = 512 << 10;

  private static final Set<ApiKeys> UNAUTHENTICATED_APIS =
      Set.of(ApiKeys.API_VERSIONS, ApiKeys.SASL_HANDSHAKE, ApiKeys.SASL_AUTHENTICATE);

  private static final Principal UNAUTHENTICATED =
      new Principal("nobody", Permissions.NONE, RateLimits.NONE, "", Authentication.NONE);

  private final AuthenticatorChain authenticators;
  private final TransportLayer transport;
  private final Services services;
  private final SaslSession sasl;
  private final OldestBatchTracker oldestBatches = new OldestBatchTracker();
  private final RejectedBatchTracker rejectedBatches = new RejectedBatchTracker();
  private final Set<Client.ConnectionSession> sessions = ConcurrentHashMap.newKeySet();
  private volatile @Nullable Identity identity;
  private boolean failed;

  /**
   * An authenticated principal.
   *
   * @param isStillValid checks whether its credentials are still valid
   */
  private record Identity(
      Principal principal,
      Claimant claimant,
      QuotaTracker quotaTracker,
      BooleanSupplier isStillValid) {}

  ConnectionAuthenticator(
      AuthenticatorChain authenticators, TransportLayer transport, Services services) {
    this.authenticators = authenticators;
    this.transport = transport;
    this.services = services;
    this.sasl = new SaslSession(authenticators, transport.remoteAddress().getAddress());
    if (authenticators.isOpen()) {
      setIdentity(Principal.ANONYMOUS, () -> true);
    }
  }

  private void setIdentity(Principal principal, BooleanSupplier isStillValid) {
    identity =
        new Identity(
            principal,
            principal.permissions().claimant(),
            authenticators.quotaTrackerFor(principal),
            isStillValid);
  }

  /** Authenticates the client by its TLS certificate, if it presented an acceptable one. */
  void authenticateByCertificate() {
    List<X509Certificate> chain = transport.peerCertificates();
    if (identity == null && !chain.isEmpty()) {
      Optional<Principal> principal = authenticators.authenticate(chain);
      principal.ifPresent(authenticated ->
          setIdentity(authenticated, () -> authenticators.authenticate(chain).equals(principal)));
    }
  }

  /** Returns the principal, or empty before authentication. */
  Optional<Principal> principal() {
    return Optional.ofNullable(identity).map(Identity::principal);
  }

  /** Returns the principal's permissions. An unauthenticated client has none. */
  Permissions permissions() {
    return principal().map(Principal::permissions).orElse(Permissions.NONE);
  }

  /** Returns the owner for whom the connection holds transient resources. */
  Claimant claimant() {
    Identity current = identity;
    return current == null ? Claimant.UNAUTHENTICATED : current.claimant();
  }

  boolean isAuthenticated() {
    return identity != null;
  }

  /** Returns false if the client authenticated with credentials that are no longer valid. */
  boolean isStillValid() {
    Identity current = identity;
    return current == null || current.isStillValid().getAsBoolean();
  }

  /** Returns the size limit of a request, which must also fit into its owner's memory. */
  int maxRequestBytes() {
    return isAuthenticated() ? MAX_REQUEST_BYTES : MAX_UNAUTHENTICATED_BYTES;
  }

  /** Returns whether the API may be called in the current authentication state. */
  boolean allows(ApiKeys key) {
    return isAuthenticated() || UNAUTHENTICATED_APIS.contains(key);
  }

  /**
   * Returns the client context to pass to a handler.
   *
   * @param clientId the client id from the request header
   */
  Client client(String clientId) {
    Identity current = identity;
    return current == null
        ? new Client(clientId, transport.remoteAddress().getAddress(), UNAUTHENTICATED, services)
        : new Client(
            clientId,
            transport.remoteAddress().getAddress(),
            current.principal(),
            services,
            oldestBatches,
            rejectedBatches,
            sessions);
  }

  /** Returns the number of partitions for which the connection keeps state between requests. */
  int rememberedPartitions() {
    return oldestBatches.partitionCount()
        + rejectedBatches.partitionCount()
        + sessions.stream().mapToInt(Client.ConnectionSession::sizeInPartitions).sum();
  }

  /** Ends the share sessions that the connection holds. Called when it closes. */
  void endSessions() {
    sessions.forEach(Client.ConnectionSession::end);
  }

  /** Returns the principal's quota tracker, or an unlimited one before authentication. */
  QuotaTracker quotaTracker() {
    Identity current = identity;
    return current == null ? QuotaTracker.UNLIMITED : current.quotaTracker();
  }

  /** Handles a SaslHandshake or SaslAuthenticate request. Returns null for any other request. */
  @Nullable Response handleSasl(ApiMessage request) throws InterruptedException {
    return switch (request) {
      case SaslHandshakeRequestData handshake ->
          new Response.Ready(new SaslHandshakeResponse(sasl.handshake(handshake)));
      case SaslAuthenticateRequestData message -> {
        try {
          var response = sasl.authenticate(message);
          failed = response.errorCode() != Errors.NONE.code();
          updateIdentityFromSasl();
          yield new Response.Ready(new SaslAuthenticateResponse(response));
        } catch (ServiceException e) {
          yield new Response.Close(e.error().detail());
        }
      }
      default -> null;
    };
  }

  /**
   * Handles a SASL token without a request header, as sent by clients older than Kafka 1.0.
   *
   * @throws IOException if authentication fails; closing the connection is the only way to report
   *     this to such clients
   */
  byte[] handleRawSaslToken(byte[] message) throws IOException, InterruptedException {
    if (handleSasl(new SaslAuthenticateRequestData().setAuthBytes(message))
            instanceof Response.Ready(SaslAuthenticateResponse response, Runnable _)
        && !failed) {
      return response.saslAuthBytes();
    }
    throw new IOException("the client was not authenticated");
  }

  /** Returns whether authentication has failed, in which case the connection must be closed. */
  boolean hasFailed() {
    return failed;
  }

  /** Returns whether a SASL exchange has started but not yet finished. */
  boolean isSaslInProgress() {
    return sasl.isInProgress();
  }

  private void updateIdentityFromSasl() {
    sasl.principal()
        .filter(_ -> !failed && !sasl.isInProgress())
        .ifPresent(principal ->
            setIdentity(
                principal,
                () ->
                    authenticators.isStillValid(principal)
                        && !authenticators.mayBeRevoked(principal)));
  }
}
