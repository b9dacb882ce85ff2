package io.ottla.security.authorization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.authorization.Permissions.Role;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class PermissionsTest {
  @Test
  void permissionsRoundTripThroughText() {
    Permissions permissions =
        Permissions.parse("operator consume:c1/orders-*@billing  produce:orders");

    assertThat(permissions.role()).contains(Role.OPERATOR);
    assertThat(permissions.grants()).hasSize(2);
    assertThat(Permissions.parse(permissions.toString())).isEqualTo(permissions);
    assertThatThrownBy(() -> Permissions.parse("boss"))
        .hasMessageContaining("a role must be admin or operator");
    assertThatThrownBy(() -> Permissions.parse("")).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void mergesPermissionsOfMultipleNames() {
    Map<String, Permissions> permissionsByName =
        Map.of(
            "web", Permissions.parse("produce:orders"),
            "ops", Permissions.parse("operator"),
            "root", Permissions.parse("admin"));

    assertThat(Permissions.ofNames(List.of("web", "ops", "root", "web", "else"), permissionsByName))
        .isEqualTo(Permissions.parse("admin produce:orders"));
    assertThat(Permissions.ofNames(List.of("else"), permissionsByName)).isEqualTo(Permissions.NONE);
  }
}
