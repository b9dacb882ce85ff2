package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.ADMINISTER;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.http.codec.Fields;
import io.ottla.http.json.InvalidJsonException;
import io.ottla.http.problem.Problem;
import io.ottla.http.problem.ProblemException;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Grant;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.token.Secret;
import io.ottla.security.token.Token;
import io.ottla.security.token.TokenChangeRejectedException;
import io.ottla.security.token.TokenReplicator.NotCommittedException;
import io.ottla.security.token.Tokens;
import io.ottla.security.token.Tokens.CreatedToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/** The routes of tokens. Thread-safe. */
public final class TokenRoutes {
  private static final Set<String> CREATE_FIELDS =
      Set.of(
          "name",
          "role",
          "grants",
          "lifetime_seconds",
          "requests_per_second",
          "received_bytes_per_second",
          "sent_bytes_per_second",
          "requests_at_once");
  private static final long LONGEST_SECONDS = Duration.ofDays(3650).toSeconds();

  private static final long LEAST_BYTES = 1024;
  private static final long MOST = 1_000_000_000_000L;

  private final Tokens tokens;

  public TokenRoutes(Tokens tokens) {
    this.tokens = tokens;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/token", this::create).needs(ADMINISTER),
        Route.of("GET", "/token", this::list).needs(ADMINISTER),
        Route.of("DELETE", "/token/{name}", this::revoke).needs(ADMINISTER));
  }

  /** {@code POST /token}: makes a token, and shows its secret text this one time. */
  Reply create(Request request) throws InvalidJsonException, ProblemException {
    Fields fields = request.fields(CREATE_FIELDS);
    String name = fields.requiredText("name");
    Permissions rights = rights(fields);
    OptionalLong seconds = fields.longInteger("lifetime_seconds", 1, LONGEST_SECONDS);
    Optional<Duration> lifetime =
        seconds.isPresent()
            ? Optional.of(Duration.ofSeconds(seconds.getAsLong()))
            : Optional.empty();
    RateLimits limits =
        new RateLimits(
            fields.longInteger("requests_per_second", 1, MOST),
            fields.longInteger("received_bytes_per_second", LEAST_BYTES, MOST),
            fields.longInteger("sent_bytes_per_second", LEAST_BYTES, MOST),
            fields.longInteger("requests_at_once", 1, MOST));
    try {
      CreatedToken created = tokens.create(name, rights, limits, lifetime);
      return Reply.json(201, TokenJson.of(created.token(), Optional.of(created.secret())));
    } catch (IllegalArgumentException e) {
      throw fields.invalid("name", "is wrong: " + e.getMessage());
    } catch (TokenChangeRejectedException e) {
      throw new ProblemException(Problem.of(409, "token_exists", e.getMessage()));
    } catch (NotCommittedException e) {
      throw notAgreed(e, "if it shows the token, revoke it, as nobody has its secret text");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the problem of a change to which the nodes have not agreed. */
  private static ProblemException notAgreed(NotCommittedException cause, String next) {
    return new ProblemException(
        new Problem(
            503,
            "not_committed",
            true,
            "The nodes have not agreed on the change (%s). Look at GET /token before you repeat it: %s."
                .formatted(cause.getMessage(), next),
            Map.of()));
  }

  private static Permissions rights(Fields fields) throws InvalidJsonException {
    Optional<Role> role = Optional.empty();
    List<Grant> grants = new ArrayList<>();
    try {
      role = fields.text("role").map(Role::parse);
    } catch (IllegalArgumentException e) {
      throw fields.invalid("role", "is wrong: " + e.getMessage());
    }
    try {
      fields.texts("grants").forEach(text -> grants.add(Grant.parse(text)));
    } catch (IllegalArgumentException e) {
      throw fields.invalid("grants", "is wrong: " + e.getMessage());
    }
    if (role.isEmpty() && grants.isEmpty()) {
      throw fields.invalid("role", "or grants is needed: the token could do nothing");
    }
    return new Permissions(role, grants);
  }

  record ListedTokens(List<TokenJson> tokens) {}

  /** {@code GET /token}: lists the tokens, without their secret texts. */
  private Reply list(Request request) throws InvalidJsonException {
    request.fields(Set.of());
    try {
      return Reply.json(
          200,
          new ListedTokens(
              tokens.list().stream().map(token -> TokenJson.of(token, Optional.empty())).toList()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** {@code DELETE /token/{name}}: revokes a token; its connections end within a second. */
  Reply revoke(Request request) throws InvalidJsonException, ProblemException {
    request.fields(Set.of());
    try {
      tokens.revoke(request.pathParameter(0));
      return Reply.noContent();
    } catch (TokenChangeRejectedException e) {
      throw new ProblemException(Problem.of(404, "token_not_found", e.getMessage()));
    } catch (NotCommittedException e) {
      throw notAgreed(e, "if it does not show the token, it is revoked");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * A token.
   *
   * @param token the secret text; only in the answer that creates the token
   */
  private record TokenJson(
      String name,
      String id,
      @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<String> token,
      Optional<String> role,
      List<String> grants,
      OptionalLong requestsPerSecond,
      OptionalLong receivedBytesPerSecond,
      OptionalLong sentBytesPerSecond,
      OptionalLong requestsAtOnce,
      Instant createdAt,
      Optional<Instant> expiresAt) {

    static TokenJson of(Token token, Optional<Secret> secret) {
      return new TokenJson(
          token.name(),
          token.id(),
          secret.map(Secret::reveal),
          token.permissions().role().map(Role::text),
          token.permissions().grants().stream().map(Grant::toString).toList(),
          token.limits().requests(),
          token.limits().receivedBytes(),
          token.limits().sentBytes(),
          token.limits().concurrentRequests(),
          token.createdAt(),
          token.expiresAt());
    }
  }
}
