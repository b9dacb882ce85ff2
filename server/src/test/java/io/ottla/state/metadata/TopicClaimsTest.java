package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.state.metadata.TopicClaims.Claim;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which cluster a topic name means after a sequence of claims. */
class TopicClaimsTest {
  private TopicClaims claims = TopicClaims.NONE;

  private void claim(String cluster, String topic, String... deleted) {
    claims =
        claims.with(
            new Claim(
                cluster,
                new Precedence(cluster.equals("main") ? List.of() : List.of("main", "a")),
                Map.of(topic, Precedence.FIRST),
                List.of(deleted),
                Map.of()));
  }

  private String clusterFor(String... usable) {
    return claims.clusterOf("t", Set.of(usable)::contains).orElse("none");
  }

  @Test
  void principalGetsTheFirstClaimThatItMayUse() {
    List.of("a", "b", "c", "b").forEach(cluster -> claim(cluster, "t"));

    assertThat(clusterFor("a", "b", "c")).isEqualTo("a");
    assertThat(clusterFor("b", "c")).isEqualTo("b");
    assertThat(clusterFor("d")).isEqualTo("none");
    assertThat(claims.precedenceOf("t", "c").clusters()).containsExactly("a", "b");
  }

  @Test
  void successorServesOnlyThePrincipalsOfTheDeletedCluster() {
    claim("a", "t");
    claim("b", "t");
    claim("b", "t", "a");
    assertThat(clusterFor("a", "b")).isEqualTo("a");

    claim("c", "t", "a");
    claim("a", "t");

    assertThat(clusterFor("a", "b", "c")).isEqualTo("c");
    assertThat(clusterFor("a", "b")).isEqualTo("a");
    assertThat(clusterFor("b", "c")).isEqualTo("b");
    assertThat(claims.precedenceOf("t", "a").clusters()).containsExactly("c");
  }

  @Test
  void defaultClusterSucceedsDespiteAnEarlierClaim() {
    claim("a", "t");
    claim("main", "t");
    claim("main", "t", "a");

    assertThat(clusterFor("a", "main")).isEqualTo("main");
  }

  @Test
  void deletedClustersDoNotAccumulate() {
    claim("c0", "t");
    for (int i = 1; i <= 5; i++) {
      claim("c" + i, "t", "c0", "c" + (i - 1));
    }

    assertThat(claims.entries().get("t").clusters()).containsExactly("c0", "c5");
    assertThat(clusterFor("c0", "c5")).isEqualTo("c5");
  }

  @Test
  void clustersThatOverlapDoNotAccumulate() {
    claim("c0", "t");
    claim("c1", "t");
    for (int i = 2; i <= 5; i++) {
      claim("c" + i, "t", "c" + (i - 2));
    }

    assertThat(claims.entries().get("t").clusters()).containsExactly("c0", "c4", "c5");
  }

  @Test
  void oldestUnusedEntriesAreEvictedUnlessClaimedAgain() {
    for (int i = 0; i < TopicClaims.MAX_UNUSED + 3; i++) {
      claim("a", "t" + i);
    }

    Map<String, Long> evictions = claims.evictions("t0"::equals);
    claim("a", "t1");
    claims = claims.with(new Claim("a", Precedence.FIRST, Map.of(), List.of(), evictions));

    assertThat(evictions).containsOnlyKeys("t1", "t2");
    assertThat(claims.entries()).containsKeys("t0", "t1", "t3").doesNotContainKey("t2");
  }
}
