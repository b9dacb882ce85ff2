package io.ottla.platform.memory;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import org.junit.jupiter.api.Test;

class MemoryPoolTest {
  /** Longer than a test may take, so that a reservation that waits for it fails the test. */
  private static final Duration TIMEOUT = Duration.ofHours(1);

  @Test
  void reservationCannotExceedAvailableMemory() {
    MemoryPool pool = new MemoryPool(10);
    MemoryReservation first = new MemoryReservation(pool);
    MemoryReservation second = new MemoryReservation(pool);

    assertThat(first.tryReserve(7)).isTrue();
    assertThat(second.tryReserve(4)).isFalse();
    assertThat(second.reserve(11, TIMEOUT)).as("more than the pool's capacity").isFalse();
    first.close();

    assertThat(second.tryReserve(10)).isTrue();
    assertThat(pool.reservedBytes()).isEqualTo(10);
  }

  @Test
  void blockedReservationEvictsAStalledClient() {
    MemoryPool pool = new MemoryPool(10);
    MemoryReservation[] idle = new MemoryReservation[1];
    var client = EvictableClient.of(() -> Duration.ofDays(1), () -> idle[0].close());
    idle[0] = new MemoryReservation(pool.shareOf(Claimant.UNRESTRICTED, client));
    assertThat(idle[0].reserve(8, TIMEOUT)).isTrue();

    assertThat(new MemoryReservation(pool).reserve(5, TIMEOUT)).isTrue();

    assertThat(pool.reservedBytes()).isEqualTo(5);
  }

  @Test
  void growingToMinimumSizeReservesOnlyTheDifference() {
    MemoryPool pool = new MemoryPool(10);
    MemoryReservation reservation = new MemoryReservation(pool);

    assertThat(reservation.ensureReserved(6, Duration.ZERO)).isTrue();
    assertThat(reservation.ensureReserved(4, Duration.ZERO)).isTrue();
    assertThat(reservation.ensureReserved(9, Duration.ZERO)).isTrue();

    assertThat(pool.reservedBytes()).isEqualTo(9);
    reservation.releaseAll();
    assertThat(pool.reservedBytes()).isZero();
  }

  @Test
  void oneItemOfAnySizeFitsAtATime() {
    MemoryPool pool = new MemoryPool(100);
    MemoryReservation first = new MemoryReservation(pool);
    MemoryReservation second = new MemoryReservation(pool);

    assertThat(first.reserveCapped(500, Duration.ZERO)).isTrue();
    assertThat(first.ensureReserved(500, Duration.ZERO)).isTrue();
    assertThat(second.reserveCapped(500, Duration.ZERO)).isFalse();
    assertThat(second.tryReserve(25)).isTrue();

    first.release(400);
    assertThat(pool.reservedBytes()).isEqualTo(100);
    first.release(90);
    assertThat(pool.reservedBytes()).isEqualTo(35);
    assertThat(first.reserveCapped(500, Duration.ZERO)).isTrue();
    first.close();
    assertThat(pool.reservedBytes()).isEqualTo(25);
  }

  @Test
  void closedReservationDoesNotAffectPool() {
    MemoryPool pool = new MemoryPool(10);
    MemoryReservation reservation = new MemoryReservation(pool);
    reservation.close();

    assertThat(reservation.tryReserve(5)).isTrue();
    assertThat(reservation.reserve(5, TIMEOUT)).isTrue();
    reservation.release(5);

    assertThat(pool.reservedBytes()).isZero();
  }
}
