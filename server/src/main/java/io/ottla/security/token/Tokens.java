package io.ottla.security.token;

import io.ottla.platform.result.Consent;
import io.ottla.platform.result.Consequence;
import io.ottla.platform.result.Consequence.Kind;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Preflight;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.audit.AuditedOperation;
import io.ottla.security.audit.OperationType;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Action;
import io.ottla.security.authorization.Grant;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.scram.ScramMechanism;
import io.ottla.security.scram.ScramVerifier;
import io.ottla.security.token.TokenReplicator.NotCommittedException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/**
 * Creates, lists and revokes the tokens in a {@link TokenFile}. Safe for use by multiple threads
 * and processes.
 */
public final class Tokens {
  private static final int MAX_TOKENS = 10_000;

  /**
   * The maximum number of attempts at a replicated change. An attempt fails if the tokens are
   * modified concurrently.
   */
  private static final int MAX_ATTEMPTS = 5;

  private final TokenFile file;
  private final InstantSource clock;

  /**
   * PBKDF2 never yields, so concurrent requests could occupy the carriers of all virtual threads.
   */
  private final Semaphore derivationPermit = new Semaphore(1, true);

  /** Replicates changes to the other nodes; null in a single-node deployment. */
  private volatile @Nullable TokenReplicator replicator;

  public Tokens(TokenFile file, InstantSource clock) {
    this.file = file;
    this.clock = clock;
  }

  /**
   * Routes all subsequent changes through the replicator, so that they take effect only once
   * committed.
   */
  public void setReplicator(TokenReplicator newReplicator) {
    replicator = newReplicator;
  }

