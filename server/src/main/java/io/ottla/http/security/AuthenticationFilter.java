package io.ottla.http.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Route.Permission;
import io.ottla.http.wire.head.RequestHeaders;
import io.ottla.http.wire.response.SlowClients.WatchedClient;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.security.authentication.AuthenticatorChain;
import io.ottla.security.authentication.ClientCertificates;
import io.ottla.security.authentication.PerOwnerLimiter;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.QuotaTracker;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import java.net.InetSocketAddress;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lets callers in by their credentials. A thread of its own looks four times a second whether the
 * callers of all requests under way may stay. If not, it closes their connections, streams
 * included. Thread-safe.
 */
public final class AuthenticationFilter implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(AuthenticationFilter.class);
  private static final Duration LOOK_EVERY = Duration.ofMillis(250);

  private final AuthenticatorChain entrance;
  private final Map<WatchedClient, Inside> inside = new ConcurrentHashMap<>();

  /** The requests under way of callers with limits, by the id of their credentials. */
  private final PerOwnerLimiter<String> underWay = new PerOwnerLimiter<>();

  private final RecurringTask watch = new RecurringTask("admission", LOOK_EVERY, this::look);

  /**
   * A caller with a request under way.
   *
   * @param mayStay tells whether the caller's credentials still count
   */
  private record Inside(Principal caller, BooleanSupplier mayStay) {}

  private AuthenticationFilter(AuthenticatorChain entrance) {
    this.entrance = entrance;
  }

  /** Begins to admit callers. */
  public static AuthenticationFilter start(AuthenticatorChain entrance) {
    AuthenticationFilter admission = new AuthenticationFilter(entrance);
    if (!entrance.isOpen()) {
      admission.watch.start(Thread.ofPlatform().daemon());
    }
    return admission;
  }

  /** Returns whether anybody may come in, without credentials. */
  public boolean isOpen() {
    return entrance.isOpen();
  }

  /**
   * Returns the caller of a request. Must be followed by {@link #left} when the request is over. A
   * token comes before the certificate of the connection. The answer to wrong credentials is
   * delayed if its address has sent many of them.
   *
   * @throws ProblemException with 401 if the credentials are missing or wrong, and with 429 if the
   *     caller may have no more requests now
   */
  public Principal admit(RequestHeaders headers, WatchedClient client)
      throws ProblemException, InterruptedException {
    Optional<String> credentials = Credentials.of(headers);
    Inside entering =
        credentials.isPresent() ? withToken(credentials.get(), client) : withCertificate(client);
    Principal caller = entering.caller();
    OptionalLong most = caller.limits().concurrentRequests();
    if (most.isPresent() && !underWay.tryAcquire(caller.credentialId(), most.getAsLong())) {
      throw limited(
          caller.name() + " may have at most " + most.getAsLong() + " requests at once.",
          Duration.ofSeconds(1));
    }
    inside.put(client, entering);
    if (!caller.limits().equals(RateLimits.NONE)) {
      QuotaTracker meter = entrance.quotaTrackerFor(caller);
      Duration wait = meter.tryAcquireRequest();
      if (!wait.isZero()) {
        throw limited("The limits of " + caller.name() + " allow no more at this moment.", wait);
      }
      client.measureBy(meter);
    }
    return caller;
  }

  private Inside withToken(String credentials, WatchedClient client)
      throws ProblemException, InterruptedException {
    Optional<Principal> known = entrance.authenticate(credentials);
    if (known.isEmpty()) {
      Thread.sleep(pause(client));
      throw refused("The token is unknown, revoked or expired.");
    }
    return new Inside(known.get(), () -> entrance.isStillValid(known.get()));
  }

  private Inside withCertificate(WatchedClient client)
      throws ProblemException, InterruptedException {
    List<X509Certificate> chain = certificates(client);
    if (chain.isEmpty()) {
      throw refused(
          "This server needs a token: send it as \"Authorization: Bearer TOKEN\"."
              + (entrance.acceptsCertificates()
                  ? " Or connect with a certificate of an authority that it knows."
                  : ""));
    }
    Optional<Principal> known = entrance.authenticate(chain);
    if (known.isEmpty()) {
      Thread.sleep(pause(client));
      throw refused(
          "The certificate of "
              + ClientCertificates.subject(chain.getFirst())
              + " has expired, or this server no longer knows its authority.");
    }
    return new Inside(known.get(), () -> entrance.authenticate(chain).equals(known));
  }

  /** Returns the certificates with which the client has connected, its own first. */
  private static List<X509Certificate> certificates(WatchedClient client) {
    return client.connection().remotePeer().tlsCertificates().stream()
        .flatMap(Arrays::stream)
        .filter(X509Certificate.class::isInstance)
        .map(X509Certificate.class::cast)
        .toList();
  }

  private static ProblemException limited(String detail, Duration wait) {
    return new ProblemException(
        new Problem(
            429,
            "rate_limited",
            true,
            detail,
            Map.of("retry_after_seconds", wait.plusMillis(999).toSeconds())));
  }

  private Duration pause(WatchedClient client) {
    return client.connection().remotePeer().address() instanceof InetSocketAddress from
            && from.getAddress() != null
        ? entrance.failedAttempts().recordFailure(from.getAddress())
        : Duration.ZERO;
  }

  private static ProblemException refused(String detail) {
    return new ProblemException(Problem.of(401, "unauthenticated", detail));
  }

  /** Returns the problem of a caller who lacks a permission. */
  public static ProblemException forbidden(Principal caller, Permission needed) {
    return new ProblemException(
        Problem.of(
            403,
            "forbidden",
            caller.permissions().equals(Permissions.NONE)
                ? "This server knows " + caller.name() + ", but gives no rights to that name."
                : "The rights of " + caller.name() + " do not include: " + needed.text() + "."));
  }

  /** Notes that a request is over. */
  public void left(WatchedClient client) {
    Inside leaving = inside.remove(client);
    if (leaving != null && leaving.caller().limits().concurrentRequests().isPresent()) {
      underWay.release(leaving.caller().credentialId());
    }
  }

  private void look() {
    inside.forEach(
        (client, each) -> {
          if (!each.mayStay().getAsBoolean()) {
            LOG.info("connection closed, its caller may not stay: caller={}", each.caller().name());
            client.disconnect();
          }
        });
  }

  @Override
  public void close() {
    watch.close();
  }

  /**
   * Reads the credentials of a request (RFC 9110, 11.6.2). They stand behind {@code Bearer}, or are
   * the password of {@code Basic}, whose user name does not count. Stateless.
   */
  private static final class Credentials {
    private static final String BEARER = "bearer ";
    private static final String BASIC = "basic ";

    private Credentials() {}

    /** Returns the credentials; empty if there are none that this server understands. */
    static Optional<String> of(RequestHeaders headers) {
      return headers.first("Authorization").flatMap(Credentials::in);
    }

    private static Optional<String> in(String header) {
      String scheme = header.substring(0, header.indexOf(' ') + 1).toLowerCase(Locale.ROOT);
      String rest = header.substring(scheme.length()).strip();
      return switch (scheme) {
        case BEARER -> Optional.of(rest);
        case BASIC -> password(rest);
        default -> Optional.empty();
      };
    }

    private static Optional<String> password(String encoded) {
      try {
        String pair = new String(Base64.getDecoder().decode(encoded), UTF_8);
        int colon = pair.indexOf(':');
        return colon < 0 ? Optional.empty() : Optional.of(pair.substring(colon + 1));
      } catch (IllegalArgumentException e) {
        return Optional.empty();
      }
    }
  }
}
