package io.ottla.platform.time;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.platform.disk.SystemDisk;
import io.ottla.platform.time.GuardedClock.TimeSource;
import io.ottla.testkit.Seeds;
import io.ottla.testkit.TestScale;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GuardedClockTest {
  private static final long MINUTE = Duration.ofMinutes(1).toMillis();
  private static final long HOUR = Duration.ofHours(1).toMillis();
  private static final long DAY = Duration.ofDays(1).toMillis();
  private static final long YEAR = Duration.ofDays(365).toMillis();
  private static final long START_MS = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  /**
   * A manually advanced true time, with a wall clock that can be skewed and a monotonic clock that
   * can drift.
   */
  private static final class FakeTimeSource implements TimeSource {
    private long trueMs = START_MS;
    private long skewMs;
    private double drift;
    private boolean hasQuorum = true;

    @Override
    public boolean hasQuorum() {
      return hasQuorum;
    }

    @Override
    public Instant instant() {
      return Instant.ofEpochMilli(millis());
    }

    @Override
    public long millis() {
      return trueMs + skewMs;
    }

    @Override
    public long nanoTime() {
      long monotonicMs = (long) ((trueMs - START_MS) * (1 + drift));
      return monotonicMs * 1_000_000 + Long.MAX_VALUE - YEAR;
    }

    void advance(long ms) {
      trueMs += ms;
    }
  }

  private final FakeTimeSource time = new FakeTimeSource();

  private GuardedClock newClock() {
    return GuardedClock.start(time, Optional.empty());
  }

  private GuardedClock restartFrom(GuardedClock previous) {
    return GuardedClock.start(time, Optional.of(previous.history()));
  }

  @Test
  void downtimeIsMeasuredOnlyByAQuorumOfClocks() {
    GuardedClock stopped = newClock();
    long stoppedAtMs = stopped.millis();
    Optional<ClockHistory> history = Optional.of(stopped.history());
    time.advance(HOUR);
    time.skewMs = 2 * DAY;
    time.hasQuorum = false;

    GuardedClock clock = GuardedClock.start(time, history);
    clock.addDeferredDowntime();
    assertThat(clock.millis()).isEqualTo(stoppedAtMs);

    time.skewMs = 0;
    time.hasQuorum = true;
    clock.addDeferredDowntime();
    assertThat(clock.millis()).isEqualTo(stoppedAtMs + HOUR);
    assertThat(clock.ageMs(stoppedAtMs)).isZero();
    time.advance(10 * MINUTE);
    assertThat(clock.ageMs(stoppedAtMs)).isEqualTo(HOUR + 10 * MINUTE);
  }

  @Test
  void wallClockJumpAndCorrectionDoNotAffectAge() {
    GuardedClock clock = newClock();
    long timestampMs = clock.millis();
    time.advance(HOUR);

    time.skewMs = YEAR;
    assertThat(clock.ageMs(timestampMs)).isEqualTo(HOUR);
    long duringJumpMs = clock.millis();
    time.advance(DAY);
    time.skewMs = 0;

    assertThat(clock.ageMs(timestampMs)).isEqualTo(DAY + HOUR);
    assertThat(clock.ageMs(duringJumpMs)).isEqualTo(DAY);
    assertThat(clock.wallClockSkew()).isZero();
  }

  @Test
  void dataAppendedUnderWrongWallClockAgesNormally() {
    time.skewMs = -START_MS; // 1970
    GuardedClock clock = newClock();
    long timestampMs = clock.millis();
    time.advance(MINUTE);
    time.skewMs = 0;
    time.advance(7 * DAY - 2 * MINUTE);

    assertThat(clock.ageMs(timestampMs)).isEqualTo(7 * DAY - MINUTE);
    long laterMs = clock.millis();
    time.advance(HOUR);
    GuardedClock restarted = restartFrom(clock);
    assertThat(restarted.ageMs(timestampMs)).isEqualTo(7 * DAY - MINUTE + HOUR);
    assertThat(restarted.ageMs(laterMs)).isEqualTo(HOUR);
  }

  @Test
  void downtimeIsTrustedAfterOnePercentOfItsLength() {
    GuardedClock previous = newClock();
    long timestampMs = previous.millis();
    time.advance(HOUR);
    ClockHistory history = previous.history();
    time.advance(21 * DAY);
    GuardedClock clock = GuardedClock.start(time, Optional.of(history));
    long afterRestartMs = clock.millis();

    assertThat(clock.ageMs(timestampMs)).isEqualTo(HOUR);
    assertThat(clock.untrustedTime()).isEqualTo(Duration.ofDays(21));
    time.advance(21 * DAY / 100 - MINUTE);
    assertThat(clock.ageMs(timestampMs)).isLessThan(DAY);
    time.advance(MINUTE);

    assertThat(clock.ageMs(timestampMs)).isEqualTo(HOUR + 21 * DAY + 21 * DAY / 100);
    assertThat(clock.ageMs(afterRestartMs))
        .as("timestamp taken after the restart")
        .isEqualTo(21 * DAY / 100);
    assertThat(clock.untrustedTime()).isZero();
    time.skewMs = -YEAR;
    assertThat(clock.ageMs(timestampMs)).as("gap stays trusted").isGreaterThan(21 * DAY);
  }

  @Test
  void correctingWallClockInvalidatesGapFromSkewedStart() {
    GuardedClock previous = newClock();
    long timestampMs = previous.millis();
    ClockHistory history = previous.history();
    time.advance(HOUR);
    time.skewMs = YEAR;
    GuardedClock clock = GuardedClock.start(time, Optional.of(history));
    time.advance(9 * MINUTE);
    time.skewMs = 0;

    assertThat(clock.ageMs(timestampMs)).isEqualTo(9 * MINUTE);
    time.skewMs = YEAR;
    time.advance(30 * DAY);
    assertThat(clock.ageMs(timestampMs))
        .as("gap stays invalidated")
        .isEqualTo(30 * DAY + 9 * MINUTE);
    time.skewMs = 0;
    assertThat(restartFrom(clock).ageMs(timestampMs)).isEqualTo(30 * DAY + 9 * MINUTE);
  }

  @Test
  void withoutHistoryAgeIsTrustedAfterOnePercentOfIt() {
    long longAgo = START_MS - 8 * DAY;
    long recently = START_MS - HOUR;
    GuardedClock clock = newClock();

    assertThat(clock.ageMs(longAgo)).isZero();
    assertThat(clock.ageMs(Long.MIN_VALUE)).isZero();
    assertThat(clock.ageMs(Long.MAX_VALUE)).isNegative();
    time.advance(10 * MINUTE);
    assertThat(clock.ageMs(recently)).isEqualTo(HOUR + 10 * MINUTE);
    assertThat(clock.ageMs(longAgo)).isEqualTo(10 * MINUTE);
    time.advance(8 * DAY / 100);
    assertThat(clock.ageMs(longAgo)).isEqualTo(8 * DAY + 8 * DAY / 100 + 10 * MINUTE);
  }

  @Test
  void timeSkippedAfterASuspensionCountsOnceTheWallClockHasConfirmedIt() {
    GuardedClock clock = newClock();
    time.advance(DAY);
    long timestampMs = clock.millis();
    time.skewMs = HOUR;

    clock.catchUpTo(timestampMs + HOUR);
    clock.catchUpTo(timestampMs);

    assertThat(clock.millis()).isEqualTo(timestampMs + HOUR);
    assertThat(clock.ageMs(timestampMs)).isZero();
    time.advance(10 * MINUTE);
    assertThat(clock.ageMs(timestampMs)).isEqualTo(HOUR + 10 * MINUTE);
  }

  @Test
  void aPeerWhoseGuardedTimeIsFarAheadAgesNothing() {
    GuardedClock clock = newClock();
    long timestampMs = clock.millis();

    clock.catchUpTo(timestampMs + YEAR);
    time.advance(30 * DAY);

    assertThat(clock.ageMs(timestampMs)).isEqualTo(30 * DAY);
  }

  @ParameterizedTest
  @ValueSource(ints = {-1, 1})
  void aNodeStartsAtTheTimeOfItsPeersWhateverItsWallClockSays(int errorYears) {
    GuardedClock peer = newClock();
    ClockHistory history = peer.history();
    time.advance(HOUR);
    time.skewMs = errorYears * YEAR;

    for (var saved : List.of(Optional.of(history), Optional.<ClockHistory>empty())) {
      GuardedClock clock =
          GuardedClock.start(time, saved, List.of(), OptionalLong.of(peer.millis()));

      assertThat(clock.millis()).isEqualTo(peer.millis());
    }
  }

  private record Event(long trueMs, long timestampMs) {}

  /**
   * Simulates a series of server restarts under a wall clock that jumps randomly while the server
   * runs. At some restarts the clock is wrong, and is corrected within nine minutes of uptime.
   */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3})
  void nothingExpiresEarlyUnderRandomWallClock(int retentionIndex) {
    for (int run = 0; run < TestScale.of(30, 100); run++) {
      long seed = Seeds.current() + run;
      new Simulation(seed, false).run(retentionIndex);
    }
  }

  @Test
  void everythingExpiresOnTimeUnderAccurateWallClock() {
    for (int run = 0; run < TestScale.of(60, 200); run++) {
      new Simulation(Seeds.current() + run, true).run(1);
    }
  }

  private static final class Simulation {
    private final long seed;
    private final Random random;
    private final boolean accurateClock;
    private final FakeTimeSource time = new FakeTimeSource();
    private final List<Event> retained = new ArrayList<>();
    private GuardedClock clock;
    private long retentionMs;
    private long lastMs = Long.MIN_VALUE;
    private int startCount = 1;
    private int deletedCount;

    Simulation(long seed, boolean accurateClock) {
      this.seed = seed;
      this.random = new Random(seed);
      this.accurateClock = accurateClock;
    }

    void run(int retentionIndex) {
      retentionMs = new long[] {HOUR, DAY, 7 * DAY, 30 * DAY}[retentionIndex];
      time.drift = (random.nextDouble() - 0.5) * 4e-4;
      clock = GuardedClock.start(time, Optional.empty());
      for (int incarnation = 0; incarnation < 12; incarnation++) {
        runProcess();
        restart();
      }
      assertThat(accurateClock && deletedCount == 0 && retentionMs <= DAY)
          .as("seed=%d", seed)
          .isFalse();
    }

    private void runProcess() {
      long startMs = time.trueMs;
      long maxGapMs = clock.untrustedTime().toMillis();
      int steps = 5 + random.nextInt(60);
      for (int step = 0; step < steps; step++) {
        time.advance(1 + random.nextLong(retentionMs / 10));
        if (!accurateClock && random.nextInt(3) == 0) {
          long sign = random.nextBoolean() ? 1 : -1;
          time.skewMs =
              random.nextInt(3) == 0
                  ? 0
                  : sign * (long) Math.pow((double) YEAR, random.nextDouble());
        }
        append();
        long uptimeMs = time.trueMs - startMs;
        deleteExpired(uptimeMs > Math.max(11 * MINUTE, maxGapMs / 90));
      }
    }

    private void append() {
      long now = clock.millis();
      assertThat(now).as("seed=%d", seed).isGreaterThanOrEqualTo(lastMs);
      lastMs = now;
      retained.add(new Event(time.trueMs, now));
    }

    private void deleteExpired(boolean allGapsTrusted) {
      long toleranceMs = retentionMs / 1000 + startCount * (MINUTE + 1);
      for (Event event : List.copyOf(retained)) {
        long trueAgeMs = time.trueMs - event.trueMs();
        if (clock.ageMs(event.timestampMs()) > retentionMs) {
          assertThat(trueAgeMs)
              .as("expired too early: seed=%d", seed)
              .isGreaterThan(retentionMs - toleranceMs);
          retained.remove(event);
          deletedCount++;
        } else if (accurateClock && allGapsTrusted) {
          assertThat(trueAgeMs)
              .as("expired too late: seed=%d", seed)
              .isLessThanOrEqualTo(retentionMs + toleranceMs + trueAgeMs / 1000);
        }
      }
    }

    private void restart() {
      startCount++;
      if (!accurateClock) {
        time.skewMs = random.nextBoolean() ? 0 : random.nextLong(YEAR);
      }
      ClockHistory history = clock.history();
      boolean wasAhead = time.skewMs > 0;
      time.advance(random.nextLong(random.nextInt(4) == 0 ? 30 * DAY : HOUR));
      boolean startsSkewed = !accurateClock && random.nextInt(3) == 0;
      time.skewMs = startsSkewed ? random.nextLong(-YEAR, YEAR) : 0;
      clock = GuardedClock.start(time, Optional.of(history));
      if (startsSkewed || wasAhead) {
        time.advance(random.nextLong(9 * MINUTE));
        append();
        deleteExpired(false);
        time.skewMs = Math.min(0, time.skewMs);
      }
    }
  }

  @Test
  void clockFileRoundTripsHistoryAndDetectsCorruption(@TempDir Path directory) throws IOException {
    ClockFile file = new ClockFile(new SystemDisk(), directory.resolve("clock"));
    assertThat(file.read()).isEmpty();
    ClockHistory history =
        new ClockHistory(
            START_MS,
            START_MS + 5,
            List.of(new Gap(Long.MIN_VALUE, 7, 8, false), new Gap(9, 10, 11, true)));

    file.write(history);

    assertThat(file.read()).contains(history);
    byte[] bytes = Files.readAllBytes(file.path());
    for (int i = 0; i < bytes.length; i++) {
      byte[] corrupt = bytes.clone();
      corrupt[i] ^= 4;
      Files.write(file.path(), corrupt);
      assertThat(file.read()).as("byte %d", i).isEmpty();
      Files.write(file.path(), Arrays.copyOf(bytes, i));
      assertThat(file.read()).as("truncated to %d", i).isEmpty();
    }
  }
}
