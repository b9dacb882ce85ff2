package io.ottla.security.oidc;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.factories.DefaultJWSVerifierFactory;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.KeyConverter;
import com.nimbusds.jwt.SignedJWT;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.ServiceError;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.Authenticator.Outage;
import java.io.IOException;
import java.security.Key;
import java.security.PublicKey;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Objects;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The public keys of an identity provider. They are loaded every minute, and for a token with an
 * unknown key. While loading fails, the previous keys are used for an hour. Thread-safe.
 *
 * <p>Invariant: a signature is called invalid only if its key is known, or was missing from keys
 * that were loaded after it had been seen. Otherwise the provider may have added the key.
 */
final class ProviderKeys {
  /** Limits the requests that forged tokens and failures cause at the provider. */
  static final Duration MIN_LOAD_INTERVAL = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(ProviderKeys.class);
  private static final Duration REFRESH_INTERVAL = Duration.ofMinutes(1);
  private static final Duration MAX_AGE = Duration.ofHours(1);

  private final KeyLoader loader;
  private final InstantSource clock;

  /** Written while holding {@code this}, so that there is one load at a time. */
  private volatile State state = new State(new JWKSet(), Instant.EPOCH, "", Optional.empty());

  /**
   * The keys of the last successful load.
   *
   * @param wantedKey the unknown key that caused that load; empty if none did
   * @param failure why the latest load failed; empty if it succeeded
   */
  private record State(JWKSet keys, Instant loadedAt, String wantedKey, Optional<String> failure) {}

  ProviderKeys(KeyLoader loader, InstantSource clock) {
    this.loader = loader;
    this.clock = clock;
  }

  KeyLoader loader() {
    return loader;
  }

  /** Loads the keys if that is due. Returns the time until it should be called again. */
  synchronized Duration refresh() {
    if (state.failure().isPresent() || !isYoungerThan(REFRESH_INTERVAL)) {
      load("");
    }
    return MIN_LOAD_INTERVAL;
  }

  /**
   * Returns whether the provider has signed a token. May block while the keys are loaded.
   *
   * @throws ServiceException {@code NOT_READY} if that cannot be decided now
   */
  boolean verify(SignedJWT token) {
    String keyId = token.getHeader().getKeyID();
    boolean isKeyKnown =
        keyId != null && isYoungerThan(MAX_AGE) && state.keys().getKeyByKeyId(keyId) != null;
    boolean isSigned = isSignedByKnownKey(token);
    if (isSigned || isKeyKnown || !isSupported(token.getHeader())) {
      return isSigned;
    }
    // During an outage, only the background thread waits for the provider.
    boolean isCurrent =
        state.failure().isEmpty()
            && loadFor(Objects.requireNonNullElse(keyId, token.getSignature().toString()));
    isSigned = isSignedByKnownKey(token);
    if (isSigned || isCurrent) {
      return isSigned;
    }
    throw ServiceError.of(
            ErrorCode.NOT_READY,
            "The token cannot be verified now, because the server does not have the current keys"
                + " of its identity provider. Try again.")
        .retryAfterSeconds(Math.toIntExact(MIN_LOAD_INTERVAL.toSeconds()))
        .exception();
  }

  /** Returns whether the keys were loaded after the wanted one had been seen. */
  private synchronized boolean loadFor(String wantedKey) {
    if (state.failure().isEmpty() && !isYoungerThan(MIN_LOAD_INTERVAL)) {
      load(wantedKey);
    }
    return state.failure().isEmpty() && state.wantedKey().equals(wantedKey);
  }

  private void load(String wantedKey) {
    State previous = state;
    try {
      state = new State(loader.load(), clock.instant(), wantedKey, Optional.empty());
      if (previous.failure().isPresent()) {
        LOG.info("loaded the identity provider's keys again: issuer={}", loader.issuer());
      }
    } catch (IOException | ParseException | RuntimeException e) {
      state = new State(previous.keys(), previous.loadedAt(), "", Optional.of(e.toString()));
      if (previous.failure().isEmpty()) {
        LOG.warn(
            "cannot load the identity provider's keys, retrying: issuer={} reason={}",
            loader.issuer(),
            e.toString());
      }
    }
  }

  /** Checks a signature without loading keys. */
  boolean isSignedByKnownKey(SignedJWT token) {
    JWSHeader header = token.getHeader();
    return isSupported(header)
        && isYoungerThan(MAX_AGE)
        && KeyConverter.toJavaKeys(
                new JWKSelector(JWKMatcher.forJWSHeader(header)).select(state.keys()))
            .stream()
            .anyMatch(key -> key instanceof PublicKey && isSignedBy(token, key));
  }

  private static boolean isSupported(JWSHeader header) {
    return JWSAlgorithm.Family.RSA.contains(header.getAlgorithm())
        || JWSAlgorithm.Family.EC.contains(header.getAlgorithm());
  }

  private static boolean isSignedBy(SignedJWT token, Key key) {
    try {
      return token.verify(
          new DefaultJWSVerifierFactory().createJWSVerifier(token.getHeader(), key));
    } catch (JOSEException | RuntimeException e) {
      return false; // the key does not suit the algorithm, or the signature is malformed
    }
  }

  /** A clock that was set back makes the keys old too, so that they are loaded again. */
  private boolean isYoungerThan(Duration age) {
    return Duration.between(state.loadedAt(), clock.instant()).abs().compareTo(age) < 0;
  }

  /** Returns the outage if the latest load has failed. */
  Optional<Outage> outage() {
    String prefix = "the keys of the identity provider " + loader.issuer() + " cannot be loaded: ";
    return state.failure().map(reason -> new Outage(prefix + reason, isYoungerThan(MAX_AGE)));
  }
}
