package io.ottla.platform.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.memory.FairPermits.Permit;
import io.ottla.testkit.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;

class FairPermitsTest {
  private static final Claimant BUSY = new Claimant("busy", 67);
  private static final Claimant OTHER = new Claimant("other", 25);

  private record Held(Claimant claimant, Permit permit) {}

  @Test
  void permitIsGrantedIfOneIsFreeAndTheOwnerIsBelowItsPart() {
    List<Claimant> claimants = List.of(BUSY, OTHER, Claimant.UNRESTRICTED);
    Seeds.tryEach(
        20,
        seed -> {
          var random = new Random(seed);
          int count = 1 + random.nextInt(8);
          var permits = new FairPermits(count);
          List<Held> held = new ArrayList<>();
          for (int i = 0; i < 200; i++) {
            if (!held.isEmpty() && random.nextInt(3) == 0) {
              held.remove(random.nextInt(held.size())).permit().close();
            }
            Claimant claimant = claimants.get(random.nextInt(claimants.size()));
            long own = held.stream().filter(each -> each.claimant().equals(claimant)).count();

            Optional<Permit> permit = claimant.call(() -> permits.tryAcquire(Duration.ZERO));

            assertThat(permit.isPresent())
                .isEqualTo(
                    held.size() < count && own < Math.max(1, count * claimant.percent() / 100));
            permit.ifPresent(acquired -> held.add(new Held(claimant, acquired)));
          }
        });
  }

  @Test
  void requestOvertakesTheWaitingRequestsOfABusyOwner() throws InterruptedException {
    var permits = new FairPermits(1);
    List<Claimant> order = new CopyOnWriteArrayList<>();
    List<Thread> threads = new ArrayList<>();
    Permit first = BUSY.call(permits::acquire);
    for (Claimant claimant : List.of(BUSY, BUSY, BUSY, OTHER)) {
      Thread thread =
          Thread.startVirtualThread(() -> {
            try (var _ = claimant.call(permits::acquire)) {
              order.add(claimant);
            }
          });
      Awaitility.await().until(() -> thread.getState() == Thread.State.WAITING);
      threads.add(thread);
    }

    first.close();

    for (Thread thread : threads) {
      thread.join();
    }
    assertThat(order).containsExactly(OTHER, BUSY, BUSY, BUSY);
  }
}
