package io.ottla.security.authorization;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.ottla.security.authorization.Permissions.Role;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class GrantTest {
  private static final Owner ME = new Owner("token:me");

  private static Optional<Owner> foreignOwner() {
    return Optional.of(new Owner("token:other"));
  }

  private static boolean allows(String grant, Action action, String topic, String group) {
    Permissions permissions = Permissions.parse(grant);
    return group == null
        ? permissions.allows(action, Optional.of("c1"), Optional.of(topic))
        : permissions.allowsInGroup(
            action, "c1", Optional.of(topic), group, GrantTest::foreignOwner);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "produce:orders",
        "consume:orders-*",
        "describe:*",
        "describe:*@*",
        "consume:*/orders@team/billing",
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
    assertThat(allows("consume:a@x consume:b@y", Action.CONSUME, "a", "y")).isFalse();
    assertThat(allows("consume:a consume:b@y", Action.CONSUME, "a", "y")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "'', token:me, true",
    "'', , true",
    "'', token:other, false",
    "'', anonymous, false",
    "@*, token:other, true",
    "@bill*, token:other, true",
    "@shop, token:me, false"
  })
  void grantWithoutPatternReachesOnlyOwnAndUnusedNames(
      String suffix, String owner, boolean isAllowed) {
    Supplier<Optional<Owner>> found = () -> Optional.ofNullable(owner).map(Owner::new);

    for (Action action : List.of(Action.CONSUME, Action.DESCRIBE, Action.MANAGE_WEBHOOK)) {
      Permissions permissions = Permissions.parse(action.text() + ":t" + suffix).assignedTo(ME);
      assertThat(permissions.allowsInGroup(action, "c1", Optional.of("t"), "billing", found))
          .isEqualTo(isAllowed);
    }
    assertThat(
            Permissions.parse("produce:t" + suffix)
                .assignedTo(ME)
                .allowsTransactionalId("c1", "billing", found))
        .isEqualTo(isAllowed);
  }

  @ParameterizedTest
  @ValueSource(strings = {"billing", "team/billing"})
  void suggestedGrantAllowsWhatWasDenied(String group) {
    String grant =
        Permissions.parse("produce:mail consume:orders")
            .grantFor(Action.CONSUME, Optional.empty(), group);

    assertThat(allows(grant, Action.CONSUME, "orders", group)).isTrue();
  }

  @Test
  void suggestedGrantDoesNotGuessAmongSeveralTopics() {
    Permissions permissions = Permissions.parse("consume:secret consume:orders");

    assertThat(permissions.grantFor(Action.CONSUME, Optional.empty(), "q"))
        .isEqualTo("consume:TOPIC@q");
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
    assertThat(permissions.allowsTransactionalId("c1", "shop-1", GrantTest::foreignOwner)).isTrue();
    assertThat(permissions.allowsTransactionalId("c2", "shop-1", GrantTest::foreignOwner))
        .isFalse();
    assertThat(permissions.allowsTransactionalId("c1", "billing", GrantTest::foreignOwner))
        .isFalse();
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
