package io.ottla.security.authorization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.authorization.Permissions.Role;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GrantTest {
  private static boolean allows(String grant, Action action, String topic, String group) {
    return Permissions.of(List.of(Grant.parse(grant)))
        .allow(action, Optional.of("c1"), Optional.of(topic), Optional.ofNullable(group));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "produce:orders",
        "consume:orders-*",
        "describe:*",
        "consume:c1/orders@billing",
        "consume:c1/*@billing-*",
        "consume:c*/orders-*"
      })
  void aGrantIsReadFromItsOwnText(String text) {
    assertThat(Grant.parse(text)).hasToString(text);
  }

  @ParameterizedTest
  @CsvSource({
    "produce, has the form",
    "drink:tea, begins with describe",
    "operate:*, begins with describe",
    "produce:, a pattern is a name",
    "produce:a*b, a pattern is a name",
    "produce:/orders, a pattern is a name",
    "consume:orders@, a pattern is a name"
  })
  void whatIsNoGrantIsRefusedWithTheReason(String text, String reason) {
    assertThatThrownBy(() -> Grant.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void aNameIsMeantExactlyAndAStarMeansABeginning() {
    assertThat(allows("produce:orders", Action.PRODUCE, "orders", null)).isTrue();
    assertThat(allows("produce:orders", Action.PRODUCE, "orders-2", null)).isFalse();
    assertThat(allows("produce:orders-*", Action.PRODUCE, "orders-2", null)).isTrue();
    assertThat(allows("produce:orders-*", Action.PRODUCE, "orders", null)).isFalse();
    assertThat(allows("produce:c2/*", Action.PRODUCE, "orders", null)).isFalse();
  }

  @Test
  void whoMayReadOrWriteMayAlsoSeeWhatItIs() {
    assertThat(allows("produce:orders", Action.DESCRIBE, "orders", null)).isTrue();
    assertThat(allows("consume:orders", Action.DESCRIBE, "orders", null)).isTrue();
    assertThat(allows("produce:orders", Action.CONSUME, "orders", null)).isFalse();
    assertThat(allows("consume:orders", Action.PRODUCE, "orders", null)).isFalse();
    assertThat(allows("describe:orders", Action.CONSUME, "orders", null)).isFalse();
  }

  @Test
  void aGroupIsOnlyAskedForWhereThereIsOne() {
    assertThat(allows("consume:orders@billing", Action.CONSUME, "orders", "billing")).isTrue();
    assertThat(allows("consume:orders@billing", Action.CONSUME, "orders", "other")).isFalse();
    assertThat(allows("consume:orders@billing", Action.CONSUME, "orders", null)).isTrue();
  }

  @Test
  void twoGrantsAreNotMixed() {
    Permissions rights =
        Permissions.of(List.of(Grant.parse("consume:a@x"), Grant.parse("consume:b@y")));

    assertThat(rights.allow(Action.CONSUME, Optional.of("c1"), Optional.of("a"), Optional.of("y")))
        .isFalse();
  }

  @Test
  void onlyAnAdministratorManagesTokens() {
    assertThat(Permissions.of(Role.OPERATOR).allow(Action.OPERATE)).isTrue();
    assertThat(Permissions.of(Role.OPERATOR).allow(Action.ADMINISTER)).isFalse();
    assertThat(Permissions.of(Role.ADMIN).allow(Action.ADMINISTER)).isTrue();
    assertThat(Permissions.NONE.allow(Action.DESCRIBE)).isFalse();
  }

  @Test
  void everywhereMeansWithoutAnyPattern() {
    assertThat(Permissions.of(List.of(Grant.parse("describe:*"))).allowEverywhere(Action.DESCRIBE))
        .isTrue();
    assertThat(
            Permissions.of(List.of(Grant.parse("describe:c1/*"))).allowEverywhere(Action.DESCRIBE))
        .isFalse();
    assertThat(Permissions.parse("produce:*").allowEverywhere(Action.PRODUCE)).isTrue();
    assertThat(Permissions.parse("produce:*").allowEverywhere(Action.DESCRIBE))
        .as("who only appends does not see consumer groups")
        .isFalse();
  }

  @Test
  void aGrantToProduceLimitsTransactionalIds() {
    Permissions rights = Permissions.parse("produce:c1/orders@shop-* consume:orders@billing");
    assertThat(rights.allowTransactionalId("c1", "shop-1")).isTrue();
    assertThat(rights.allowTransactionalId("c2", "shop-1")).isFalse();
    assertThat(rights.allowTransactionalId("c1", "billing")).isFalse();
  }
}
