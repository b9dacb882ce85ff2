package io.ottla.state.metadata;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RegistrationsTest {
  private record Client(long id, Owner owner) implements Registration {}

  @Test
  void countsByOwnerFollowAdditionsReplacementsAndRemovals() {
    Random random = new Random(1);
    Registrations<Client> registrations = Registrations.empty();
    Map<Long, Client> expected = new HashMap<>();
    for (int step = 0; step < 500; step++) {
      if (random.nextInt(3) > 0) {
        var client = new Client(random.nextLong(10), new Owner("token:" + random.nextInt(3)));
        registrations = registrations.plus(client);
        expected.put(client.id(), client);
      } else {
        List<Long> ids = List.of(random.nextLong(10), random.nextLong(10));
        registrations = registrations.minusAll(ids);
        ids.forEach(expected::remove);
      }

      Map<String, Long> counts =
          expected.values().stream().collect(groupingBy(one -> one.owner().id(), counting()));
      assertThat(registrations.byId()).isEqualTo(expected);
      assertThat(registrations.countByOwner()).isEqualTo(counts);
    }
  }
}
