package io.ottla.torture.run;

import io.ottla.access.caller.RateLimits;
import io.ottla.access.right.Rights;
import io.ottla.access.right.Rights.Role;
import io.ottla.access.token.TokenFile;
import io.ottla.access.token.TokenRefusedException;
import io.ottla.access.token.Tokens;
import io.ottla.disk.SystemDisk;
import java.io.IOException;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The tokens of a server that lets in nobody else. Immutable.
 *
 * @param file the file that the server reads
 * @param user the token of a caller who may do everything
 * @param limited the token of a caller who may do nearly everything, but little of it in a second
 */
public record ServerTokens(Path file, String user, String limited) {
  private static final RateLimits LITTLE =
      new RateLimits(OptionalLong.of(20), OptionalLong.of(1 << 20), OptionalLong.of(1 << 20));

  /** Creates the tokens and their file. */
  public static ServerTokens create(Path file) throws IOException {
    Tokens tokens = new Tokens(new TokenFile(new SystemDisk(), file), InstantSource.system());
    try {
      Tokens.Created user = tokens.create("user", Rights.ALL, Optional.empty());
      Tokens.Created limited =
          tokens.create("limited", Rights.of(Role.OPERATOR), LITTLE, Optional.empty());
      return new ServerTokens(file, user.secret().reveal(), limited.secret().reveal());
    } catch (TokenRefusedException e) {
      throw new IOException(e);
    }
  }
}
