package io.ottla.http.handler;

import static io.ottla.security.authorization.Action.ADMINISTER;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.ottla.http.codec.Fields;
import io.ottla.http.codec.Paging;
import io.ottla.http.problem.HttpErrors;
import io.ottla.http.routing.Plans;
import io.ottla.http.routing.Request;
import io.ottla.http.routing.Route;
import io.ottla.http.wire.response.Reply;
import io.ottla.platform.result.Consent;
import io.ottla.platform.result.ErrorCode;
import io.ottla.platform.result.Page;
import io.ottla.platform.result.PageRequest;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Grant;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.token.Secret;
import io.ottla.security.token.Token;
import io.ottla.security.token.TokenReplicator.NotCommittedException;
import io.ottla.security.token.Tokens;
import io.ottla.security.token.Tokens.CreatedToken;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;

/** Routes that manage access tokens. Thread-safe. */
public final class TokenRoutes {
  private static final Paging PAGING = new Paging("tokens");
  private static final Set<String> CREATE_FIELDS =
      Set.of(
          "name",
          "role",
          "grants",
          "lifetime_ms",
          "requests_per_second",
          "received_bytes_per_second",
          "sent_bytes_per_second",
          "concurrent_requests");
  private static final long MAX_LIFETIME_MS = Duration.ofDays(3650).toMillis();

  private static final long MIN_BYTES_PER_SECOND = 1024;
  private static final long MAX_QUOTA = 1_000_000_000_000L;

  private final Tokens tokens;

  private final Consumer<Permissions> grantValidator;

  /**
   * Creates the routes.
   *
   * @param grantValidator rejects permissions that this deployment cannot apply
   */
  public TokenRoutes(Tokens tokens, Consumer<Permissions> grantValidator) {
    this.grantValidator = grantValidator;
    this.tokens = tokens;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("POST", "/token", this::create).requires(ADMINISTER),
        Route.of("GET", "/token", this::list).requires(ADMINISTER),
        Route.of("DELETE", "/token/{name}", this::revoke).requires(ADMINISTER));
  }

  /** {@code POST /token}: creates a token. This is the only response that contains its secret. */
  Reply create(Request request) {
    Fields fields = request.fields(CREATE_FIELDS);
    String name = fields.requiredText("name");
    Permissions permissions = parsePermissions(fields);
    grantValidator.accept(permissions);
    OptionalLong lifetimeMs = fields.longInteger("lifetime_ms", 1000, MAX_LIFETIME_MS);
    Optional<Duration> lifetime =
        lifetimeMs.isPresent()
            ? Optional.of(Duration.ofMillis(lifetimeMs.getAsLong()))
            : Optional.empty();
    RateLimits limits =
        new RateLimits(
            fields.longInteger("requests_per_second", 1, MAX_QUOTA),
            fields.longInteger("received_bytes_per_second", MIN_BYTES_PER_SECOND, MAX_QUOTA),
            fields.longInteger("sent_bytes_per_second", MIN_BYTES_PER_SECOND, MAX_QUOTA),
            fields.longInteger("concurrent_requests", 1, MAX_QUOTA));
    try {
      CreatedToken created = tokens.create(name, permissions, limits, lifetime);
      return Reply.json(201, TokenJson.of(created.token(), Optional.of(created.secret())));
    } catch (IllegalArgumentException e) {
      throw fields.invalid("name", "is invalid: " + e.getMessage());

    } catch (NotCommittedException e) {
      throw notCommitted(
          e, "if the token is listed, revoke it, because its secret cannot be retrieved");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the error for a change whose commit the controller quorum did not confirm. */
  private static ServiceException notCommitted(NotCommittedException cause, String advice) {
    return new ServiceException(
        ErrorCode.NOT_COMMITTED,
        ("The controller quorum did not confirm the change (%s). Check GET /token before"
                + " retrying: %s.")
            .formatted(cause.getMessage(), advice));
  }

  private static Permissions parsePermissions(Fields fields) {
    Optional<Role> role = Optional.empty();
    List<Grant> grants = new ArrayList<>();
    try {
      role = fields.text("role").map(Role::parse);
    } catch (IllegalArgumentException e) {
      throw fields.invalid("role", "is invalid: " + e.getMessage());
    }
    try {
      fields.texts("grants").forEach(text -> grants.add(Grant.parse(text)));
    } catch (IllegalArgumentException e) {
      throw fields.invalid("grants", "is invalid: " + e.getMessage());
    }
    if (role.isEmpty() && grants.isEmpty()) {
      throw fields.invalid("role", "or \"grants\" is required");
    }
    return new Permissions(role, grants);
  }

  record TokenListJson(List<TokenJson> tokens, Optional<String> nextCursor) {}

  /** {@code GET /token}: lists the tokens without their secrets. */
  private Reply list(Request request) {
    PageRequest requested = PAGING.parse(request.fields(Set.of("limit", "cursor")));
    try {
      Page<TokenJson> page =
          requested.select(
              tokens.list().stream().map(token -> TokenJson.of(token, Optional.empty())),
              token -> PageRequest.keyOf(token.name(), token.id()));
      return Reply.json(200, new TokenListJson(page.items(), PAGING.nextCursor(page)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * {@code DELETE /token/{name}}: revokes a token. Connections that use it are closed within a
   * second.
   */
  Reply revoke(Request request) {
    return Plans.noContent(
        request.fields(Plans.fields("force")),
        consent -> revoke(request.pathParameter(0), consent));
  }

  private void revoke(String name, Consent consent) {
    try {
      tokens.revoke(name, consent);
    } catch (ServiceException e) {
      if (e.error().code() == ErrorCode.TOKEN_NOT_FOUND) {
        // This may be the retry of an incomplete revocation, to which 404 would signal success.
        requirePropagated();
      }
      throw e;
    } catch (NotCommittedException e) {
      throw notCommitted(
          e, "if the token is not listed, a retry shows whether all nodes reject it");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    requirePropagated();
  }

  /** Fails if the nodes that lack the current tokens could keep serving with older ones. */
  private void requirePropagated() {
    List<Integer> lagging;
    try {
      lagging = tokens.awaitPropagation();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw HttpErrors.STOPPING.exception();
    }
    if (!lagging.isEmpty()) {
      throw new ServiceException(
          ErrorCode.REVOCATION_INCOMPLETE,
          ("This node rejects the token, but nodes %s have not stored the change. If they are"
                  + " running behind a network partition, they accept the token until it ends."
                  + " Reconnect or stop them.")
              .formatted(lagging));
    }
  }

  /**
   * JSON representation of a token.
   *
   * @param token the secret; present only when the token is created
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
      OptionalLong concurrentRequests,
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
