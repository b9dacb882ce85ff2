package io.ottla.service.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.ottla.security.authorization.Owner;
import io.ottla.state.metadata.Schedule;
import io.ottla.state.transaction.ScheduleProgress;
import io.ottla.state.transaction.ScheduleProgress.Advance;
import io.ottla.state.transaction.ScheduleProgress.Occurrence;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a schedule for a simulated year. The expected times come from a model that looks at the
 * local clock once a minute, as Debian's cron does, and shares no code with the server.
 */
@Tag("merge")
class ScheduleModelTest {
  private static final long MINUTE_MS = 60_000;
  private static final long START_MS = Instant.parse("2027-01-01T00:00:00Z").toEpochMilli();
  private static final int YEAR_MINUTES = 365 * 24 * 60;
  private static final long END_MS = START_MS + YEAR_MINUTES * MINUTE_MS;

  private record Rule(String cron, boolean isFixedTime, Predicate<LocalDateTime> matches) {}

  private static final List<Rule> RULES =
      List.of(
          new Rule("* * * * *", false, _ -> true),
          new Rule("30 * * * *", false, t -> t.getMinute() == 30),
          new Rule("*/20 2 * * *", false, t -> t.getMinute() % 20 == 0 && t.getHour() == 2),
          new Rule("0 */2 * * *", false, t -> t.getMinute() == 0 && t.getHour() % 2 == 0),
          new Rule("15 2 * * *", true, t -> t.getMinute() == 15 && t.getHour() == 2),
          new Rule("45 1 * * *", true, t -> t.getMinute() == 45 && t.getHour() == 1),
          new Rule(
              "0,30 1-3 * * *",
              true,
              t -> t.getMinute() % 30 == 0 && t.getHour() >= 1 && t.getHour() <= 3),
          new Rule(
              "0 2 31 * SUN",
              true,
              t ->
                  t.getMinute() == 0
                      && t.getHour() == 2
                      && (t.getDayOfMonth() == 31 || t.getDayOfWeek() == DayOfWeek.SUNDAY)));

  /** A transaction that a pass has prepared, and that may commit at any later time, or twice. */
  private record Prepared(long epoch, Advance advance, Occurrence occurrence) {}

  private final ScheduleProgress progress = new ScheduleProgress();
  private final List<Prepared> delayed = new ArrayList<>();
  private Schedule schedule;
  private long nowMs = START_MS;

  /** The model: the times that must still be published, and the latest one that was. */
  private final TreeSet<Long> expected = new TreeSet<>();

  private long publishedMs;
  private long searchedMs = START_MS;
  private long activeSinceMs = START_MS;
  private Rule rule;
  private ZoneId zone;
  private boolean isPaused;

  static Stream<String> zones() {
    return Stream.of("America/New_York", "Europe/Berlin", "Australia/Lord_Howe", "UTC");
  }

  @ParameterizedTest
  @MethodSource("zones")
  void everyTimeOfAYearHasItsOwnEventOrIsCountedAfterDowntime(String zoneId) {
    for (Rule each : RULES) {
      create(each, zoneId);
      advanceTo(END_MS);
      assertThat(ScheduleTimes.due(schedule, 0, END_MS))
          .as(each.cron())
          .contains(new Occurrence(schedule.id(), expected.last(), expected.size() - 1));

      long timeMs = START_MS;
      for (long expectedMs : expected) {
        timeMs = ScheduleTimes.next(schedule, timeMs).orElseThrow();
        if (timeMs != expectedMs) {
          assertThat(Instant.ofEpochMilli(timeMs))
              .as(each.cron())
              .isEqualTo(Instant.ofEpochMilli(expectedMs));
        }
      }
    }
  }

