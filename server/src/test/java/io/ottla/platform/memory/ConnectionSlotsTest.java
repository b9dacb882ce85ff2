package io.ottla.platform.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Checks the invariants of {@link ConnectionSlots}. */
class ConnectionSlotsTest {
  private static final int CAPACITY = 40;
  private static final int UNRESERVED = 35;
  private static final int EXHAUSTED = 37;
  private static final List<Claimant> OWNERS =
      List.of(owner("a"), owner("b"), owner("c"), owner("d"), new Claimant("e", 25));

  private long nowNanos;
  private ConnectionSlots slots = new ConnectionSlots(CAPACITY, () -> nowNanos);
  private final List<Client> clients = new ArrayList<>();

  private final class Client implements EvictableClient {
    final long startNanos = nowNanos;
    Duration idleTime = Duration.ZERO;
    boolean isEvicted;
    @Nullable Claimant owner;
    ConnectionSlots.Slot slot;

    @Override
    public Duration stalledTime() {
      return idleTime;
    }

    @Override
    public void evict() {
      isEvicted = true;
    }

    boolean isPastGracePeriod() {
      return nowNanos - startNanos >= ConnectionSlots.GRACE_PERIOD.toNanos();
    }
  }

  private static Claimant owner(String name) {
    return new Claimant(name, 67);
  }

  private boolean tryConnect(Claimant owner, Duration idleTime) {
    var client = new Client();
    client.idleTime = idleTime;
    client.owner = owner;
    client.slot = slots.tryAcquire(owner, client);
    return client.slot != null && clients.add(client);
  }

  private void connectUntilRefused(Claimant owner, Duration idleTime) {
    while (tryConnect(owner, idleTime)) {
      releaseEvicted();
    }
  }

  private List<Client> releaseEvicted() {
    List<Client> evicted = clients.stream().filter(client -> client.isEvicted).toList();
    evicted.forEach(client -> client.slot.release());
    clients.removeAll(evicted);
    return evicted;
  }

  @Test
  void ownersKeepToTheirSharesOrTakeFromTheLargest() {
    Random random = new Random(Seeds.current());
    int evictions = 0;
    for (int step = 0; step < 5_000; step++) {
      nowNanos += random.nextInt(100_000_000);
      int choice = random.nextInt(10);
      if (clients.isEmpty() || (choice < 5 && !slots.isFull())) {
        var client = new Client();
        client.slot = slots.acquire(client);
        clients.add(client);
      } else if (choice < 8) {
        // The first owners are much more active, so that they grow larger.
        Claimant owner = OWNERS.get(random.nextInt(1 + random.nextInt(OWNERS.size())));
        clients.stream().filter(c -> c.owner == null).findFirst().ifPresent(c -> assign(c, owner));
      } else if (choice == 8) {
        clients.remove(random.nextInt(clients.size())).slot.release();
      } else {
        evictions += evictExcess();
      }

      assertThat(slots.count()).isEqualTo(clients.size());
    }
    assertThat(evictions).isPositive();
  }

  private long heldBy(@Nullable Claimant owner) {
    return clients.stream().filter(client -> Objects.equals(client.owner, owner)).count();
  }

  private void assign(Client client, Claimant owner) {
    long own = heldBy(owner);
    long assigned = clients.size() - heldBy(null);
    long largest = OWNERS.stream().mapToLong(this::heldBy).max().orElseThrow();
    boolean isWithinShare = own < Math.max(1, owner.percent() * (CAPACITY - assigned + own) / 100);
    boolean hasFew = own < ConnectionSlots.FEW_SLOTS;
    boolean fits = isWithinShare && assigned < (hasFew ? EXHAUSTED : UNRESERVED);
    boolean evicts = !fits && isWithinShare && hasFew && largest > 2 * own;

    assertThat(client.slot.tryAssignTo(owner)).isEqualTo(fits || evicts);

    assertThat(clients)
        .filteredOn(candidate -> candidate.isEvicted)
        .hasSize(evicts ? 1 : 0)
        .allMatch(victim -> heldBy(victim.owner) == largest);
    releaseEvicted();
    client.owner = fits || evicts ? owner : null;
  }

  private int evictExcess() {
    List<Client> unowned = clients.stream().filter(client -> client.owner == null).toList();
    int allowed = (CAPACITY - (clients.size() - unowned.size())) / 4;
    int excess = clients.size() < UNRESERVED ? 0 : Math.max(0, unowned.size() - allowed);
    List<Client> expected =
        unowned.stream().limit(excess).filter(Client::isPastGracePeriod).toList();

    slots.evictExcess();

    assertThat(releaseEvicted()).isEqualTo(expected);
    return expected.size();
  }

