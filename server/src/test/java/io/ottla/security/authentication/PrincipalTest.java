package io.ottla.security.authentication;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import io.ottla.security.authorization.Permissions;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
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

  @Test
  void ownerDoesNotDependOnCredentials() {
    assertThat(owner("shop", "old", Authentication.TOKEN))
        .isEqualTo(owner("shop", "new", Authentication.TOKEN))
        .hasToString("token:shop");
  }

  @Test
  void differentPrincipalsHaveDifferentOwners() {
    String longName = "x".repeat(500);
    String abbreviated =
        owner(longName, "", Authentication.PROVIDER).id().substring("provider:".length());
    List<Owner> owners = new ArrayList<>(List.of(Owner.ANONYMOUS));

    for (Authentication method : EnumSet.complementOf(EnumSet.of(Authentication.NONE))) {
      for (String name :
          List.of("anonymous", "a?", "a\n", "aü", longName, longName + "y", abbreviated)) {
        owners.add(owner(name, "", method));
      }
    }

    assertThat(owners)
        .doesNotHaveDuplicates()
        .allSatisfy(owner -> assertThat(Owner.parse(owner.id())).hasValue(owner));
  }

  private static Owner owner(String name, String credentialId, Authentication method) {
    return new Principal(name, Permissions.NONE, RateLimits.NONE, credentialId, method)
        .permissions()
        .owner();
  }
}
