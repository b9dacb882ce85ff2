package io.ottla.platform.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.testkit.HangTimeout;
import io.ottla.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests the invariants of {@link OwnerAccounts}. */
class FairShareTest {
  private static final int CAPACITY = 10_000;
  private static final Claimant FIRST = new Claimant("first", 67);
  private static final Claimant SECOND = new Claimant("second", 67);
  private static final List<Claimant> CLAIMANTS =
      List.of(
          FIRST,
          SECOND,
          new Claimant("second", 25),
          new Claimant("third", 25),
          Claimant.UNAUTHENTICATED);

  private final MemoryPool pool = new MemoryPool(CAPACITY);

  private static final class Client implements EvictableClient {
    Claimant claimant;
    final FairShare share;
    Duration stalledTime = Duration.ZERO;
    long bytes;
    boolean isEvicted;
    Runnable onEviction = () -> {};

    Client(MemoryPool pool, Claimant claimant) {
      this.claimant = claimant;
      this.share = pool.shareOf(claimant, this);
    }

    @Override
    public Duration stalledTime() {
      return stalledTime;
    }

    @Override
    public void evict() {
      assertThat(isEvicted).as("evicted twice").isFalse();
      isEvicted = true;
      onEviction.run();
    }
  }

  @Test
  void onlyOwnerOfAServerWithoutAuthenticationMayUseTheWholePool() {
    assertThat(pool.shareOf(FIRST).tryReserve(CAPACITY)).isFalse();
    assertThat(pool.shareOf(Claimant.UNRESTRICTED).tryReserve(CAPACITY)).isTrue();
  }

  @Test
  void newRequestsLeaveMemoryForThoseInProgress() {
    FairShare share = pool.shareOf(Claimant.UNRESTRICTED);

    while (share.admit(100, Duration.ZERO)) {
      assertThat(share.reservedBytes()).isLessThan(CAPACITY);
    }

    assertThat(share.tryReserve(CAPACITY / 10)).isTrue();
  }

  @Test
  void waitingReservationEvictsAStalledClientAndGetsItsMemory() {
    for (MemoryPool waiting : List.of(pool.shareOf(SECOND), pool)) {
      Client stalled = new Client(pool, FIRST);
      assertThat(stalled.share.tryReserve(6_000)).isTrue();
      stalled.stalledTime = OwnerAccounts.GRACE_PERIOD;
      stalled.onEviction = () -> stalled.share.release(6_000);

      assertThat(waiting.reserve(5_000, HangTimeout.DURATION)).isTrue();

      assertThat(stalled.share.reserve(6_000, Duration.ofHours(1))).as("once evicted").isFalse();
      waiting.release(5_000);
    }
  }

