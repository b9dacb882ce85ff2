package io.ottla.security.oidc;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.nimbusds.jwt.SignedJWT;
import io.ottla.platform.concurrent.LogThrottle;
import io.ottla.platform.concurrent.RecurringTask;
import io.ottla.platform.memory.CacheBudget;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.ConsoleClient;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.token.Secret;
import java.net.URI;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates clients by the JSON Web Tokens of identity providers. A token is accepted if it has
 * the compact syntax of RFC 7515, is signed with a key of its issuer, and has claims that {@link
 * IdentityProvider} accepts. Only the holder of a validly signed token is told which claim failed.
 * Thread-safe.
 */
public final class JwtAuthenticator implements Authenticator, AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(JwtAuthenticator.class);

  /** One hour, and a minute for the clock skew of the issuer. */
  private static final Duration MAX_LIFETIME_IN_URL = Duration.ofMinutes(61);

  private static final int MAX_CACHE_BYTES = CacheBudget.VERIFIED_JWTS.bytes();
  private static final int MAX_TOKEN_CHARS = 16 * 1024;

  private final List<IdentityProvider> providers = new ArrayList<>();
  private final List<RecurringTask> refreshTasks = new ArrayList<>();
  private final InstantSource clock;
  private final LogThrottle rejectionLog = new LogThrottle(1);

  /** Verified tokens by their SHA-256 hash, which avoids a signature check per request. */
  private final Cache<HashCode, Principal> verifiedTokens =
      Caffeine.newBuilder()
          .maximumWeight(MAX_CACHE_BYTES)
          .<HashCode, Principal>weigher((_, principal) -> cacheEntryBytes(principal))
          .expireAfterWrite(Duration.ofMinutes(5))
          .executor(Runnable::run)
          .build();

  /**
   * Creates an authenticator, without loading any keys.
   *
   * @param configs of different issuers. The owners of all but the first contain their issuer
   */
  public JwtAuthenticator(List<ProviderConfig> configs, InstantSource clock) {
    this.clock = clock;
    for (ProviderConfig config : configs) {
      var loader = new KeyLoader(config.issuer(), config.jwksLocation(), config.authorities());
      var keys = new ProviderKeys(loader, clock);
      String qualifier = providers.isEmpty() ? "" : "(" + config.issuer() + ")";
      providers.add(new IdentityProvider(config, keys, Authentication.PROVIDER.text() + qualifier));
      refreshTasks.add(
          RecurringTask.onDemand("provider-keys", ProviderKeys.MIN_LOAD_INTERVAL, keys::refresh));
    }
  }

  /** Starts a thread for each provider, which keeps its keys current. Call it at most once. */
  public void start() {
    refreshTasks.forEach(task -> task.start(Thread.ofVirtual()));
  }

  @Override
  public Stream<Permissions> issuedPermissions() {
    return providers.stream()
        .flatMap(provider -> provider.config().permissions().values().stream());
  }

  @Override
  public Optional<Principal> authenticate(String credentials) {
    if (credentials.startsWith(Secret.PREFIX)) {
      return Optional.empty();
    }
    if (credentials.length() > MAX_TOKEN_CHARS) {
      throw new ServiceException(
          ErrorCode.UNAUTHENTICATED, "A JWT may have at most " + MAX_TOKEN_CHARS + " characters.");
    }
    HashCode hash = Hashing.sha256().hashString(credentials, UTF_8);
    Principal cached = verifiedTokens.getIfPresent(hash);
    if (cached != null && isValid(cached)) {
      return Optional.of(cached);
    }
    Optional<Principal> principal = verify(parse(credentials).orElseThrow(this::notAJwt));
    principal.ifPresent(verified -> verifiedTokens.put(hash, verified));
    return principal;
  }

  private ServiceException notAJwt() {
    String reason =
        "The token is neither an Ottla token nor a signed JWT. Identity providers issue such opaque"
            + " access tokens unless the client requests an audience. For the console, set"
            + " oidc.console_audience.";
    if (rejectionLog.tryAcquire(reason)) {
      LOG.info("rejected token: reason={}", reason);
    }
    return new ServiceException(ErrorCode.UNAUTHENTICATED, reason);
  }

  /** A well-formed token whose signature has not been verified. */
  private record ParsedToken(SignedJWT jwt, Map<String, Object> claims) {}

  private static Optional<ParsedToken> parse(String token) {
    if (!hasCompactSyntax(token)) {
      return Optional.empty();
    }
    try {
      SignedJWT jwt = SignedJWT.parse(token);
      return Optional.ofNullable(jwt.getPayload().toJSONObject())
          .map(claims -> new ParsedToken(jwt, claims));
    } catch (ParseException | RuntimeException e) {
      // For some malformed headers, Nimbus throws unchecked exceptions.
      return Optional.empty();
    }
  }

  /**
   * Returns whether a token has three parts in canonical Base64url. Nimbus ignores padding, unused
   * bits and foreign characters, so it would accept any number of spellings of one signature.
   */
  private static boolean hasCompactSyntax(String token) {
    String[] parts = token.split("\\.", -1);
    return parts.length == 3 && Arrays.stream(parts).allMatch(JwtAuthenticator::isCanonical);
  }

  private static boolean isCanonical(String part) {
    try {
      byte[] bytes = Base64.getUrlDecoder().decode(part);
      return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes).equals(part);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  private Optional<Principal> verify(ParsedToken token) {
    IdentityProvider signer = findSigner(token).orElse(null);
    if (signer == null) {
      return Optional.empty();
    }
    try {
      return Optional.of(signer.toPrincipal(token.jwt(), clock.instant()));
    } catch (ServiceException e) {
      // The client may not show the error to whoever can change the configuration.
      if (rejectionLog.tryAcquire(String.valueOf(token.claims().get("sub")))) {
        LOG.info("rejected token: issuer={} reason={}", signer.config().issuer(), e.getMessage());
      }
      throw e;
    }
  }

  /** A token of an unknown issuer is invalid in any case, but its signer can name the claim. */
  private Optional<IdentityProvider> findSigner(ParsedToken token) {
    for (IdentityProvider provider : providers) {
      if (provider.config().issuer().equals(token.claims().get("iss"))) {
        return provider.keys().verify(token.jwt()) ? Optional.of(provider) : Optional.empty();
      }
    }
    return providers.stream().filter(each -> each.keys().isSignedByKnownKey(token.jwt())).findAny();
  }

  /** Estimates the heap usage of a cached principal. Its grants belong to the configuration. */
  private static int cacheEntryBytes(Principal principal) {
    Permissions permissions = principal.permissions();
    return 1024
        + 8 * permissions.grants().size()
        + heapBytes(principal.name())
        + heapBytes(permissions.claims());
  }

  /** Estimates the heap usage of a JSON value, including its entry in a map or list. */
  private static int heapBytes(@Nullable Object json) {
    return switch (json) {
      case String text -> 64 + 2 * text.length();
      case Map<?, ?> map -> heapBytes(map.keySet()) + heapBytes(map.values());
      case Collection<?> list -> 96 + list.stream().mapToInt(JwtAuthenticator::heapBytes).sum();
      case null, default -> 64;
    };
  }

  @Override
  public List<Outage> outages() {
    return providers.stream().flatMap(provider -> provider.keys().outage().stream()).toList();
  }

  @Override
  public Optional<ConsoleClient> consoleClient() {
    IdentityProvider first = providers.getFirst();
    Optional<URI> tokenEndpoint = first.keys().loader().tokenEndpoint();
    return first.config().consoleClient().map(client -> client.withTokenEndpoint(tokenEndpoint));
  }

  @Override
  public boolean isAllowedInUrl(Principal principal) {
    return principal.authentication() == Authentication.PROVIDER
        && principal.permissions().hasOnlyReadGrants()
        && !isValidAt(principal, clock.instant().plus(MAX_LIFETIME_IN_URL));
  }

  @Override
  public boolean isValid(Principal principal) {
    return isValidAt(principal, clock.instant());
  }

  private static boolean isValidAt(Principal principal, Instant time) {
    String id = principal.credentialId();
    return principal.authentication() == Authentication.PROVIDER
        && time.getEpochSecond() < Long.parseLong(id.substring(id.lastIndexOf('@') + 1));
  }

  @Override
  public void close() {
    refreshTasks.forEach(RecurringTask::close);
  }
}
