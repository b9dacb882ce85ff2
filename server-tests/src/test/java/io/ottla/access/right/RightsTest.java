package io.ottla.access.right;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.access.right.Rights.Role;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class RightsTest {
  @Test
  void aTextStandsForRightsAndTheOtherWayRound() {
    Rights rights = Rights.parse("operator consume:c1/orders-*@billing  produce:orders");

    assertThat(rights.role()).contains(Role.OPERATOR);
    assertThat(rights.grants()).hasSize(2);
    assertThat(Rights.parse(rights.toString())).isEqualTo(rights);
    assertThatThrownBy(() -> Rights.parse("boss"))
        .hasMessageContaining("a role is admin or operator");
    assertThatThrownBy(() -> Rights.parse("")).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void theRightsOfSeveralNamesAddUp() {
    Map<String, Rights> listed =
        Map.of(
            "web", Rights.parse("produce:orders"),
            "ops", Rights.parse("operator"),
            "root", Rights.parse("admin"));

    assertThat(Rights.ofNames(List.of("web", "ops", "root", "web", "else"), listed))
        .isEqualTo(Rights.parse("admin produce:orders"));
    assertThat(Rights.ofNames(List.of("else"), listed)).isEqualTo(Rights.NONE);
  }
}