  @Test
  void noNumberOfIdleOwnersKeepsANewClientOut() {
    for (int i = 0; i < 3 * CAPACITY; i++) {
      connectUntilRefused(owner("hostile" + i), Duration.ofMillis(1));
    }

    assertThat(slots.count()).isEqualTo(EXHAUSTED);
    assertThat(tryConnect(Claimant.UNAUTHENTICATED, Duration.ZERO)).isTrue();
    assertThat(clients.getLast().slot.tryAssignTo(new Claimant("new", 25))).isTrue();
  }

  @Test
  void ownerOverItsShareEvictsNobody() {
    slots = new ConnectionSlots(260, () -> nowNanos);
    for (int i = 0; i < 110; i++) {
      assertThat(tryConnect(owner("a"), Duration.ofSeconds(1))).isTrue();
    }
    Claimant weak = new Claimant("weak", 25);

    connectUntilRefused(weak, Duration.ZERO);

    assertThat(heldBy(owner("a"))).isEqualTo(110);
    assertThat(heldBy(weak)).isEqualTo((260 - 110) / 4);
  }

  @Test
  void ownerThatKeepsReconnectingEvictsOnlyOnce() {
    slots = new ConnectionSlots(260, () -> nowNanos);
    for (int i = 0; i < 260; i++) {
      tryConnect(owner("tenant" + i % 6), Duration.ofSeconds(1));
      releaseEvicted();
    }
    for (int i = 0; i < 20; i++) {
      assertThat(tryConnect(owner("small" + i), Duration.ZERO)).isTrue();
      releaseEvicted();
    }
    Claimant weak = new Claimant("weak", 25);
    connectUntilRefused(weak, Duration.ZERO);
    assertThat(heldBy(weak)).isPositive();

    for (int round = 0; round < 3; round++) {
      List<Client> own = clients.stream().filter(client -> weak.equals(client.owner)).toList();
      own.forEach(client -> client.slot.release());
      clients.removeAll(own);
      for (int i = 0; i < 6; i++) {
        connectUntilRefused(owner("tenant" + i), Duration.ofSeconds(1));
      }
      for (int i = 0; i < own.size(); i++) {
        assertThat(tryConnect(weak, Duration.ZERO)).isTrue();
      }

      assertThat(releaseEvicted()).isEmpty();
    }
  }

  @Test
  void evictedAnonymousRequestsThatKeepRunningDoNotAccumulate() {
    for (int i = 0; i < 2 * CAPACITY; i++) {
      nowNanos += ConnectionSlots.GRACE_PERIOD.toNanos();
      tryConnect(Claimant.UNAUTHENTICATED, Duration.ZERO);
    }

    assertThat(slots.count()).isEqualTo(CAPACITY / 4 + 1);
    assertThat(releaseEvicted()).hasSize(1);
    assertThat(tryConnect(Claimant.UNAUTHENTICATED, Duration.ZERO)).isTrue();
  }

  @Test
  void slotThatHasBeenIdleLongestIsEvicted() {
    connectUntilRefused(owner("a"), Duration.ZERO);
    clients.get(3).idleTime = Duration.ofSeconds(1);
    clients.get(5).idleTime = Duration.ofSeconds(2);
    Client longestIdle = clients.get(5);

    while (!longestIdle.isEvicted) {
      assertThat(releaseEvicted()).isEmpty();
      assertThat(tryConnect(owner("b" + clients.size()), Duration.ZERO)).isTrue();
    }

    assertThat(releaseEvicted()).containsExactly(longestIdle);
  }

  @Test
  void onlyRequestOfAnEndUserIsNotEvictedForAnother() {
    int users = 0;
    while (tryConnect(new Claimant("end users", 67, Optional.of("u" + users)), Duration.ZERO)) {
      assertThat(releaseEvicted()).isEmpty();
      users++;
    }

    assertThat(users).isEqualTo(26);
  }

  @Test
  void evictedRequestsThatKeepRunningLeaveSlotsForNewClients() {
    connectUntilRefused(owner("a"), Duration.ZERO);
    for (int i = 0; i < CAPACITY; i++) {
      tryConnect(owner("hostile" + i), Duration.ZERO);
    }

    assertThat(clients).anyMatch(client -> client.isEvicted);
    assertThat(slots.isFull()).isFalse();
  }

  @Test
  void unauthenticatedClientsAreRefusedBeforeTheyAreCounted() {
    connectUntilRefused(Claimant.UNAUTHENTICATED, Duration.ZERO);
    assertThat(slots.count()).isEqualTo(CAPACITY / 4);
    Client oldest = clients.getFirst();

    nowNanos += ConnectionSlots.GRACE_PERIOD.toNanos();

    assertThat(tryConnect(Claimant.UNAUTHENTICATED, Duration.ZERO)).isTrue();
    assertThat(releaseEvicted()).containsExactly(oldest);
  }
}
