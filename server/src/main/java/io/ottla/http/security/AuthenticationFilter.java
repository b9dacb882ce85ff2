package io.ottla.http.security;

import com.google.common.primitives.Ints;
import io.ottla.http.routing.Route;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.wire.connection.CloseConnectionException;
import io.ottla.http.wire.connection.MonitoredClient;
import io.ottla.http.wire.head.Credentials;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ErrorDetail;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.ClientCertificates;
import io.ottla.security.authentication.PerOwnerLimiter;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authentication.RateLimits;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates HTTP requests and enforces per-principal request quotas. A background thread
 * revalidates the credentials of all in-flight requests, including streams, every 250 ms, and
 * closes the connection if they are no longer valid. Thread-safe.
 */
public final class AuthenticationFilter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuthenticationFilter.class);
  private static final Duration REVALIDATION_INTERVAL = Duration.ofMillis(250);

  private final AuthenticatorChain authenticators;
  private final Map<MonitoredClient, Session> sessions = new ConcurrentHashMap<>();

  /** The number of in-flight requests of each principal with a concurrency limit. */
  private final PerOwnerLimiter<String> inFlight = new PerOwnerLimiter<>();

  private final RecurringTask revalidationTask =
      RecurringTask.onDemand(
          "credential-revalidation", REVALIDATION_INTERVAL, this::revalidateSessions);

  /**
   * The authentication state of an in-flight request.
   *
   * @param isValid checks whether the credentials are still valid
   */
  private record Session(Principal principal, BooleanSupplier isValid) {}

  private AuthenticationFilter(AuthenticatorChain authenticators) {
    this.authenticators = authenticators;
  }

  /** Creates a filter and, if authentication is enabled, starts its revalidation thread. */
  public static AuthenticationFilter start(AuthenticatorChain authenticators) {
    AuthenticationFilter filter = new AuthenticationFilter(authenticators);
    if (!authenticators.isOpen()) {
      filter.revalidationTask.start(Thread.ofPlatform().daemon());
    }
    return filter;
  }

  /** Returns whether authentication is disabled, so that no credentials are required. */
  public boolean isDisabled() {
    return authenticators.isOpen();
  }

  /**
   * Authenticates a request. A token takes precedence over the client certificate. After repeated
   * failures from one address, this method sleeps before it rejects the credentials.
   *
   * <p>{@link #onRequestComplete} must be called when the request completes, even if this method
   * throws.
   *
   * @param urlToken the {@code access_token} parameter. It takes precedence over the header, in
   *     which a browser may send credentials that it has cached
   * @throws ServiceException with status 401 if the credentials are missing or invalid, 403 if a
   *     JWT grants nothing, 429 if the principal has exceeded a quota, or 503 if this node cannot
   *     verify the token now
   */
  public Principal authenticate(
      Route route, RequestHeaders headers, Optional<String> urlToken, MonitoredClient client)
      throws InterruptedException {
    Optional<String> credentials = urlToken.or(() -> Credentials.of(headers));
    Session session =
        credentials.isPresent()
            ? authenticateToken(credentials.get(), route, headers, client)
            : authenticateCertificate(client);
    Principal principal = session.principal();
    if (urlToken.isPresent() && !authenticators.isAllowedInUrl(principal)) {
      throw unauthenticated(
          "\"access_token\" must be a JWT that has only read grants and expires within an hour."
              + " Send other tokens in the Authorization header.");
    }
    OptionalLong maxConcurrent = principal.limits().concurrentRequests();
    if (maxConcurrent.isPresent()
        && !inFlight.tryAcquire(principal.concurrencyKey(), maxConcurrent.getAsLong())) {
      throw rateLimited(
          principal.name()
              + " has reached the limit of "
              + maxConcurrent.getAsLong()
              + " concurrent requests.",
          Duration.ofSeconds(1));
    }
    sessions.put(client, session);
    revalidationTask.wakeUp();
    if (!principal.limits().equals(RateLimits.NONE)) {
      QuotaTracker quotaTracker = authenticators.quotaTrackerFor(principal);
      Duration retryAfter = quotaTracker.tryAcquireRequest();
      if (!retryAfter.isZero()) {
        throw rateLimited("Rate limit exceeded for " + principal.name() + ".", retryAfter);
      }
      client.setQuotaTracker(quotaTracker);
    }
    return principal;
  }

  /**
   * Like {@link #authenticate}, but returns {@link Principal#UNVERIFIED} instead of rejecting the
   * request. Wrong credentials are delayed all the same, so that they cannot be guessed here.
   */
  public Principal authenticateIfPossible(
      Route route, RequestHeaders headers, MonitoredClient client) throws InterruptedException {
    try {
      return authenticate(route, headers, Optional.empty(), client);
    } catch (ServiceException _) {
      return Principal.UNVERIFIED;
    }
  }

  /**
   * Returns the principal of a request that has yet to be authenticated, here or on another node,
   * if this node knows it. This only decides who is charged for the request. It grants nothing, and
   * uses no quota.
   */
  public Optional<Principal> identify(
      RequestHeaders headers, Optional<String> urlToken, MonitoredClient client) {
    if (isDisabled()) {
      return Optional.of(Principal.ANONYMOUS);
    }
    Optional<String> credentials = urlToken.or(() -> Credentials.of(headers));
    List<X509Certificate> chain = client.connection().certificates();
    try {
      return credentials.isPresent() || chain.isEmpty()
          ? credentials.map(authenticators::authenticate)
          : authenticators.authenticate(chain);
    } catch (ServiceException e) {
      return Optional.empty();
    }
  }

  private Session authenticateToken(
      String credentials, Route route, RequestHeaders headers, MonitoredClient client)
      throws InterruptedException {
    boolean isForIsolatedNodes = route.servedBy() == Route.ServedBy.ANY_NODE_EVEN_IF_ISOLATED;
    boolean needsCurrentTokens = !isForIsolatedNodes || !route.method().equals("GET");
    Principal principal;
    try {
      principal = authenticators.authenticate(credentials);
    } catch (ServiceException e) {
      if (e.error().code().retriable()) {
        throw cannotVerify(e, headers);
      }
      boolean mayBeNew = needsCurrentTokens && authenticators.mayLackCredentials();
      Thread.sleep(failureDelay(client));
      throw mayBeNew ? cannotVerify(isolated(), headers) : e;
    }
    if (needsCurrentTokens && authenticators.mayBeRevoked(principal)) {
      throw cannotVerify(isolated(), headers);
    }
    if (isForIsolatedNodes) {
      return new Session(principal, () -> authenticators.isStillValid(principal));
    }
    return new Session(
        principal,
        () -> authenticators.isStillValid(principal) && !authenticators.mayBeRevoked(principal));
  }

  private static ServiceException cannotVerify(ServiceException cause, RequestHeaders headers) {
    if (headers.list("Accept").contains("text/event-stream")) {
      // A browser reopens an event stream after a closed connection, but not after an error status.
      throw new CloseConnectionException(cause.error().detail());
    }
    return cause;
  }

  private static ServiceException isolated() {
    return ServiceError.of(
            ErrorCode.NOT_READY,
            "This node is isolated from the other nodes, so it cannot verify tokens. Use another"
                + " node. GET /node shows which ones it can reach. To recover the controller quorum"
                + " from here, use a new token that you create on this machine with ottla token"
                + " create --token-file FILE.")
        .with(new ErrorDetail.Isolated())
        .exception();
  }

  private Session authenticateCertificate(MonitoredClient client) throws InterruptedException {
    List<X509Certificate> chain = client.connection().certificates();
    if (chain.isEmpty()) {
      throw unauthenticated(
          "Authentication is required. Send a token as \"Authorization: Bearer TOKEN\"."
              + (authenticators.acceptsCertificates()
                  ? " Alternatively, use a client certificate from a trusted CA."
                  : ""));
    }
    Optional<Principal> principal = authenticators.authenticate(chain);
    if (principal.isEmpty()) {
      Thread.sleep(failureDelay(client));
      throw unauthenticated(
          "The certificate of "
              + ClientCertificates.subject(chain.getFirst())
              + " has expired, or its CA is no longer trusted.");
    }
    return new Session(principal.get(), () -> authenticators.authenticate(chain).equals(principal));
  }

  private static ServiceException rateLimited(String detail, Duration retryAfter) {
    return ServiceError.of(ErrorCode.RATE_LIMITED, detail)
        .retryAfterSeconds(Ints.saturatedCast(retryAfter.plusMillis(999).toSeconds()))
        .exception();
  }

  private Duration failureDelay(MonitoredClient client) {
    return authenticators
        .failedAttempts()
        .recordFailure(client.connection().address().getAddress());
  }

  private static ServiceException unauthenticated(String detail) {
    return new ServiceException(ErrorCode.UNAUTHENTICATED, detail);
  }

  /** Returns the 403 error for a principal that lacks the required permission. */
  public static ServiceException forbidden(Principal principal, Permission required) {
    return new ServiceException(
        ErrorCode.FORBIDDEN,
        principal.permissions().isEmpty()
            ? principal.name() + " is authenticated but has no permissions."
            : principal.name()
                + " does not have the required permission: "
                + required.text()
                + ".");
  }

  /**
   * Stops tracking a completed request and releases its concurrency quota. Does nothing if the
   * request was not authenticated.
   */
  public void onRequestComplete(MonitoredClient client) {
    Session session = sessions.remove(client);
    if (session != null && session.principal().limits().concurrentRequests().isPresent()) {
      inFlight.release(session.principal().concurrencyKey());
    }
  }

  private Duration revalidateSessions() {
    sessions.forEach((client, session) -> {
      if (!session.isValid().getAsBoolean()) {
        LOG.info(
            "closing connection because its credentials are no longer valid"
                + " or cannot be verified: caller={}",
            session.principal().name());
        client.disconnect();
      }
    });
    return RecurringTask.repeatIf(!sessions.isEmpty());
  }

  @Override
  public void close() {
    revalidationTask.close();
  }
}
