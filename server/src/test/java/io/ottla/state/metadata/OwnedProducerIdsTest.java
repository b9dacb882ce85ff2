package io.ottla.state.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import java.util.Random;
import org.junit.jupiter.api.Test;

class OwnedProducerIdsTest {
  @Test
  void boundIdKeepsItsCounterAndBelongsOnlyToItsOwner() {
    Random random = new Random(1);
    for (int i = 0; i < 500; i++) {
      ClusterIdentity cluster = Fixtures.identity(random.nextInt(ClusterIdentity.MAX_NUMBER), 1);
      int counter = random.nextInt(1, Integer.MAX_VALUE);
      Owner owner = Owner.of("token", "app-" + i);

      long id = OwnedProducerIds.bind(cluster.idOf(counter), owner);

      assertThat(id).isPositive();
      assertThat(cluster.counterOf(id)).isEqualTo(counter);
      assertThat(OwnedProducerIds.belongsTo(id, owner)).isTrue();
      assertThat(OwnedProducerIds.belongsTo(id, Owner.of("token", "app-" + (i + 1)))).isFalse();
      assertThat(OwnedProducerIds.belongsTo(cluster.idOf(counter), owner)).isFalse();
    }
  }
}
