package io.ottla.security.oidc;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.jwk.source.RateLimitReachedException;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.ottla.platform.memory.CacheBudget;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authorization.Permissions;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.Base64;
import java.util.Collection;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates clients by the JSON Web Tokens of an identity provider. A token is accepted if it
 * has the compact syntax of RFC 7515, is signed with one of the provider's keys, has the configured
 * issuer and audience, and has not expired. Thread-safe.
 *
 * <p>Keys are cached for five minutes, or for up to an hour while the provider is unreachable. The
 * first request after they expire blocks for at most ten seconds while they are fetched.
 */
public final class IdentityProvider implements Authenticator {
  private static final Logger LOG = LoggerFactory.getLogger(IdentityProvider.class);
  private static final Duration OUTAGE_TOLERANCE = Duration.ofHours(1);

  /** One hour, and a minute for the clock skew of the issuer. */
  private static final Duration MAX_LIFETIME_IN_URL = Duration.ofMinutes(61);

  /** Keeps one end user of an application from taking the streams and memory of the others. */
  private static final int MAX_END_USER_REQUESTS = 32;

  private static final int MAX_CACHE_BYTES = CacheBudget.VERIFIED_JWTS.bytes();
  private static final int MAX_TOKEN_CHARS = 16 * 1024;

  private static final Set<JWSAlgorithm> ALGORITHMS = new HashSet<>();

  static {
    ALGORITHMS.addAll(JWSAlgorithm.Family.RSA);
    ALGORITHMS.addAll(JWSAlgorithm.Family.EC);
  }

  private final ProviderConfig config;
  private final InstantSource clock;
  private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();

  /** Verified tokens by their SHA-256 hash, which avoids a signature check per request. */
  private final Cache<HashCode, Principal> verifiedTokens =
      Caffeine.newBuilder()
          .maximumWeight(MAX_CACHE_BYTES)
          .<HashCode, Principal>weigher((_, principal) -> cacheEntryBytes(principal))
          .expireAfterWrite(Duration.ofMinutes(5))
          .executor(Runnable::run)
          .build();

  public IdentityProvider(ProviderConfig config, InstantSource clock) {
    this.config = config;
    this.clock = clock;
    JWKSource<SecurityContext> keys =
        JWKSourceBuilder.create(new ProviderKeys(config.issuer(), config.jwksLocation()))
            .outageTolerant(OUTAGE_TOLERANCE.toMillis())
            .build();
    // RFC 9068 defines the types of access tokens. Most providers use JWT, or no type.
    processor.setJWSTypeVerifier(
        new DefaultJOSEObjectTypeVerifier<>(
            new JOSEObjectType("at+jwt"),
            new JOSEObjectType("application/at+jwt"),
            JOSEObjectType.JWT,
            null));
    processor.setJWSKeySelector(new JWSVerificationKeySelector<>(ALGORITHMS, keys));
    processor.setJWTClaimsSetVerifier(
        new ClaimsVerifier(
            config.audience(), new JWTClaimsSet.Builder().issuer(config.issuer()).build()));
  }

  private final class ClaimsVerifier extends DefaultJWTClaimsVerifier<SecurityContext> {
    ClaimsVerifier(String audience, JWTClaimsSet exactMatchClaims) {
      super(audience, exactMatchClaims, Set.of("sub", "exp"));
    }

    @Override
    protected Date currentTime() {
      return Date.from(clock.instant());
    }
  }

  @Override
  public Optional<Principal> authenticate(String credentials) {
    if (credentials.length() > MAX_TOKEN_CHARS || credentials.indexOf('.') < 0) {
      return Optional.empty();
    }
    HashCode hash = Hashing.sha256().hashString(credentials, UTF_8);
    Optional<Principal> principal = Optional.ofNullable(verifiedTokens.getIfPresent(hash));
    if (principal.isEmpty() && hasCompactSyntax(credentials)) {
      principal = verify(credentials).map(this::toPrincipal);
      principal.ifPresent(verified -> verifiedTokens.put(hash, verified));
    }
    return principal.filter(this::isValid); // Nimbus allows 60 s of clock skew
  }

  /**
   * Returns whether a token has three parts in canonical Base64url. Nimbus ignores padding, unused
   * bits and foreign characters, so it would accept any number of spellings of one signature.
   */
  private static boolean hasCompactSyntax(String token) {
    String[] parts = token.split("\\.", -1);
    return parts.length == 3 && Arrays.stream(parts).allMatch(IdentityProvider::isCanonical);
  }

  private static boolean isCanonical(String part) {
    try {
      byte[] bytes = Base64.getUrlDecoder().decode(part);
      return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes).equals(part);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /** Returns the claims of an acceptable token. Only a failure to load the keys is a warning. */
  private Optional<JWTClaimsSet> verify(String token) {
    try {
      // Nimbus counts a claim whose value is null as present.
      return Optional.of(processor.process(token, null))
          .filter(claims -> claims.getSubject() != null && claims.getExpirationTime() != null);
    } catch (RateLimitReachedException e) {
      LOG.debug("token rejected until the keys may be loaded again: issuer={}", config.issuer());
    } catch (KeySourceException e) {
      LOG.warn("failed to verify token: issuer={} reason={}", config.issuer(), e.getMessage());
    } catch (ParseException | BadJOSEException | JOSEException | RuntimeException e) {
      // For some malformed headers, Nimbus throws unchecked exceptions.
      LOG.debug("token rejected: issuer={}", config.issuer(), e);
    }
    return Optional.empty();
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
      case Collection<?> list -> 96 + list.stream().mapToInt(IdentityProvider::heapBytes).sum();
      case null, default -> 64;
    };
  }

  private Principal toPrincipal(JWTClaimsSet claims) {
    Instant expiresAt = claims.getExpirationTime().toInstant();
    Map<String, Object> json = new HashMap<>(claims.toJSONObject());
    json.values().removeIf(Objects::isNull);
    Permissions permissions =
        Permissions.ofNames(claimValues(claims.getClaim(config.claim())), config.permissions());
    return new Principal(
        claims.getSubject(),
        permissions.withClaims(json),
        permissions.hasOnlyReadGrants()
            ? config.limits().withAtMostConcurrent(MAX_END_USER_REQUESTS)
            : config.limits(),
        Long.toString(expiresAt.getEpochSecond()),
        Authentication.PROVIDER);
  }

  /** Returns the values of a claim, which is either a list or a space-separated string. */
  private static List<String> claimValues(Object claim) {
    return switch (claim) {
      case null -> List.of();
      case Collection<?> list -> list.stream().map(String::valueOf).toList();
      default -> List.of(claim.toString().split(" "));
    };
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
    try {
      Instant expiresAt = Instant.ofEpochSecond(Long.parseLong(principal.credentialId()));
      return time.isBefore(expiresAt);
    } catch (NumberFormatException e) {
      return false; // the principal belongs to another authenticator
    }
  }
}
