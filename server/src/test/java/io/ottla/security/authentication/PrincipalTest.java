package io.ottla.security.authentication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Permissions;
import org.junit.jupiter.api.Test;

class PrincipalTest {
  @Test
  void sanitizesControlCharactersInNameToPreventLogInjection() {
    Principal principal =
        new Principal(
            "Zoë\r\n2026 INFO \u001b[2J\u2028",
            Permissions.NONE,
            RateLimits.NONE,
            "",
            Authentication.TOKEN);

    assertThat(principal.name()).isEqualTo("Zoë??2026 INFO ?[2J?");
  }
}
