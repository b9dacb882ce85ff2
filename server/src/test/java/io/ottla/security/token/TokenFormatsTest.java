package io.ottla.security.token;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.security.authentication.RateLimits;
import io.ottla.security.authorization.Permissions;
import io.ottla.security.scram.ScramMechanism;
import io.ottla.security.scram.ScramVerifier;
import io.ottla.testkit.Golden;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Golden-file test of the token file format. */
class TokenFormatsTest {
  @Test
  void tokenFileFormatIsStable(@TempDir Path directory) throws Exception {
    TokenFile file = new TokenFile(new SystemDisk(), directory.resolve("tokens.json"));
    Golden golden = Golden.named("tokens");

    file.update(_ -> List.of(token("operator produce:orders-*")));
    golden.add("tokens.json", Files.readAllBytes(file.path()));
    file.update(_ -> List.of(token("read:orders?mine webhook:orders@shop-*")));
    golden.add("tokens.json with read and webhook grants", Files.readAllBytes(file.path()));

    golden.verify();
  }

  private static Token token(String permissions) {
    return new Token(
        "k3F9x2ab",
        "shop",
        "0123456789abcdef".repeat(4),
        Arrays.stream(ScramMechanism.values())
            .map(mechanism -> ScramVerifier.of(mechanism, "shop", "a secret"))
            .toList(),
        Permissions.parse(permissions),
        new RateLimits(
            OptionalLong.of(10), OptionalLong.of(2048), OptionalLong.empty(), OptionalLong.of(3)),
        Instant.parse("2026-01-01T00:00:00Z"),
        Optional.of(Instant.parse("2027-01-01T00:00:00Z")));
  }
}
