package io.ottla.security.token;

import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.scram.ScramMechanism;
import io.ottla.security.scram.ScramVerifier;
import io.ottla.security.token.TokenReplicator.NotAgreedException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Creates and revokes the tokens of a file. Thread-safe, also between processes. */
public final class Tokens {
  private static final int MAX_TOKENS = 10_000;

  /** The tries of a change, each of which is lost if somebody else changes the tokens first. */
  private static final int MOST_TRIES = 5;

  private final TokenFile file;
  private final InstantSource clock;

  /** Shares each change with other nodes; null if there are none. */
  private volatile @Nullable TokenReplicator agreement;

  public Tokens(TokenFile file, InstantSource clock) {
    this.file = file;
    this.clock = clock;
  }

  /** Makes each change from now on only if all nodes agree to it. */
  public void changeBy(TokenReplicator ofAllNodes) {
    agreement = ofAllNodes;
  }

  private void change(TokenFile.TokenChange change) throws IOException, TokenRefusedException {
    TokenReplicator ofAllNodes = agreement;
    if (ofAllNodes == null) {
      file.change(change);
      return;
    }
    for (int tries = 0; tries < MOST_TRIES; tries++) {
      String before = file.text();
      if (ofAllNodes.replace(before, file.changed(before, change))) {
        return;
      }
    }
    throw new NotAgreedException("the tokens are being changed by others");
  }

  /** The file of these tokens. */
  public TokenFile file() {
    return file;
  }

  /** A new token, with the secret that nobody can look up later. */
  public record Created(Token token, Secret secret) {}

  /** Returns all tokens, expired ones included, in the order of their creation. */
  public List<Token> list() throws IOException {
    return file.exists() ? file.read() : List.of();
  }

  /**
   * Creates a token.
   *
   * @param lifetime the time after which the token expires; empty for never
   */
  public Created create(String name, Permissions rights, Optional<Duration> lifetime)
      throws IOException, TokenRefusedException {
    return create(name, rights, RateLimits.NONE, lifetime);
  }

  /** Creates a token whose users may use no more than this in a second. */
  public Created create(
      String name, Permissions rights, RateLimits limits, Optional<Duration> lifetime)
      throws IOException, TokenRefusedException {
    Secret secret = Secret.random();
    Instant now = clock.instant();
    Token token =
        new Token(
            secret.id(),
            name,
            HexFormat.of().formatHex(secret.hash()),
            Arrays.stream(ScramMechanism.values())
                .map(mechanism -> ScramVerifier.of(mechanism, name, secret.reveal()))
                .toList(),
            rights,
            limits,
            now,
            lifetime.map(now::plus));
    change(before -> with(before, token, now));
    return new Created(token, secret);
  }

  /** Returns the tokens with one more. The name of an expired token may be used again. */
  private static List<Token> with(List<Token> before, Token token, Instant now)
      throws TokenRefusedException {
    List<Token> after = new ArrayList<>(before);
    after.removeIf(old -> old.name().equals(token.name()) && old.isExpired(now));
    if (after.stream().anyMatch(old -> old.name().equals(token.name()))) {
      throw new TokenRefusedException(
          "there is a token " + token.name() + " already: revoke it first, or take another name");
    }
    if (after.size() >= MAX_TOKENS) {
      throw new TokenRefusedException(
          "there are " + MAX_TOKENS + " tokens already: revoke some first");
    }
    after.add(token);
    return after;
  }

  /** Revokes the token with this name, or else the one with this id. Returns the token. */
  public Token revoke(String nameOrId) throws IOException, TokenRefusedException {
    List<Token> revoked = new ArrayList<>();
    change(
        before -> {
          Token found =
              before.stream()
                  .filter(token -> token.name().equals(nameOrId))
                  .findAny()
                  .or(() -> before.stream().filter(t -> t.id().equals(nameOrId)).findAny())
                  .orElseThrow(() -> new TokenRefusedException("there is no token " + nameOrId));
          revoked.add(found);
          return before.stream().filter(token -> !token.id().equals(found.id())).toList();
        });
    return revoked.getLast();
  }
}
