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
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows callers by the JSON Web Tokens of an identity provider. A token counts if one of the
 * provider's keys has signed it, and if it names the issuer, this server as its audience, and an
 * end that is not over. Thread-safe.
 *
 * <p>Keys are kept for five minutes, and for an hour if the provider gives no answer. The first
 * caller after that waits for them, for ten seconds at most.
 */
public final class IdentityProvider implements Authenticator {
  private static final Logger LOG = LoggerFactory.getLogger(IdentityProvider.class);
  private static final Duration OUTAGE = Duration.ofHours(1);
  private static final int MAX_KNOWN = 10_000;
  private static final int MAX_TOKEN_CHARS = 16 * 1024;

  private static final Set<JWSAlgorithm> ALGORITHMS = new HashSet<>();

  static {
    ALGORITHMS.addAll(JWSAlgorithm.Family.RSA);
    ALGORITHMS.addAll(JWSAlgorithm.Family.EC);
  }

  private final ProviderConfig config;
  private final InstantSource clock;
  private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();

  /** The callers of tokens that were verified, so that not every request costs a signature. */
  private final Cache<String, Principal> known =
      Caffeine.newBuilder().maximumSize(MAX_KNOWN).expireAfterWrite(Duration.ofMinutes(5)).build();

  public IdentityProvider(ProviderConfig config, InstantSource clock) {
    this.config = config;
    this.clock = clock;
    JWKSource<SecurityContext> keys =
        JWKSourceBuilder.create(new ProviderKeys(config.issuer(), config.keys()))
            .outageTolerant(OUTAGE.toMillis())
            .build();
    processor.setJWSKeySelector(new JWSVerificationKeySelector<>(ALGORITHMS, keys));
    processor.setJWTClaimsSetVerifier(
        new Verifier(
            config.audience(), new JWTClaimsSet.Builder().issuer(config.issuer()).build()));
  }

  private final class Verifier extends DefaultJWTClaimsVerifier<SecurityContext> {
    Verifier(String audience, JWTClaimsSet exact) {
      super(audience, exact, Set.of("sub", "exp"));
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
    Principal before = known.getIfPresent(credentials);
    if (before != null) {
      return isValid(before) ? Optional.of(before) : Optional.empty();
    }
    try {
      Principal principal = principal(processor.process(credentials, null));
      known.put(credentials, principal);
      return Optional.of(principal).filter(this::isValid); // the library allows a minute more
    } catch (ParseException | BadJOSEException e) {
      LOG.debug("token refused: issuer={}", config.issuer(), e);
    } catch (JOSEException e) {
      LOG.warn("tokens cannot be checked: issuer={} reason={}", config.issuer(), e.getMessage());
    }
    return Optional.empty();
  }

  private Principal principal(JWTClaimsSet claims) {
    Instant end = claims.getExpirationTime().toInstant();
    return new Principal(
        claims.getSubject(),
        Permissions.ofNames(values(claims.getClaim(config.claim())), config.rights()),
        RateLimits.NONE,
        Long.toString(end.getEpochSecond()),
        Authentication.PROVIDER);
  }

  /** Returns the values of a claim: a list, or one text with spaces between them. */
  private static List<String> values(Object claim) {
    return switch (claim) {
      case null -> List.of();
      case Collection<?> list -> list.stream().map(String::valueOf).toList();
      default -> List.of(claim.toString().split(" "));
    };
  }

  @Override
  public boolean isValid(Principal principal) {
    try {
      Instant end = Instant.ofEpochSecond(Long.parseLong(principal.credentialId()));
      return clock.instant().isBefore(end);
    } catch (NumberFormatException e) {
      return false; // it came with other credentials
    }
  }
}