  @ParameterizedTest
  @MethodSource("zones")
  void eachTimeIsCoveredOnceDespiteDowntimeChangesPausesAndClockSteps(String zoneId) {
    Random random = new Random(zoneId.hashCode());
    create(RULES.getFirst(), zoneId);
    int events = 0;
    while (nowMs < END_MS) {
      advanceTo(nowMs + random.nextLong(20 * MINUTE_MS));
      int action = random.nextInt(1000);
      if (action < 3) {
        advanceTo(nowMs + random.nextLong(3 * 24 * 60 * MINUTE_MS)); // downtime, or a step forward
      } else if (action < 13) {
        nowMs -= random.nextLong(5 * 60 * MINUTE_MS);
        continue;
      }
      if (random.nextInt(30) == 0) {
        change(RULES.get(random.nextInt(RULES.size())), random.nextInt(8) == 0);
      }
      if (random.nextInt(4) == 0) {
        // The node loses its leadership, but its transaction may still arrive.
        prepare().ifPresent(delayed::add);
      } else {
        Optional<Prepared> prepared = prepare();
        events += prepared.filter(this::commit).isPresent() ? 1 : 0;
        assertThat(expected.headSet(nowMs, true)).as("unpublished at %d", nowMs).isEmpty();
        prepared.ifPresent(delayed::add);
      }
      if (!delayed.isEmpty() && random.nextBoolean()) {
        commit(delayed.remove(random.nextInt(delayed.size())));
      }
    }
    assertThat(events).isGreaterThan(1000);
  }

  private void create(Rule first, String zoneId) {
    rule = first;
    zone = ZoneId.of(zoneId);
    nowMs = START_MS;
    searchedMs = START_MS;
    expected.clear();
    schedule = update(first, false).create("s", Owner.ANONYMOUS, nowMs);
  }

  private ScheduleUpdate update(Rule newRule, boolean paused) {
    return new ScheduleUpdate(
        Optional.of(newRule.cron()),
        Optional.of(zone.getId()),
        Optional.of("t"),
        UnaryOperator.identity(),
        Optional.of("1"),
        Optional.empty(),
        Optional.of(paused),
        Optional.empty());
  }

  private void change(Rule newRule, boolean paused) {
    schedule = update(newRule, paused).applyTo(schedule, watermarkMs(), nowMs);
    if (newRule.equals(rule) && paused == isPaused) {
      return;
    }
    // The model has no overlap of a change with a transaction that can still commit.
    delayed.removeIf(prepared -> prepared.advance().fromMs() == watermarkMs());
    if (paused || isPaused) {
      expected.clear();
      activeSinceMs = nowMs;
    } else {
      activeSinceMs = Math.max(nowMs, activeSinceMs);
      expected.tailSet(activeSinceMs, false).clear();
    }
    searchedMs = activeSinceMs;
    rule = newRule;
    isPaused = paused;
  }

  private long watermarkMs() {
    return progress.get(schedule.id()).watermarkMs();
  }

  private Optional<Prepared> prepare() {
    long fromMs = watermarkMs();
    return ScheduleTimes.due(schedule, fromMs, nowMs)
        .map(due ->
            new Prepared(progress.epoch(), new Advance(schedule.id(), fromMs, due.timeMs()), due));
  }

  private boolean commit(Prepared prepared) {
    if (!progress.canAdvance(prepared.epoch(), List.of(prepared.advance()))) {
      return false;
    }
    progress.advance(List.of(prepared.advance()));
    publishedMs = prepared.occurrence().timeMs();
    var covered = expected.headSet(publishedMs, true);
    assertThat(covered).as("%s %s", rule.cron(), prepared).endsWith(publishedMs);
    assertThat(covered.size() - 1L).isEqualTo(prepared.occurrence().missed());
    covered.clear();
    return true;
  }

  private void advanceTo(long timeMs) {
    nowMs = timeMs;
    for (long ms = (searchedMs / MINUTE_MS + 1) * MINUTE_MS; ms <= nowMs; ms += MINUTE_MS) {
      if (!isPaused && ms > publishedMs && fires(ms)) {
        expected.add(ms);
      }
    }
    searchedMs = Math.max(searchedMs, nowMs);
  }

  /** A fixed time fires when the local clock reaches or passes it for the first time. */
  private boolean fires(long ms) {
    LocalDateTime local = localTime(ms);
    if (!rule.isFixedTime()) {
      return rule.matches().test(local);
    }
    for (LocalDateTime passed = localTime(ms - MINUTE_MS).plusMinutes(1);
        !passed.isAfter(local);
        passed = passed.plusMinutes(1)) {
      if (rule.matches().test(passed) && !wasShownBefore(passed, ms)) {
        return true;
      }
    }
    return false;
  }

  private boolean wasShownBefore(LocalDateTime local, long ms) {
    for (int minutes = 1; minutes <= 120; minutes++) {
      if (localTime(ms - minutes * MINUTE_MS).equals(local)) {
        return true;
      }
    }
    return false;
  }

  private LocalDateTime localTime(long ms) {
    return LocalDateTime.ofInstant(Instant.ofEpochMilli(ms), zone);
  }
}