  @Test
  void waitersDoNotPollAndOneReleaseServesThemAll() throws Exception {
    var examinations = new AtomicInteger();
    Supplier<Duration> neverStalled =
        () -> {
          examinations.incrementAndGet();
          return Duration.ZERO;
        };
    FairShare holder = pool.shareOf(FIRST, EvictableClient.of(neverStalled, () -> {}));
    assertThat(holder.tryReserve(6_000)).isTrue();
    assertThat(pool.tryReserve(CAPACITY - 6_000)).isTrue();

    assertThat(pool.shareOf(SECOND).reserve(100, Duration.ofMillis(100))).isFalse();
    assertThat(examinations).hasValueLessThan(5);

    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<Boolean>> results =
          Stream.of(pool, pool.shareOf(SECOND), pool.shareOf(SECOND))
              .map(waiting -> threads.submit(() -> waiting.reserve(100, HangTimeout.DURATION)))
              .toList();
      holder.release(6_000);
      for (Future<Boolean> result : results) {
        assertThat(result.get()).isTrue();
      }
    }
  }

  @Test
  void randomOperationsKeepTheInvariants() {
    Seeds.tryEach(30, seed -> new Model(new Random(seed)).run());
  }

  /** Computes every limit from the list of all clients. */
  private static final class Model {
    final MemoryPool pool = new MemoryPool(CAPACITY);
    final List<Client> clients = new ArrayList<>();
    final Random random;
    long directBytes;
    int evictions;

    Model(Random random) {
      this.random = random;
      for (int i = 0; i < 20; i++) {
        clients.add(newClient());
      }
    }

    Client newClient() {
      return new Client(pool, CLAIMANTS.get(random.nextInt(CLAIMANTS.size())));
    }

    void run() {
      for (int i = 0; i < 1_000; i++) {
        Client client = clients.get(random.nextInt(clients.size()));
        long bytes = 1L + random.nextInt(random.nextBoolean() ? 300 : 4_000);
        switch (random.nextInt(9)) {
          case 0 -> release(client, Math.min(bytes, client.bytes));
          case 1 -> client.stalledTime = Duration.ofMillis(random.nextInt(3) * 1_000L + i % 999);
          case 2 -> changeDirectReservation(bytes);
          case 3 -> evictFor(client, bytes);
          case 4 -> assign(client, CLAIMANTS.get(random.nextInt(CLAIMANTS.size())));
          default -> reserve(client, bytes);
        }
        assertThat(client.share.reservedBytes()).isEqualTo(client.bytes);
        assertThat(pool.reservedBytes())
            .isEqualTo(directBytes + sum(_ -> true))
            .isLessThanOrEqualTo(CAPACITY);
      }
      clients.forEach(client -> release(client, client.bytes));
      assertThat(pool.accounts().accounts.keySet()).isEmpty();
      assertThat(evictions).isPositive();
    }

    long sum(Predicate<Client> filter) {
      return clients.stream().filter(filter).mapToLong(client -> client.bytes).sum();
    }

    long ownerBytes(Client client) {
      return sum(other -> isSameOwner(client, other));
    }

    static boolean isSameOwner(Client first, Client second) {
      return first.claimant.owner().equals(second.claimant.owner());
    }

    boolean fits(Client client, long bytes) {
      long leftByOthers = CAPACITY - directBytes - sum(other -> !isSameOwner(client, other));
      return 100 * (ownerBytes(client) + bytes) <= client.claimant.percent() * leftByOthers;
    }

    void reserve(Client client, long bytes) {
      boolean fits = fits(client, bytes);
      assertThat(client.share.tryReserve(bytes)).isEqualTo(fits);
      client.bytes += fits ? bytes : 0;
    }

    void assign(Client client, Claimant owner) {
      Claimant previous = client.claimant;
      client.claimant = owner;
      boolean fits = client.bytes == 0 || owner.owner().equals(previous.owner()) || fits(client, 0);
      assertThat(client.share.tryAssignTo(owner)).isEqualTo(fits);
      client.claimant = fits ? owner : previous;
    }

    void release(Client client, long bytes) {
      client.share.release(bytes);
      client.bytes -= bytes;
    }

    void changeDirectReservation(long bytes) {
      pool.release(directBytes);
      directBytes = pool.tryReserve(bytes) ? bytes : 0;
    }

    boolean mayEvict(Client waiting, Client other) {
      boolean isLarger =
          !waiting.claimant.equals(Claimant.UNAUTHENTICATED)
              && ownerBytes(other) > ownerBytes(waiting);
      return !other.equals(waiting)
          && other.bytes > 0
          && other.stalledTime.compareTo(OwnerAccounts.GRACE_PERIOD) >= 0
          && (isSameOwner(waiting, other) || isLarger);
    }

    void evictFor(Client waiting, long bytes) {
      List<Client> candidates = clients.stream().filter(other -> mayEvict(waiting, other)).toList();
      List<Client> victims = new ArrayList<>();
      clients.forEach(client -> client.onEviction = () -> victims.add(client));

      boolean willFit = waiting.share.evictFor(bytes);

      assertThat(victims)
          .isSubsetOf(candidates)
          .isSortedAccordingTo(
              Comparator.comparingLong(this::ownerBytes)
                  .thenComparing(Client::stalledTime)
                  .reversed());
      boolean isWithinCap =
          100 * (ownerBytes(waiting) + bytes) <= (long) waiting.claimant.percent() * CAPACITY;
      for (Client victim : victims) {
        assertThat(fits(waiting, bytes)).as("an eviction was not needed").isFalse();
        release(victim, victim.bytes);
        clients.set(clients.indexOf(victim), newClient());
        evictions++;
      }
      assertThat(willFit).isEqualTo(fits(waiting, bytes));
      if (isWithinCap && !fits(waiting, bytes)) {
        assertThat(victims).as("a stalled client was spared").hasSameSizeAs(candidates);
      }
    }
  }
}
