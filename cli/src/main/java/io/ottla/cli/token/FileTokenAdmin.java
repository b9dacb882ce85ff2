package io.ottla.cli.token;

import io.ottla.cli.terminal.CommandFailure;
import io.ottla.client.admin.NewToken;
import io.ottla.client.admin.TokenDescription;
import io.ottla.client.admin.TokenLimits;
import io.ottla.platform.disk.OwnerCheck;
import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.result.ServiceException;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Grant;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.token.Secret;
import io.ottla.security.token.Token;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import io.ottla.security.token.Tokens.CreatedToken;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Manages tokens directly in a token file, which a running server may also be reading. Not
 * thread-safe.
 */
final class FileTokenAdmin implements TokenAdmin {
  private final Tokens tokens;
  private final OwnerCheck owners;

  FileTokenAdmin(Path file, OwnerCheck owners) {
    this.owners = owners;
    this.tokens = new Tokens(new TokenFile(new SystemDisk(), file), Clock.systemUTC());
  }

  @Override
  public TokenDescription create(NewToken newToken) throws IOException {
    owners.checkWithDirectory(tokens.file().path());
    try {
      Permissions permissions =
          new Permissions(
              Optional.ofNullable(newToken.role()).map(Role::parse),
              newToken.grants().stream().map(Grant::parse).toList());
      CreatedToken created =
          tokens.create(
              newToken.name(),
              permissions,
              toRateLimits(newToken.limits()),
              Optional.ofNullable(newToken.lifetime()));
      return describe(created.token(), created.secret());
    } catch (IllegalArgumentException e) {
      throw CommandFailure.usage(String.valueOf(e.getMessage()));
    } catch (ServiceException e) {
      throw CommandFailure.failed(String.valueOf(e.getMessage()));
    }
  }

  private static RateLimits toRateLimits(TokenLimits limits) {
    return new RateLimits(
        optional(limits.requests()),
        optional(limits.receivedBytes()),
        optional(limits.sentBytes()),
        optional(limits.concurrentRequests()));
  }

  private static OptionalLong optional(@Nullable Long limit) {
    return limit == null ? OptionalLong.empty() : OptionalLong.of(limit);
  }

  /** Describes a token with the same fields as the HTTP API. */
  private static TokenDescription describe(Token token, @Nullable Secret secret) {
    Map<String, Object> document = new LinkedHashMap<>();
    document.put("name", token.name());
    document.put("id", token.id());
    if (secret != null) {
      document.put("token", secret.reveal());
    }
    token.permissions().role().ifPresent(role -> document.put("role", role.text()));
    document.put("grants", token.permissions().grants().stream().map(Grant::toString).toList());
    token.limits().requests().ifPresent(n -> document.put("requests_per_second", n));
    token.limits().receivedBytes().ifPresent(n -> document.put("received_bytes_per_second", n));
    token.limits().sentBytes().ifPresent(n -> document.put("sent_bytes_per_second", n));
    token.limits().concurrentRequests().ifPresent(n -> document.put("concurrent_requests", n));
    document.put("created_at", token.createdAt().toString());
    token.expiresAt().ifPresent(time -> document.put("expires_at", time.toString()));
    return TokenDescription.of(document);
  }

  @Override
  public List<TokenDescription> list() throws IOException {
    return tokens.list().stream().map(token -> describe(token, null)).toList();
  }

  @Override
  public void revoke(String name, boolean isForced) throws IOException {
    owners.checkWithDirectory(tokens.file().path());
    try {
      tokens.revoke(name);
    } catch (ServiceException e) {
      throw CommandFailure.notFound(String.valueOf(e.getMessage()));
    }
  }

  @Override
  public void close() {
    // No resources to release.
  }
}
