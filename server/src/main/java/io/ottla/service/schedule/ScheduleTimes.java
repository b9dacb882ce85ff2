package io.ottla.service.schedule;

import io.ottla.state.metadata.Schedule;
import io.ottla.state.metadata.Schedule.Period;
import io.ottla.state.transaction.ScheduleProgress.Occurrence;
import java.time.ZoneId;
import java.time.zone.ZoneRules;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Computes the times of a schedule across its periods, in epoch milliseconds. A paused schedule has
 * none. Stateless.
 */
final class ScheduleTimes {
  private static final Set<String> TIME_ZONES = Set.copyOf(ZoneId.getAvailableZoneIds());

  private ScheduleTimes() {}

  /** Returns whether this JDK has the time zone. The JDK that accepted it may have been newer. */
  static boolean isKnownZone(String timeZone) {
    return TIME_ZONES.contains(timeZone);
  }

  /** Returns whether this JDK has all time zones of the schedule. If not, it has no times here. */
  static boolean hasKnownZones(Schedule schedule) {
    return schedule.periods().stream().map(Period::timeZone).allMatch(ScheduleTimes::isKnownZone);
  }

  /** Returns the schedule's first time after the given one. */
  static OptionalLong next(Schedule schedule, long afterMs) {
    if (schedule.paused() || !hasKnownZones(schedule)) {
      return OptionalLong.empty();
    }
    for (Period period : schedule.periods()) {
      OptionalLong next = next(period, afterMs);
      if (next.isPresent()) {
        return next;
      }
    }
    return OptionalLong.empty();
  }

  /** Returns the period's first time after the given one. */
  static OptionalLong next(Period period, long afterMs) {
    OptionalLong next =
        CronExpression.of(period.cron()).next(zoneOf(period), Math.max(afterMs, period.afterMs()));
    return next.orElse(0) <= period.untilMs() ? next : OptionalLong.empty();
  }

  /** Returns the one occurrence for all times in {@code (watermarkMs, nowMs]}, if there are any. */
  static Optional<Occurrence> due(Schedule schedule, long watermarkMs, long nowMs) {
    long count = 0;
    long lastMs = watermarkMs;
    for (Period period : schedule.periods()) {
      Optional<CronExpression.Times> times =
          CronExpression.of(period.cron())
              .timesIn(
                  zoneOf(period),
                  Math.max(watermarkMs, period.afterMs()),
                  Math.min(nowMs, period.untilMs()));
      if (times.isPresent()) {
        count += times.get().count();
        lastMs = times.get().lastMs();
      }
    }
    return count == 0 || schedule.paused()
        ? Optional.empty()
        : Optional.of(new Occurrence(schedule.id(), lastMs, count - 1));
  }

  private static ZoneRules zoneOf(Period period) {
    return ZoneId.of(period.timeZone()).getRules();
  }
}
