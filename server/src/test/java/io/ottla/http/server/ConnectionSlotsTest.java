package io.ottla.http.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.memory.Claimant;
import io.ottla.testkit.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks the invariants of {@link ConnectionSlots} under random operations. */
class ConnectionSlotsTest {
  private static final int CAPACITY = 40;
  private static final List<Claimant> OWNERS =
      List.of(new Claimant("a", 67), new Claimant("b", 67), new Claimant("c", 25));

  private long nowNanos;
  private final ConnectionSlots slots = new ConnectionSlots(CAPACITY, () -> nowNanos);
  private final List<Client> clients = new ArrayList<>();

  private final class Client {
    final long startNanos = nowNanos;
    boolean isEvicted;
    @Nullable Claimant owner;
    final ConnectionSlots.Slot slot = slots.acquire(() -> isEvicted = true);

    boolean isPastGracePeriod() {
      return nowNanos - startNanos >= ConnectionSlots.GRACE_PERIOD.toNanos();
    }
  }

  @Test
  void ownersKeepToTheirSharesAndOnlyTheOldestWithoutOneAreEvicted() {
    Random random = new Random(Seeds.current());
    int evictions = 0;
    for (int step = 0; step < 5_000; step++) {
      nowNanos += random.nextInt(100_000_000);
      int choice = random.nextInt(10);
      if (clients.isEmpty() || (choice < 5 && !slots.isFull())) {
        clients.add(new Client());
      } else if (choice < 8) {
        assign(clients.get(random.nextInt(clients.size())), OWNERS.get(random.nextInt(3)));
      } else if (choice == 8) {
        clients.remove(random.nextInt(clients.size())).slot.release();
      } else {
        evictions += evict();
      }
      assertThat(slots.count()).isEqualTo(clients.size());
    }
    assertThat(evictions).isPositive();
  }

  private void assign(Client client, Claimant owner) {
    long own = clients.stream().filter(c -> c != client && owner.equals(c.owner)).count() + 1;
    long others =
        clients.stream()
            .filter(c -> c != client && c.owner != null && !owner.equals(c.owner))
            .count();
    boolean fits = owner.equals(client.owner) || own <= owner.percent() * (CAPACITY - others) / 100;

    assertThat(client.slot.tryAssignTo(owner)).isEqualTo(fits);

    client.owner = fits ? owner : client.owner;
  }

  private int evict() {
    List<Client> unowned = clients.stream().filter(client -> client.owner == null).toList();
    int allowed = (CAPACITY - (clients.size() - unowned.size())) / 4;
    int excess = clients.size() * 8 < CAPACITY * 7 ? 0 : Math.max(0, unowned.size() - allowed);
    List<Client> expected =
        unowned.stream().limit(excess).filter(Client::isPastGracePeriod).toList();

    slots.evictExcess();

    assertThat(clients).filteredOn(client -> client.isEvicted).isEqualTo(expected);
    expected.forEach(client -> client.slot.release());
    clients.removeAll(expected);
    return expected.size();
  }
}
