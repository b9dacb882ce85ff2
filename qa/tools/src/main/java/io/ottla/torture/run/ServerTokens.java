package io.ottla.torture.run;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.authorization.Permissions.Role;
import io.ottla.security.token.TokenFile;
import io.ottla.security.token.Tokens;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The access tokens for a server that requires authentication. Immutable.
 *
 * @param file the token file that the server reads
 * @param user a token with all permissions and no rate limits
 * @param limited a token with the operator role and low rate limits
 */
public record ServerTokens(Path file, String user, String limited) {
  private static final RateLimits LOW_LIMITS =
      new RateLimits(OptionalLong.of(20), OptionalLong.of(1 << 20), OptionalLong.of(1 << 20));

  /** Creates the tokens and their file. */
  public static ServerTokens create(Path file) throws IOException {
    Tokens tokens = new Tokens(new TokenFile(new SystemDisk(), file), InstantSource.system());
    Tokens.CreatedToken user = tokens.create("user", Permissions.ALL, Optional.empty());
    Tokens.CreatedToken limited =
        tokens.create("limited", Permissions.of(Role.OPERATOR), LOW_LIMITS, Optional.empty());
    return new ServerTokens(file, user.secret().reveal(), limited.secret().reveal());
  }
}