  private void update(TokenFile.TokenChange change) throws IOException {
    TokenReplicator currentReplicator = replicator;
    if (currentReplicator == null) {
      file.update(change);
      return;
    }
    for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      TokenSet current = file.read();
      TokenSet updated;
      try {
        updated = file.nextVersion(current, change);
      } catch (ServiceException e) {
        // The file may be outdated. Committing it unchanged proves that it is not.
        if (currentReplicator.replace(current, current)) {
          throw e;
        }
        continue;
      }
      if (currentReplicator.replace(current, updated)) {
        return;
      }
    }
    throw new NotCommittedException("the tokens are being modified concurrently");
  }

  /** Returns the underlying token file. */
  public TokenFile file() {
    return file;
  }

  /** A newly created token with its secret, which cannot be retrieved later. */
  public record CreatedToken(Token token, Secret secret) {}

  /** Returns all tokens in creation order, including expired ones. */
  public List<Token> list() throws IOException {
    return file.read().tokens();
  }

  /**
   * Creates a token without rate limits.
   *
   * @param lifetime the time until the token expires; empty if it never does
   */
  public CreatedToken create(String name, Permissions permissions, Optional<Duration> lifetime)
      throws IOException {
    return create(name, permissions, RateLimits.NONE, lifetime);
  }

  /**
   * Creates a token and stores it durably.
   *
   * @param lifetime the time until the token expires; empty if it never does
   * @throws ServiceException {@code TOKEN_EXISTS} if an unexpired token has the same name, {@code
   *     TOO_MANY_TOKENS}, or {@code INVALID_REQUEST} for a grant that can match nothing
   * @throws IllegalArgumentException if the name is malformed
   */
  public CreatedToken create(
      String name, Permissions permissions, RateLimits limits, Optional<Duration> lifetime)
      throws IOException {
    var audit =
        AuditedOperation.begin(OperationType.TOKEN_CREATE, name)
            .with("role", permissions.role().map(Permissions.Role::text))
            .with("grants", permissions.grants())
            .with("lifetime_ms", lifetime.map(Duration::toMillis))
            .with("requests_per_second", limits.requests())
            .with("received_bytes_per_second", limits.receivedBytes())
            .with("sent_bytes_per_second", limits.sentBytes())
            .with("concurrent_requests", limits.concurrentRequests());
    for (Grant grant : permissions.grants()) {
      if (!grant.canMatch()) {
        throw ServiceException.invalid(
            "grants",
            "the grant \"%s\" can match nothing: the names of clusters and topics have only letters, digits and . _ -"
                .formatted(grant));
      }
    }
    Secret secret = Secret.random();
    Instant now = clock.instant();
    Token token =
        new Token(
            secret.id(),
            name,
            HexFormat.of().formatHex(secret.hash()),
            verifiersOf(name, secret),
            permissions,
            limits,
            now,
            lifetime.map(now::plus));
    audit.with("id", token.id());
    update(current -> withToken(current, token, now));
    audit.succeed();
    return new CreatedToken(token, secret);
  }

  private List<ScramVerifier> verifiersOf(String name, Secret secret) {
    derivationPermit.acquireUninterruptibly();
    try {
      return Arrays.stream(ScramMechanism.values())
          .map(mechanism -> ScramVerifier.of(mechanism, name, secret.reveal()))
          .toList();
    } finally {
      derivationPermit.release();
    }
  }

  /**
   * Returns a copy of the list with the token added. An expired token of the same name is removed.
   */
  private static List<Token> withToken(List<Token> current, Token token, Instant now) {
    List<Token> updated = new ArrayList<>(current);
    updated.removeIf(existing -> existing.name().equals(token.name()) && existing.isExpired(now));
    if (updated.stream().anyMatch(existing -> existing.name().equals(token.name()))) {
      throw new ServiceException(
          ErrorCode.TOKEN_EXISTS,
          "token " + token.name() + " already exists: revoke it first, or choose another name");
    }
    if (updated.size() >= MAX_TOKENS) {
      throw new ServiceException(
          ErrorCode.TOO_MANY_TOKENS,
          "the limit of " + MAX_TOKENS + " tokens has been reached: revoke some first");
    }
    updated.add(token);
    return updated;
  }

  /**
   * Like {@link #revoke(String, Consent)}, for a caller who can write the file, and so cannot be
   * locked out.
   */
  public Token revoke(String nameOrId) throws IOException {
    return revoke(nameOrId, Consent.FORCE);
  }

  /**
   * Revokes a token, which is looked up first by name and then by id.
   *
   * @param consent must allow the loss of the last token with the role admin
   * @return the revoked token
   * @throws ServiceException {@code TOKEN_NOT_FOUND} if there is no such token, or {@code
   *     TOO_MANY_TOKENS} if the others are too many to replicate
   */
  public Token revoke(String nameOrId, Consent consent) throws IOException {
    var audit = AuditedOperation.begin(OperationType.TOKEN_REVOKE, nameOrId);
    List<Token> revoked = new ArrayList<>();
    update(current -> {
      Token match =
          current.stream()
              .filter(token -> token.name().equals(nameOrId))
              .findAny()
              .or(() -> current.stream().filter(token -> token.id().equals(nameOrId)).findAny())
              .orElseThrow(() ->
                  new ServiceException(
                      ErrorCode.TOKEN_NOT_FOUND, "token " + nameOrId + " does not exist"));
      new Preflight(Optional.empty(), "revoke token " + match.name())
          .guard(() -> findLastAdmin(current, match))
          .require(consent);
      revoked.add(match);
      return current.stream().filter(token -> !token.id().equals(match.id())).toList();
    });
    Token token = revoked.getLast();
    audit.as(OperationType.TOKEN_REVOKE, token.name()).with("id", token.id()).succeed();
    return token;
  }

  private List<Consequence> findLastAdmin(List<Token> tokens, Token revoked) {
    List<String> admins =
        tokens.stream()
            .filter(token ->
                token.permissions().allows(Action.ADMINISTER) && !token.isExpired(clock.instant()))
            .map(Token::id)
            .toList();
    String message =
        revoked.name()
            + " is the last token with the role admin. No token could create or revoke tokens any"
            + " more.";
    return admins.equals(List.of(revoked.id()))
        ? List.of(Consequence.of(Kind.LAST_ADMIN, message).guarded())
        : List.of();
  }

  /** See {@link TokenReplicator#awaitPropagation}. Succeeds immediately on a single node. */
  public List<Integer> awaitPropagation() throws InterruptedException {
    TokenReplicator currentReplicator = replicator;
    return currentReplicator == null ? List.of() : currentReplicator.awaitPropagation();
  }
}
