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
        .allows(action, Optional.of("c1"), Optional.of(topic), Optional.ofNullable(group));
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
  void grantRoundTripsThroughText(String text) {
    assertThat(Grant.parse(text)).hasToString(text);
  }

  @ParameterizedTest
  @CsvSource({
    "produce, must have the format",
    "drink:tea, must start with describe",
    "read:t@g, cannot name a group",
    "read:t?key==1, name of a configured filter",
    "consume:t?mine, only a read grant",
    "operate:*, must start with describe",
    "produce:, a pattern must be a name",
    "produce:a*b, a pattern must be a name",
    "produce:/orders, a pattern must be a name",
    "consume:orders@, a pattern must be a name"
  })
  void rejectsMalformedGrantWithReason(String text, String reason) {
    assertThatThrownBy(() -> Grant.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void nameMatchesExactlyAndTrailingStarMatchesPrefix() {
    assertThat(allows("produce:orders", Action.PRODUCE, "orders", null)).isTrue();
    assertThat(allows("produce:orders", Action.PRODUCE, "orders-2", null)).isFalse();
    assertThat(allows("produce:orders-*", Action.PRODUCE, "orders-2", null)).isTrue();
    assertThat(allows("produce:orders-*", Action.PRODUCE, "orders", null)).isFalse();
    assertThat(allows("produce:c2/*", Action.PRODUCE, "orders", null)).isFalse();
  }

  @Test
  void eraseGrantImpliesNothingElseAndNoOtherGrantImpliesIt() {
    Permissions others =
        Permissions.parse("produce:* consume:* describe:* read:* register:* webhook:*");

    assertThat(Action.values())
        .filteredOn(Permissions.parse("erase:*")::allows)
        .containsExactly(Action.ERASE);
    assertThat(others.allows(Action.ERASE)).isFalse();
  }

  @Test
  void produceAndConsumeImplyDescribe() {
    assertThat(allows("produce:orders", Action.DESCRIBE, "orders", null)).isTrue();
    assertThat(allows("consume:orders", Action.DESCRIBE, "orders", null)).isTrue();
    assertThat(allows("produce:orders", Action.CONSUME, "orders", null)).isFalse();
    assertThat(allows("consume:orders", Action.PRODUCE, "orders", null)).isFalse();
    assertThat(allows("describe:orders", Action.CONSUME, "orders", null)).isFalse();
  }

  @Test
  void groupPatternAppliesOnlyToRequestsWithGroup() {
    assertThat(allows("consume:orders@billing", Action.CONSUME, "orders", "billing")).isTrue();
    assertThat(allows("consume:orders@billing", Action.CONSUME, "orders", "other")).isFalse();
    assertThat(allows("consume:orders@billing", Action.CONSUME, "orders", null)).isTrue();
  }

  @Test
  void topicAndGroupMustMatchSameGrant() {
    Permissions permissions =
        Permissions.of(List.of(Grant.parse("consume:a@x"), Grant.parse("consume:b@y")));

    assertThat(
            permissions.allows(
                Action.CONSUME, Optional.of("c1"), Optional.of("a"), Optional.of("y")))
        .isFalse();
  }

  @Test
  void onlyAdminRoleAllowsAdministration() {
    assertThat(Permissions.of(Role.OPERATOR).allows(Action.OPERATE)).isTrue();
    assertThat(Permissions.of(Role.OPERATOR).allows(Action.ADMINISTER)).isFalse();
    assertThat(Permissions.of(Role.ADMIN).allows(Action.ADMINISTER)).isTrue();
    assertThat(Permissions.NONE.allows(Action.DESCRIBE)).isFalse();
  }

  @Test
  void globalPermissionRequiresUnrestrictedGrant() {
    assertThat(Permissions.of(List.of(Grant.parse("describe:*"))).allowsEverywhere(Action.DESCRIBE))
        .isTrue();
    assertThat(
            Permissions.of(List.of(Grant.parse("describe:c1/*"))).allowsEverywhere(Action.DESCRIBE))
        .isFalse();
    assertThat(Permissions.parse("produce:*").allowsEverywhere(Action.PRODUCE)).isTrue();
    assertThat(Permissions.parse("produce:*").allowsEverywhere(Action.DESCRIBE))
        .as("a produce grant must not allow describing consumer groups")
        .isFalse();
  }

  @Test
  void produceGrantRestrictsTransactionalIds() {
    Permissions permissions = Permissions.parse("produce:c1/orders@shop-* consume:orders@billing");
    assertThat(permissions.allowsTransactionalId("c1", "shop-1")).isTrue();
    assertThat(permissions.allowsTransactionalId("c2", "shop-1")).isFalse();
    assertThat(permissions.allowsTransactionalId("c1", "billing")).isFalse();
  }

  @Test
  void readGrantImpliesNothingElse() {
    Permissions reader = Permissions.parse("read:c1/orders-*?mine");

    assertThat(reader).hasToString("read:c1/orders-*?mine");
    assertThat(Action.values()).filteredOn(reader::allows).containsExactly(Action.READ);
    assertThat(reader.readFilters("c1", "orders-1")).contains(List.of("mine"));
    assertThat(reader.readFilters("c2", "orders-1")).contains(List.of());
    assertThat(Permissions.parse("produce:* describe:* webhook:*").allows(Action.READ)).isFalse();
  }
}
