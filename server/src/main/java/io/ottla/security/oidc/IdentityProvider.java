package io.ottla.security.oidc;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.ottla.security.authentication.Authentication;
import io.ottla.security.authentication.Authenticator;
import io.ottla.security.authentication.Principal;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Date;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates clients by the JSON Web Tokens of an identity provider. A token is accepted if it
 * is signed with one of the provider's keys, has the configured issuer and audience, and has not
 * expired. Thread-safe.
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
  private static final RateLimits END_USER_LIMITS =
      new RateLimits(
          OptionalLong.empty(), OptionalLong.empty(), OptionalLong.empty(), OptionalLong.of(32));

  private static final int MAX_CACHED_TOKENS = 10_000;
  private static final int MAX_TOKEN_CHARS = 16 * 1024;

  private static final Set<JWSAlgorithm> ALGORITHMS = new HashSet<>();

  static {
    ALGORITHMS.addAll(JWSAlgorithm.Family.RSA);
    ALGORITHMS.addAll(JWSAlgorithm.Family.EC);
  }

  private final ProviderConfig config;
  private final InstantSource clock;
  private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();

  /** Cache of verified tokens, which avoids a signature check per request. */
  private final Cache<String, Principal> verifiedTokens =
      Caffeine.newBuilder()
          .maximumSize(MAX_CACHED_TOKENS)
          .expireAfterWrite(Duration.ofMinutes(5))
          .build();

  public IdentityProvider(ProviderConfig config, InstantSource clock) {
    this.config = config;
    this.clock = clock;
    JWKSource<SecurityContext> keys =
        JWKSourceBuilder.create(new ProviderKeys(config.issuer(), config.jwksLocation()))
            .outageTolerant(OUTAGE_TOLERANCE.toMillis())
            .build();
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
    Principal cached = verifiedTokens.getIfPresent(credentials);
    if (cached != null) {
      return isValid(cached) ? Optional.of(cached) : Optional.empty();
    }
    try {
      Principal principal = toPrincipal(processor.process(credentials, null));
      verifiedTokens.put(credentials, principal);
      return Optional.of(principal).filter(this::isValid); // Nimbus allows 60 s of clock skew
    } catch (ParseException | BadJOSEException e) {
      LOG.debug("token rejected: issuer={}", config.issuer(), e);
    } catch (JOSEException e) {
      LOG.warn("failed to verify token: issuer={} reason={}", config.issuer(), e.getMessage());
    }
    return Optional.empty();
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
        permissions.hasOnlyReadGrants() ? END_USER_LIMITS : RateLimits.NONE,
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
